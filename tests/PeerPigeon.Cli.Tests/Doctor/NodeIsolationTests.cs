using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Doctor;

namespace PeerPigeon.Cli.Tests.Doctor;

public sealed class NodeIsolationTests
{
    [Theory]
    [InlineData("{ signalingUrl: 'ws://hub', connected: false, connectedCount: 0, problems: [] }", 1)]
    [InlineData("{ signalingUrl: 'ws://hub', connected: false, connectedCount: 0, problems: [{ code: 'no_hub' }] }", 0)]
    [InlineData("{ signalingUrl: 'ws://hub', connected: false, connectedCount: 1 }", 0)]
    [InlineData("{ signalingUrl: 'ws://hub', connected: true, connectedCount: 0 }", 0)]
    [InlineData("{ signalingUrl: null, connected: false, connectedCount: 0 }", 0)]
    public void Peer_without_its_hub_and_links_gets_a_warning_until_it_lists_the_problem_itself(string status, int warnings) =>
        Assert.Equal(warnings, NodeChecks.Isolation(JObject.Parse(status)).Count());
}
