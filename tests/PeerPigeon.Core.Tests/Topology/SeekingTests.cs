using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class SeekingTests
{
    private static readonly TopologyState Nobody = TopologyState.Start(Given.Peer(50), Given.Start);

    [Fact]
    public void Peer_with_the_greater_id_offers_at_once() => Assert.Equal([Given.Peer(40)], Offers(Nobody.Knowing(40), at: 0));

    [Theory]
    [InlineData(1.999, false)]
    [InlineData(2, true)]
    public void Smaller_id_offers_to_a_native_peer_after_the_offer_delay(double at, bool offers) =>
        Assert.Equal(offers, Offers(Nobody.Knowing(60), at).Contains(Given.Peer(60)));

    [Theory]
    [InlineData(0.999, false)]
    [InlineData(1, true)]
    public void Peer_with_the_greater_id_waits_for_a_legacy_peer_to_offer_first(double at, bool offers)
    {
        TopologyState state = Topology.Discovered(Nobody, Given.Peer(40), new(IsOurs: false, CanLink: true), Given.Rules, Given.Start);

        Assert.Equal(offers, Offers(state, at).Contains(Given.Peer(40)));
    }

    [Fact]
    public void Peer_with_the_smaller_id_never_offers_to_a_legacy_peer()
    {
        TopologyState state = Topology.Discovered(Nobody, Given.Peer(60), new(IsOurs: false, CanLink: true), Given.Rules, Given.Start);

        Assert.Empty(Offers(state, at: 100));
    }

    [Fact]
    public void Peer_without_a_common_transport_gets_no_offer()
    {
        TopologyState state = Topology.Discovered(Nobody, Given.Peer(40), new(IsOurs: true, CanLink: false), Given.Rules, Given.Start);

        Assert.Empty(Offers(state, at: 100));
    }

    [Fact]
    public void Mesh_with_discovery_disabled_makes_no_offers() =>
        Assert.Empty(Topology.Decide(Nobody.Knowing(40), Given.Rules with { AutoDiscovery = false }, new SeededRandom(1), Given.Start).Effects);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    [InlineData(5, 4)]
    [InlineData(10, 7)]
    [InlineData(50, 35)]
    public void Link_target_is_all_of_a_small_limit_and_seven_tenths_of_a_larger_one(int maxPeers, int target)
    {
        TopologyState state = Enumerable.Range(0, 49).Aggregate(Nobody, (next, peer) => next.Knowing(peer));

        var step = Topology.Decide(state, Given.Rules with { MaxPeers = maxPeers }, new SeededRandom(1), Given.Start);

        Assert.Equal(target, step.Effects.OfType<TopologyEffect.Offer>().Count());
    }

    [Theory]
    [InlineData(2, 0), InlineData(1, 1)]
    public void Peer_with_enough_links_delays_the_next_offer_after_a_full_peer_refused(int links, int offers)
    {
        TopologyState state = Enumerable.Range(0, 20).Aggregate(Nobody, (next, peer) => next.Knowing(peer));
        for (var i = 0; i < links; i++)
            state = Topology.Opened(state, Given.Peer(i), Given.Start);
        PeerId full = Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.Start).Effects.OfType<TopologyEffect.Offer>().First().Peer;
        state = Topology.Failed(state, full, LinkReasons.MaxPeersReached, [], Given.Rules, Given.Start);

        Assert.Equal(offers, Offers(state, Given.Start) > 0 ? 1 : 0);
        Assert.True(Offers(state, Given.Start + Given.Rules.SparePause) > 0);
    }

    [Fact]
    public void Peer_without_links_retries_peers_that_closed_their_link_on_purpose()
    {
        PeerId lost = Given.Peer(1), other = Given.Peer(2);
        TopologyState state = Topology.Opened(Topology.Opened(Nobody.Knowing(1).Knowing(2), lost, Given.Start), other, Given.Start);
        state = Topology.Lost(state, lost, onPurpose: true, Given.Rules, Given.Start);
        Assert.Equal(0, Offers(state, Given.At(5)));

        state = Topology.LeftNetwork(Topology.Lost(state, other, onPurpose: true, Given.Rules, Given.At(1)), other).Next;

        Assert.Equal(1, Offers(state, Given.At(5)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Shed_link_is_offered_again_when_a_departure_leaves_a_single_link(bool saysGoodbye)
    {
        PeerId shed = Given.Peer(1), gone = Given.Peer(2);
        TopologyState state = Nobody;
        for (var peer = 1; peer <= 3; peer++)
            state = Topology.Opened(state.Knowing(peer), Given.Peer(peer), Given.Start);
        state = Topology.Lost(state, shed, onPurpose: true, Given.Rules, Given.Start);
        Assert.Equal(0, Offers(state, Given.At(5)));

        state = Topology.Lost(state, gone, onPurpose: saysGoodbye, Given.Rules, Given.At(5));
        if (saysGoodbye)
            state = Topology.LeftNetwork(state, gone).Next;

        Assert.Equal(1, Offers(state, Given.At(5)));
    }

    private static int Offers(TopologyState state, MonotonicTime now) =>
        Topology.Decide(state, Given.Rules, new SeededRandom(1), now).Effects.OfType<TopologyEffect.Offer>().Count(
            offer => offer.Need != LinkNeed.Merge);

    [Fact]
    public void One_link_in_three_goes_to_the_nearest_and_the_others_are_random()
    {
        TopologyState state = Enumerable.Range(0, 49).Aggregate(Nobody, (next, peer) => next.Knowing(peer));
        PeerId[] nearest = [
            .. state.Known.Keys.Order(Comparer<PeerId>.Create((left, right) => PeerId.CompareDistance(state.Self, left, right))).Take(3)];
        HashSet<PeerId> byChance = [];
        for (ulong seed = 0; seed < 50; seed++)
        {
            TopologyState next = Topology.Decide(state, Given.Rules, new SeededRandom(seed), Given.Start).Next;
            byChance.UnionWith(next.Attempts.Where(attempt => attempt.Value.IsRandom).Select(attempt => attempt.Key));
            Assert.Contains(Assert.Single(next.Attempts, attempt => !attempt.Value.IsRandom).Key, nearest);
        }

        Assert.InRange(byChance.Count, 20, 49);
    }

    [Fact]
    public void Offer_signals_need_with_fewer_than_two_links()
    {
        TopologyState alone = Nobody.Knowing(40), helped = Nobody.Linked(1).Linked(2).Knowing(40);

        Assert.All(OfferEffects(alone, 0), offer => Assert.Equal(LinkNeed.Links, offer.Need));
        Assert.All(OfferEffects(helped, 0).Where(offer => offer.Need != LinkNeed.Merge), offer => Assert.Equal(LinkNeed.None, offer.Need));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 4)]
    [InlineData(5, 16)]
    [InlineData(6, 30)]
    [InlineData(60, 30)]
    public void The_pause_after_failures_doubles_from_the_base_up_to_the_cap(int failures, double pause)
    {
        TopologyState state = Nobody.Knowing(40);
        for (var i = 0; i < failures; i++)
            state = Topology.Failed(state, Given.Peer(40), "refused", [], Given.Rules, Given.Start);

        Assert.Equal(Given.At(pause), state.Known[Given.Peer(40)].RetryAt);
        Assert.Empty(Offers(state, at: pause - 0.001));
        Assert.Equal([Given.Peer(40)], Offers(state, at: pause));
    }

    [Theory]
    [InlineData(true, 30)]
    [InlineData(false, 1)]
    public void Retry_delay_is_longer_after_a_deliberate_close_than_after_a_lost_link(bool onPurpose, double pause)
    {
        TopologyState state = Topology.Lost(Nobody.Linked(40), Given.Peer(40), onPurpose, Given.Rules, Given.Start);

        Assert.Equal(Given.At(pause), state.Known[Given.Peer(40)].RetryAt);
    }

    [Fact]
    public void Peer_that_left_the_hub_gets_an_offer_only_after_it_returns()
    {
        PeerId gone = Given.Peer(40);
        TopologyState state = Topology.Lost(Topology.Vanished(Nobody.Linked(40).Linked(41), gone), gone, onPurpose: false, Given.Rules, Given.At(2));
        Assert.DoesNotContain(gone, Offers(state, at: 4));

        Assert.Contains(gone, Offers(state.Knowing(40, at: 4), at: 4));
        Assert.Contains(gone, Offers(state, at: 2 + Given.Rules.RetryCap.TotalSeconds));
    }

    [Fact]
    public void Offer_to_an_absent_peer_is_reported_as_undeliverable()
    {
        PeerId gone = Given.Peer(40);
        TopologyState state = Topology.Decide(Nobody.Knowing(40), Given.Rules, new SeededRandom(1), Given.Start).Next;
        Assert.False(Topology.OffersInVain(state, gone));

        Assert.True(Topology.OffersInVain(Topology.Vanished(state, gone), gone));
        Assert.False(Topology.OffersInVain(Topology.Vanished(state, gone).Knowing(40), gone));
        Assert.False(Topology.OffersInVain(Nobody, gone));
    }

    [Fact]
    public void Peers_suggested_in_a_refusal_are_tried_next()
    {
        TopologyState state = Topology.Decide(Nobody.Knowing(40), Given.Rules, new SeededRandom(1), Given.Start).Next;
        state = Topology.Failed(state, Given.Peer(40), LinkReasons.MaxPeersReached, [Given.Peer(30), Given.Peer(50)], Given.Rules, Given.Start);

        Assert.Equal([Given.Peer(30)], Offers(state, at: 0));
    }

    [Fact]
    public void A_handshake_that_takes_too_long_is_abandoned_and_its_peer_tried_again_later()
    {
        TopologyState state = Topology.Decide(Nobody.Knowing(40), Given.Rules, new SeededRandom(1), Given.Start).Next;

        var step = Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(10));

        Assert.Equal([new TopologyEffect.Abandon(Given.Peer(40), LinkReasons.Timeout)], step.Effects.ToArray());
        Assert.Equal([Given.Peer(40)], Offers(step.Next, at: 11));
    }

    [Fact]
    public void A_handover_is_offered_above_the_limit_by_the_greater_id()
    {
        TopologyState state = Nobody.Linked(1).Linked(2).Linked(3);
        state = Topology.HandedOver(state, Given.Peer(1), [Given.Peer(40), Given.Peer(50), Given.Peer(2)], Given.Rules, Given.Start);

        Assert.Equal(
            [new TopologyEffect.Offer(Given.Peer(40), LinkNeed.Handover)], OfferEffects(state, 0).Where(offer => offer.Need == LinkNeed.Handover));
    }

    [Fact]
    public void Handover_from_a_non_neighbour_is_ignored() =>
        Assert.Same(Nobody, Topology.HandedOver(Nobody, Given.Peer(1), [Given.Peer(40)], Given.Rules, Given.Start));

    [Fact]
    public void Rediscovered_peer_evicts_no_other_peer()
    {
        TopologyRules rules = Given.Rules with { KnownPeers = 3 };
        TopologyState state = Nobody.Knowing(1).Knowing(2, at: 1).Knowing(3, at: 2);

        state = Topology.Discovered(state, Given.Peer(3), PeerTraits.Ours, rules, Given.At(3));

        Assert.Equal([Given.Peer(1), Given.Peer(2), Given.Peer(3)], state.Known.Keys);
    }

    [Fact]
    public void Least_recently_seen_unlinked_peer_is_evicted_from_a_full_table()
    {
        TopologyRules rules = Given.Rules with { KnownPeers = 3 };
        TopologyState state = Nobody.Linked(1).Knowing(2, at: 1).Knowing(3, at: 2);

        state = Topology.Discovered(state, Given.Peer(4), PeerTraits.Ours, rules, Given.At(3));

        Assert.Equal([Given.Peer(1), Given.Peer(3), Given.Peer(4)], state.Known.Keys);
    }

    [Fact]
    public void Goodbye_removes_the_link_the_handshake_and_the_known_peer()
    {
        var linked = Topology.LeftNetwork(Nobody.Linked(40), Given.Peer(40));
        var offered = Topology.LeftNetwork(Topology.Decide(Nobody.Knowing(40), Given.Rules, new SeededRandom(1), Given.Start).Next, Given.Peer(40));

        Assert.Equal([new TopologyEffect.Close(Given.Peer(40), LinkReasons.LeftNetwork, Notify: false)], linked.Effects.ToArray());
        Assert.Equal([new TopologyEffect.Abandon(Given.Peer(40), LinkReasons.LeftNetwork)], offered.Effects.ToArray());
        Assert.Empty(offered.Next.Known);
    }

    private static IEnumerable<TopologyEffect.Offer> OfferEffects(TopologyState state, double at) =>
        Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(at)).Effects.OfType<TopologyEffect.Offer>();

    private static PeerId[] Offers(TopologyState state, double at) => [.. OfferEffects(state, at).Select(offer => offer.Peer)];
}
