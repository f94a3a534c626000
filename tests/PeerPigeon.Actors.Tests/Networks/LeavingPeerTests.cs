using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A peer that stops cleanly hands its neighbours over to each other.</summary>
public sealed class LeavingPeerTests
{
    public static TheoryData<int> SeedNumbers => [.. Enumerable.Range(1, 10)];

    [Theory]
    [MemberData(nameof(SeedNumbers))]
    public void Network_stays_connected_while_its_peers_stop_in_turn(int seed)
    {
        using TestWorld world = new(Seeds.Of((ulong)seed));
        TestPeer[] peers = [.. Enumerable.Range(0, 8).Select(_ => world.AddPeer("team"))];

        // A healed partition leaves few links between its halves. The offers that were lost in it must time out first.
        using (world.Partition(peers[..4]))
            world.Advance(TimeSpan.FromMinutes(1));
        world.WaitUntil(() => AreConnected(peers));
        world.Advance(TimeSpan.FromSeconds(15));

        while (peers.Length > 2)
        {
            TestPeer leaving = Array.Find(peers, peer => !AreConnected([.. peers.Except([peer])])) ?? peers[0];
            peers = [.. peers.Except([leaving])];
            leaving.Leave();
            world.Advance(TimeSpan.FromMilliseconds(500));

            Assert.True(AreConnected(peers), $"{leaving.Name} has split the remaining {peers.Length} peers");
        }
    }

    [Fact]
    public void Peers_that_stop_together_open_no_links()
    {
        using TestWorld world = new(Seeds.Of(1));
        TestPeer[] peers = [.. Enumerable.Range(0, 8).Select(_ => world.AddPeer("team"))];
        world.Advance(TimeSpan.FromMinutes(1));
        List<PeerLinked> opened = [];
        foreach (TestPeer peer in peers)
            peer.Mesh.PeerConnected += (_, link) => opened.Add(link);

        Array.ForEach(peers, peer => peer.Leave());
        world.Advance(TimeSpan.FromSeconds(1));

        Assert.Empty(opened);
        Assert.DoesNotContain(peers, peer => peer.IsRunning);
    }

    private static bool AreConnected(TestPeer[] peers)
    {
        List<TestPeer> reached = [peers[0]];
        while (peers.Except(reached).FirstOrDefault(peer => reached.Exists(other => Lists(peer, other) && Lists(other, peer))) is { } next)
            reached.Add(next);
        return reached.Count == peers.Length;
    }

    private static bool Lists(TestPeer peer, TestPeer neighbour) => peer.Mesh.GetPeers().Any(link => link.PeerId == neighbour.Id);
}
