using Akka.Actor;
using Akka.Event;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Broadcasts in a network in which one member's line cannot carry them.</summary>
[Trait("Tier", "Commit")]
public sealed class SlowMemberTests : IDisposable
{
    private const int Count = 1000, SlowRate = 60_000;      // a message is about 1.4 kB, and 100 are sent a second
    // The history is smaller than the backlog, as it is by default.
    private const string SmallBacklog = "link.backlog-bytes = 64 KiB, gossip.history-frames = 32";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
    private static readonly string Filler = new('x', 1000);

    private readonly Dictionary<TestPeer, int> _received = [];
    private readonly Dictionary<TestPeer, long> _missed = [];
    private readonly List<PeerUnlinked> _unlinked = [];
    private TestWorld _world = null!;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_slow_member_delays_nobody_and_catches_up_from_the_backlog()
    {
        TestPeer[] peers = Start(4, "");
        _world.Links.LimitBandwidth(peers[3].Id, SlowRate, SlowRate);

        TimeSpan took = Publish(peers[0]);
        _world.Advance(TimeSpan.FromSeconds(1));

        Assert.InRange(took, TimeSpan.Zero, Count * Interval * 1.05);
        Assert.Equal((Count, Count), (_received[peers[1]], _received[peers[2]]));
        Assert.InRange(_received[peers[3]], 1, Count / 2);
        _world.Advance(TimeSpan.FromSeconds(60));
        Assert.Equal((Count, 0), (_received[peers[3]], _missed[peers[3]]));
        Assert.Empty(_unlinked);
    }

    [Fact]
    public void Member_behind_a_forwarder_is_notified_of_every_message_that_it_skips()
    {
        TestPeer[] peers = Start(3, SmallBacklog, isChain: true);
        _world.Links.LimitBandwidth(peers[2].Id, SlowRate, SlowRate);

        Publish(peers[0]);
        _world.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal((Count, 0), (_received[peers[1]], _missed[peers[1]]));
        Assert.InRange(_missed[peers[2]], 1, Count - 1);
        Assert.Equal(Count, _received[peers[2]] + _missed[peers[2]]);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("link.pace-publishers = off", false)]
    [InlineData("link.min-rate = 1 MiB", false)]
    public void A_neighbour_whose_backlog_is_full_paces_the_publisher_or_skips(string settings, bool paces)
    {
        TestPeer[] peers = Start(3, $"{SmallBacklog}\n{settings}");
        _world.Links.LimitBandwidth(peers[2].Id, SlowRate, SlowRate);

        Publish(peers[0], 2 * Count);
        _world.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal(2 * Count, _received[peers[2]] + _missed[peers[2]]);
        Assert.Equal(paces, _missed[peers[2]] == 0);
    }

    // A backlog that stops draining, and one whose limit falls when its drain rate becomes known.
    [Theory, InlineData(SmallBacklog, 1), InlineData("link.backlog-bytes = 4 MiB, router.seen-window = 100 s", 40_000)]
    public void Slow_member_silences_nobody_and_is_named_by_the_publisher(string settings, int rate)
    {
        TestPeer[] peers = Start(4, settings);
        List<string> warnings = [];
        _world.System.EventStream.Subscribe(_world.System.ActorOf(Props.Create(() => new WarningListener(warnings))), typeof(Warning));
        List<DateTimeOffset> arrivals = [_world.Time.GetUtcNow()];
        peers[1].Mesh.MessageReceived += (_, _) => arrivals.Add(_world.Time.GetUtcNow());
        _world.Links.LimitBandwidth(peers[3].Id, upBytesPerSecond: null, rate);

        while (_world.Time.GetUtcNow() - arrivals[0] < TimeSpan.FromSeconds(rate == 1 ? 12 : 40))
        {
            _world.Run(() => peers[0].Mesh.SendMessageAsync(new string('x', 10_000)));
            _world.Advance(5 * Interval);
        }

        Assert.InRange(arrivals.Zip(arrivals.Skip(1), (one, next) => (next - one).TotalSeconds).Max(), 0, 3);
        Assert.Contains($"{peers[3].Id}", Assert.Single(warnings, warning => warning.Contains("slowed down", StringComparison.Ordinal)));
    }

    [Fact]
    public void Neighbour_that_reads_nothing_is_disconnected()
    {
        TestPeer[] peers = Start(2, "link.stall-timeout = 20 s");
        _world.Links.LimitBandwidth(peers[1].Id, upBytesPerSecond: null, downBytesPerSecond: 1);

        Publish(peers[0], 200);
        _world.Advance(TimeSpan.FromSeconds(25));

        Assert.Contains(_unlinked, link => link.PeerId == peers[1].Id);
    }

    [Fact]
    public void Peer_of_the_global_network_does_not_pace_a_peer_in_fallback()
    {
        _world = new(seed: 48, "peerpigeon.link.backlog-bytes = 64 KiB");
        TestPeer alone = _world.AddPeer("team"), stranger = _world.AddPeer("global");
        _world.WaitUntil(() => alone.Mesh.IsUsingGlobalFallback);
        _world.Advance(TimeSpan.FromSeconds(10));
        _world.Links.LimitBandwidth(stranger.Id, SlowRate, SlowRate);

        Assert.InRange(Publish(alone), TimeSpan.Zero, Count * Interval * 1.05);
    }

    private TimeSpan Publish(TestPeer sender, int count = Count)
    {
        DateTimeOffset start = _world.Time.GetUtcNow();
        for (var i = 0; i < count; i++)
        {
            _world.Run(() => sender.Mesh.SendMessageAsync($"{i} {Filler}"));
            _world.Advance(Interval);
        }

        return _world.Time.GetUtcNow() - start;
    }

    private TestPeer[] Start(int count, string settings, bool isChain = false)
    {
        _world = new(seed: 48, $"peerpigeon {{\n{settings}\n}}");
        TestPeer[] peers =
            [.. Enumerable.Range(0, count).Select(_ => _world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("team", false)))];
        if (isChain)
            _world.Links.ForbidLink(peers[0].Id, peers[2].Id);
        _world.Advance(TimeSpan.FromSeconds(40));
        foreach (TestPeer peer in peers)
        {
            (_received[peer], _missed[peer]) = (0, 0);
            peer.Mesh.MessageReceived += (_, _) => _received[peer]++;
            peer.Mesh.MessagesMissed += (_, missed) => _missed[peer] += missed.Count;
            peer.Mesh.PeerDisconnected += (_, link) => _unlinked.Add(link);
        }

        return peers;
    }

    private sealed class WarningListener(List<string> warnings) : UntypedActor
    {
        protected override void OnReceive(object message) => warnings.Add($"{((Warning)message).Message}");
    }
}
