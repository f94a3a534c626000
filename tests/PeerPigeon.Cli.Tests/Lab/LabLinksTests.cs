using PeerPigeon.Lab;

namespace PeerPigeon.Cli.Tests.Lab;

public class LabLinksTests
{
    [Theory]
    [InlineData("a:home:b b:home:a,c c:home:b", null)]
    [InlineData("a:home:", null)]
    [InlineData("a:home:b b:home:a c:home:d d:home:c", "no links lead from a to c, d")]
    [InlineData("a:home:b b:home:", "no links lead from a to b")]       // the other end does not know of it, or not any more
    [InlineData("a:home:b b:away:a", "a is in home, b in away")]
    [InlineData("a:home:b b::", "b is in no network yet")]
    public void Peers_are_linked_in_one_network_and_in_one_piece(string peers, string? lacking) => Assert.Equal(lacking, LabLinks.Lacking(
        [.. peers.Split(' ')
            .Select(peer => peer.Split(':'))
            .Select(part => new LabNode(part[0], part[0], part[1].Length > 0 ? part[1] : null, part[2].Split(',')))]));
}
