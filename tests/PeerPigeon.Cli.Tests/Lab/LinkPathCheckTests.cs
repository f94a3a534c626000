using Newtonsoft.Json.Linq;
using PeerPigeon.Lab;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class LinkPathCheckTests
{
    [Theory]
    [InlineData("[{ peerId: 'c', networkName: 'work', path: 'relay' }, { peerId: 'b', networkName: 'work', path: 'direct' }]", true, null)]
    [InlineData("[{ peerId: 'b', networkName: 'work', path: 'relay' }]", true, "the link from ada to bob is on path relay")]
    [InlineData("[{ peerId: 'b', networkName: 'work' }]", true, "ada reports no path for its link to bob")]
    [InlineData("[{ peerId: 'b', networkName: 'work', path: 'direct' }]", false, "ada has no link to bob")]
    [InlineData("[{ peerId: 'b', networkName: 'global', path: 'direct' }]", true, "ada has no link to bob")]
    [InlineData("[]", true, "ada has no link to bob")]
    public void Only_an_open_link_in_the_active_network_on_the_expected_path_counts(string reply, bool isOpen, string? expected)
    {
        PeerSnapshot ada = new("ada", "a", "work", isOpen ? ["b"] : []), bob = new("bob", "b", "work", ["a"]);

        Assert.Equal(expected, LinkPathCheck.Check(ada, JArray.Parse(reply), bob, "direct"));
    }
}
