using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Only a peer that may still be introduced to others waits before its first link.</summary>
public sealed class FirstLinkTests() : MessagingSpec("peerpigeon.topology { gather = 5 s, tick = 1000 s }")
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(7, true)]
    [InlineData(20, false)]
    public void Newcomer_links_at_once_in_a_small_network(int members, bool isAtOnce)
    {
        for (var i = 0; i < members; i++)
            Add($"edge-{i}");
        Pass(30);

        TestPeer newcomer = Add("newcomer");
        double seconds = SecondsOf(() => World.WaitUntil(() => newcomer.Mesh.GetStatus().ConnectedCount > 0));

        Assert.Equal(isAtOnce, seconds < 2);
    }
}
