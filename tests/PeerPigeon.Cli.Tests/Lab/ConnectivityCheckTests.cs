using PeerPigeon.Lab;

namespace PeerPigeon.Cli.Tests.Lab;

public class ConnectivityCheckTests
{
    [Theory]
    [InlineData("a:home:b b:home:a,c c:home:b", null)]
    [InlineData("a:home:", null)]
    [InlineData("a:home:b b:home:a c:home:d d:home:c", "there is no path from a to c, d")]
    [InlineData("a:home:b b:home:", "there is no path from a to b")]       // only one end reports the link
    [InlineData("a:home:b b:away:a", "a is in home, b in away")]
    [InlineData("a:home:b b::", "b has not joined a network yet")]
    public void Peers_must_form_a_connected_graph_in_one_network(string peers, string? check) => Assert.Equal(check, ConnectivityCheck.Check(
        [.. peers.Split(' ')
            .Select(peer => peer.Split(':'))
            .Select(part => new PeerSnapshot(part[0], part[0], part[1].Length > 0 ? part[1] : null, part[2].Split(',')))]));
}
