using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

/// <summary>Links to partial neighbours: native peers that forward neither membership nor routed frames.</summary>
public sealed class PartialLinksTests
{
    private static readonly TopologyState Nobody = TopologyState.Start(Given.Peer(50), Given.Start);

    [Fact]
    public void Mesh_with_only_partial_links_seeks_two_full_neighbours_and_signals_need()
    {
        TopologyState state = Nobody.Knowing(10).Knowing(11).Knowing(12).Knowing(13);
        state = Partial(state, 1, 2, 3);

        TopologyEffect.Offer[] offers = Offers(state);

        Assert.Equal(2, offers.Length);
        Assert.All(offers, offer => Assert.Equal(LinkNeed.Links, offer.Need));
    }

    [Fact]
    public void Mesh_with_only_partial_links_does_not_offer_to_partial_peers()
    {
        TopologyState state = Topology.Discovered(Partial(Nobody, 1, 2, 3), Given.Peer(10), PeerTraits.Ours with
        {
            IsPartial = true
        }, Given.Rules, Given.Start);

        Assert.Empty(Offers(state));
        Assert.Equal([Given.Peer(11)], Offers(state.Knowing(11)).Select(offer => offer.Peer));
    }

    [Fact]
    public void Mesh_with_a_partial_link_and_two_legacy_links_seeks_a_full_neighbour()
    {
        TopologyState state = Partial(Nobody, 1).Knowing(10);
        state = Topology.Opened(Topology.Opened(state, Given.Peer(2), Given.Start), Given.Peer(3), Given.Start);

        Assert.Equal([Given.Peer(10)], Offers(state).Select(offer => offer.Peer));
    }

    [Fact]
    public void Mesh_with_only_legacy_links_seeks_known_native_peers()
    {
        TopologyState state = Nobody;
        for (var legacy = 1; legacy <= 3; legacy++)
            state = Topology.Opened(state, Given.Peer(legacy), Given.Start);
        Assert.Empty(Offers(state));

        TopologyEffect.Offer[] offers = Offers(state.Knowing(10).Knowing(11).Knowing(12));

        Assert.Equal(2, offers.Length);
        Assert.All(offers, offer => Assert.Equal(LinkNeed.Links, offer.Need));
    }

    [Fact]
    public void Free_slot_goes_to_a_partial_peer_when_all_peers_are_partial()
    {
        TopologyState state = Topology.Discovered(Partial(Nobody, 1, 2), Given.Peer(10), PeerTraits.Ours with
        {
            IsPartial = true
        }, Given.Rules, Given.Start);

        Assert.Equal([Given.Peer(10)], Offers(state).Select(offer => offer.Peer));
    }

    [Fact]
    public void Partial_flag_is_remembered_after_the_link_closes()
    {
        TopologyState state = Topology.Lost(Partial(Nobody, 1, 2, 3, 4), Given.Peer(4), onPurpose: false, Given.Rules, Given.Start);

        Assert.DoesNotContain(
            Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(60)).Effects,
            effect => effect is TopologyEffect.Offer { Need: LinkNeed.Links });
    }

    [Fact]
    public void Mesh_at_its_limit_with_two_full_neighbours_seeks_no_more() =>
        Assert.Empty(Offers(Partial(Nobody.Linked(1).Linked(2).Knowing(10), 3)));

    [Fact]
    public void Partial_link_is_shed_first_whatever_its_link_count()
    {
        TopologyState state = Partial(Nobody.Linked(1, remoteLinks: 5).Linked(2, remoteLinks: 5).Linked(3, remoteLinks: 5), 4);

        Assert.Equal([Given.Peer(4)], Closed(state, parent: 1, 2, 3, 4));
    }

    [Fact]
    public void Last_two_full_neighbours_are_kept_beside_partial_ones()
    {
        TopologyState state = Partial(Nobody.Linked(1, remoteLinks: 5).Linked(2, remoteLinks: 5), 3, 4);

        Assert.Empty(Closed(state, parent: 4, 1, 2));
    }

    private static TopologyState Partial(TopologyState state, params IEnumerable<int> peers) =>
        peers.Aggregate(state, (next, peer) => Topology.HeardLinks(next.Linked(peer), Given.Peer(peer), links: 1, isPartial: true));

    private static TopologyEffect.Offer[] Offers(TopologyState state) =>
        [.. Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.Start).Effects.OfType<TopologyEffect.Offer>()];

    private static IEnumerable<PeerId> Closed(TopologyState state, int parent, params IEnumerable<int> redundant)
    {
        state = Topology.HeardBeacon(state, Given.Peer(0), Given.Frame(1), Given.Peer(parent), Given.Rules, Given.Start);
        state = redundant.Aggregate(state, (next, peer) => Topology.HeardBeaconAgain(next, Given.Frame(1), Given.Peer(peer)));
        state = Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.Start).Next;
        return Topology.Decide(state, Given.Rules, new SeededRandom(1),
            Given.At(1)).Effects.OfType<TopologyEffect.Close>().Select(close => close.Peer);
    }
}
