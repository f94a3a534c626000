using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>How one router treats the broadcasts that were sent before it, or a neighbour, joined.</summary>
public sealed class EarlierBroadcastTests : IDisposable
{
    private const int MemberFor = 30_000;

    private readonly RouterBench _bench = new();
    private readonly PeerId _old = Peer(1), _newcomer = Peer(2), _origin = Peer(3);

    public EarlierBroadcastTests()
    {
        _bench.LinkGossip(_old);
        _bench.Notice(_old, new LinkControl.Sync(600_000));
        _bench.Advance(MemberFor / 1000);
        _bench.Forget(_old);
    }

    private IReadOnlyList<NetworkRouterProtocol.CatchUpWanted> LinksWanted => [.. _bench.Network.All<NetworkRouterProtocol.CatchUpWanted>()];

    private long Missed => _bench.Application.All<NetworkRouterProtocol.Missed>().Sum(missed => missed.Messages.Count);

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(5, 1_000, true)]
    [InlineData(5, 6_000, false)]
    [InlineData(121, 1_000, false)]
    public void Recent_broadcast_is_named_to_a_neighbour_that_joined_after_it(int secondsAgo, int here, bool isNamed)
    {
        Arrive(7, _old);
        _bench.Advance(secondsAgo);

        Join(new(here));
        _bench.Advance(5);

        Assert.Equal(isNamed ? [7] : [], NamedTo(_newcomer).Select(broadcast => broadcast.Number).Distinct());
    }

    [Fact]
    public void Broadcast_from_before_this_peer_joined_is_named_to_the_others_once_and_not_missed()
    {
        Join(Naming(7, age: MemberFor + 5000));
        _bench.Advance(5);
        _bench.Notice(_newcomer, Naming(7, age: MemberFor + 10_000));
        _bench.Advance(20);

        EarlierBroadcast named = Assert.Single(NamedTo(_old));
        Assert.Equal((_origin, 7), (named.Origin, named.Number));
        Assert.InRange(named.Age, MemberFor + 5000, MemberFor + 6000);
        Assert.Empty(LinksWanted);
        Assert.Equal(0, Missed);
    }

    [Theory]
    [InlineData(6, 0)]
    [InlineData(7, 0)]
    [InlineData(8, 1)]
    public void Broadcast_from_before_this_peer_joined_is_not_missed_if_another_member_got_it_late(long number, long missed)
    {
        _bench.Notice(_old, new LinkControl.Sync(630_000) { Earlier = [new(_origin, 7, MemberFor + 5000)] });

        Join(Naming(number, age: 3000));
        _bench.Advance(20);

        Assert.Equal(missed, Missed);
    }

    [Fact]
    public void Named_broadcast_that_this_peer_lacks_causes_attempts_to_link_until_it_is_reported()
    {
        Arrive(5, _old);
        _bench.Advance(10);

        Join(Naming(7, age: 3000));
        _bench.Advance(60);

        Assert.InRange(LinksWanted.Count, 2, 6);
        Assert.All(LinksWanted, wanted => Assert.Equal(_origin, wanted.Origin));
        Assert.Equal(2, Missed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Named_broadcast_that_arrives_causes_no_link(bool arrivesFirst)
    {
        if (arrivesFirst)
            Arrive(7, _old);
        Join(Naming(7, age: 3000));
        _bench.Advance(1);
        if (!arrivesFirst)
            Arrive(7, _old);
        _bench.Advance(20);

        Assert.Empty(LinksWanted);
        Assert.Equal(0, Missed);
    }

    [Theory]
    [InlineData(1_000, false, true)]
    [InlineData(1_000, true, false)]
    [InlineData(20_000, false, false)]
    public void Gap_causes_a_link_only_behind_a_newcomer_that_keeps_up(int here, bool isSlow, bool wantsLink)
    {
        Arrive(5, _old);
        _bench.Advance(10);
        Join(new(here));
        if (isSlow)
            _bench.Notice(_newcomer, new LinkControl.Behind());

        Arrive(8, _newcomer);
        _bench.Advance(20);

        Assert.Equal(wantsLink, LinksWanted.Count > 0);
    }

    private void Join(LinkControl.Sync sync)
    {
        _bench.LinkGossip(_newcomer);
        _bench.Notice(_newcomer, sync);
    }

    private LinkControl.Sync Naming(long number, int age) => new(1000) { Earlier = [new(_origin, number, age)] };

    private IEnumerable<EarlierBroadcast> NamedTo(PeerId peer) =>
        _bench.ControlSentTo(peer).OfType<LinkControl.Sync>().SelectMany(sync => sync.Earlier);

    private void Arrive(long number, PeerId via)
    {
        string json = Frames.Json(_origin, "\"hello\"", id: $"{FrameId.FromText($"{number}")}");
        _bench.Arrive($$"""{{json.TrimEnd()[..^1]}},"seq":{{number}}}""", via);
    }
}
