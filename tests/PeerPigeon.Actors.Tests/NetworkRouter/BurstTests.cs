using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Broadcasts at such a rate that the history covers less time than the repair of a gossip tree takes.</summary>
public sealed class BurstTests
{
    // A fiftieth of the default limits, and of the rate that one machine reaches.
    private const int PerSecond = 260, Count = 6 * PerSecond;

    private const string Settings = """
        peerpigeon {
          gossip { history-frames = 164, missing = 82, serve-bytes = 21 KiB }
          router.seen-capacity = 1310
          scoring { frames-per-second = 200, frame-burst = 400, costs.broken-promise = 10 }
        }
        """;

    [Theory, InlineData(2), InlineData(3), InlineData(5)]
    [Trait("Category", "Long")]
    public void Burst_while_links_are_replaced_reaches_every_member_once(ulong seed)
    {
        using TestWorld world = new(seed, Settings);
        TestPeer[] peers =
            [.. Enumerable.Range(0, 5).Select(_ => world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("team", false)))];
        world.Advance(TimeSpan.FromSeconds(2));
        int[] received = new int[peers.Length - 1];
        List<string> closed = [];
        foreach ((int index, TestPeer peer) in peers[1..].Index())
        {
            peer.Mesh.MessageReceived += (_, _) => received[index]++;
            peer.Mesh.PeerDisconnected += (_, link) => closed.Add(link.Reason);
        }

        for (var i = 0; i < Count; i++)
        {
            world.Begin(() => peers[0].Mesh.SendMessageAsync(new string('x', 300)));
            world.Advance(TimeSpan.FromSeconds(1.0 / PerSecond));
        }

        world.Advance(TimeSpan.FromSeconds(30));

        Assert.All(received, count => Assert.Equal(Count, count));
        Assert.Equal("handed over", Assert.Single(closed.Distinct(StringComparer.Ordinal)));
    }
}
