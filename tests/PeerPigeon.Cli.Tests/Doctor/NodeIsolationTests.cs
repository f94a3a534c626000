using PeerPigeon.Cli.Doctor;
using PeerPigeon.Cli.Tests.Remote;

namespace PeerPigeon.Cli.Tests.Doctor;

public sealed class NodeIsolationTests
{
    [Theory]
    [InlineData("ws://hub", false, 0, false, 1)]
    [InlineData("ws://hub", false, 0, true, 0)]
    [InlineData("ws://hub", false, 1, false, 0)]
    [InlineData("ws://hub", true, 0, false, 0)]
    public void Peer_without_its_hub_and_links_gets_a_warning_until_it_lists_the_problem_itself(
        string? hub, bool isConnected, int links, bool isListed, int warnings)
    {
        StatusBody status = SampleBodies.Status with
        {
            SignalingUrl = hub, Connected = isConnected, ConnectedCount = links, Problems = isListed ? [new("no_hub", "", "")] : [],
        };

        Assert.Equal(warnings, NodeChecks.Isolation(status).Count());
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(0, 0)]
    public void Peer_without_a_hub_address_gets_a_warning_unless_it_uses_the_LAN(int? lanPeers, int warnings)
    {
        StatusBody status = SampleBodies.Status with { SignalingUrl = null, Connected = false, ConnectedCount = 0, LanPeerCount = lanPeers };

        Assert.Equal(warnings, NodeChecks.Isolation(status).Count());
    }
}
