using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class IdleLinkDefenceTests
{
    private static readonly TopologyState Nobody = TopologyState.Start(Given.Peer(50), Given.Start);
    private static readonly TopologyRules Rules = new() { MinPeers = 2, MaxPeers = 3, BarrenFrames = 8 };

    [Fact]
    public void Idle_link_is_closed_for_a_newcomer_that_needs_links()
    {
        TopologyState state = Crowded();
        state = Bear(state, 20, 1, 2, 3, 4);

        var (next, effects) = Offer(state.Knowing(9, 20), 9, LinkNeed.Links, 20);

        Assert.Equal<TopologyEffect>(
            [new TopologyEffect.Accept(Given.Peer(9)), new TopologyEffect.Close(Given.Peer(5), LinkReasons.Barren, Notify: false)],
            effects.ToArray());
        Assert.Equal(LinkReasons.Shunned, Assert.IsType<TopologyEffect.Refuse>(Offer(next, 5, LinkNeed.Links, 30).Effects[0]).Reason);
        Assert.IsNotType<TopologyEffect.Ignore>(
            Offer(Topology.Lost(next, Given.Peer(5), onPurpose: true, Rules, Given.At(21)), 5, LinkNeed.Links, 200).Effects[0]);
    }

    [Fact]
    public void Forwarding_link_is_not_closed_for_an_unproven_peer()
    {
        TopologyState state = Bear(Crowded(), 20, 1, 2, 3, 4, 5);

        Assert.IsType<TopologyEffect.Refuse>(Offer(state.Knowing(9, 20), 9, LinkNeed.Links, 20).Effects[0]);
    }

    [Fact]
    public void Own_frames_of_a_neighbour_do_not_count_as_missed()
    {
        TopologyState state = Nobody.Linked(1).Linked(2);
        state = Topology.HeardYield(state, passed: 100, [], ImmutableSortedDictionary<PeerId, int>.Empty.Add(Given.Peer(1), 100), Given.At(20));

        Assert.Equal((0, 100), (state.Links[Given.Peer(1)].Relay.Missed, state.Links[Given.Peer(2)].Relay.Missed));
    }

    [Fact]
    public void Peer_without_traffic_replaces_its_longest_silent_link()
    {
        TopologyState state = Crowded().Knowing(9, 20).Knowing(10, 20);
        var random = new SeededRandom(1);
        List<TopologyEffect> effects = [];
        for (var second = 20; second < 30; second++)
        {
            var (next, done) = Topology.Decide(state, Rules, random, Given.At(second));
            state = next;
            effects.AddRange(done);
        }

        Assert.Contains(effects, effect => effect is TopologyEffect.Close { Reason: LinkReasons.Barren });
        Assert.Contains(effects, effect => effect is TopologyEffect.Offer { Need: LinkNeed.Links });
    }

    [Fact]
    public void Only_one_unsolicited_peer_is_accepted()
    {
        TopologyState state = Bear(Nobody.Linked(1), 1, 1);
        var (one, effects) = Offer(state, 7, LinkNeed.Links, 1);
        Assert.IsType<TopologyEffect.Accept>(effects[0]);

        Assert.IsType<TopologyEffect.Refuse>(Offer(one, 8, LinkNeed.Links, 1).Effects[0]);
        Assert.IsType<TopologyEffect.Accept>(Offer(one.Knowing(8, 1), 8, LinkNeed.Links, 1).Effects[0]);
    }

    [Fact]
    public void Peer_without_links_accepts_an_unsolicited_offer() =>
        Assert.IsType<TopologyEffect.Accept>(Offer(Nobody, 7, LinkNeed.None, 1).Effects[0]);

    [Fact]
    public void List_of_banned_peers_is_bounded()
    {
        TopologyRules few = Rules with { KnownPeers = 8 };
        TopologyState state = Nobody;
        for (var peer = 1; peer < 100; peer++)
            state = Topology.Shun(state, Given.Peer(peer), Given.At(peer + 100), few, Given.At(0));

        Assert.Equal(8, state.Shunned.Count);
        Assert.Contains(Given.Peer(99), state.Shunned.Keys);
    }

    // A peer at its link limit.
    private static TopologyState Crowded() => Nobody.Linked(1).Linked(2).Linked(3).Linked(4).Linked(5);

    private static TopologyState Bear(TopologyState state, double at, params int[] peers) =>
        Topology.HeardYield(state, passed: 20, [.. peers.Select(Given.Peer)], ImmutableSortedDictionary<PeerId, int>.Empty, Given.At(at));

    private static (TopologyState Next, ImmutableArray<TopologyEffect> Effects) Offer(TopologyState state, int peer, LinkNeed need, double at) =>
        Topology.Offered(state, Given.Peer(peer), isOurs: true, need, component: null, Rules, Given.At(at));
}
