using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

[Trait("Tier", "Commit")]
public sealed class AdmissionTests
{
    private static readonly TopologyState Nobody = TopologyState.Start(Given.Peer(50), Given.Start);

    [Theory]
    [InlineData(60, true)]
    [InlineData(40, false)]
    public void Offer_of_the_greater_id_wins_when_both_peers_offer(int other, bool taken)
    {
        TopologyState state = Nobody.Knowing(other);
        state = Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(3)).Next;
        Assert.True(state.Attempts[Given.Peer(other)].IsOffer);

        TopologyEffect first = Offer(state, other).Effects[0];

        Assert.Equal(taken ? new TopologyEffect.Accept(Given.Peer(other)) : new TopologyEffect.Ignore(Given.Peer(other), LinkReasons.Glare), first);
    }

    [Fact]
    public void Offer_from_the_local_id_is_ignored() => Assert.IsType<TopologyEffect.Ignore>(Offer(Nobody, 50).Effects[0]);

    [Fact]
    public void Full_peer_refuses_and_suggests_neighbours_with_free_slots()
    {
        TopologyState state = Nobody.Linked(1, remoteLinks: 3).Linked(2, remoteLinks: 2).Linked(3, remoteLinks: 0);

        var refusal = Assert.IsType<TopologyEffect.Refuse>(Offer(state, 9).Effects[0]);

        Assert.Equal(LinkReasons.MaxPeersReached, refusal.Reason);
        Assert.Equal([Given.Peer(2), Given.Peer(3)], refusal.Try.ToArray());
    }

    [Theory]
    [InlineData(LinkNeed.Links)]
    [InlineData(LinkNeed.Merge)]
    [InlineData(LinkNeed.Handover)]
    internal void Peer_that_needs_links_is_accepted_until_the_reserve_is_used_up(LinkNeed need)
    {
        TopologyState state = Full();
        for (var newcomer = 10; newcomer < 10 + Given.Rules.ReserveLinks; newcomer++)
        {
            (state, var effects) = Offer(state, newcomer, need);
            Assert.IsType<TopologyEffect.Accept>(effects[0]);
        }

        Assert.IsType<TopologyEffect.Refuse>(Offer(state, 20, need).Effects[0]);
    }

    [Fact]
    public void Legacy_peer_can_always_use_the_reserve() =>
        Assert.IsType<TopologyEffect.Accept>(
            Topology.Offered(Full(), Given.Peer(9), isOurs: false, LinkNeed.None, null, Given.Rules, Given.Start).Effects[0]);

    [Fact]
    public void Legacy_peer_with_a_smaller_id_gets_a_counter_offer_while_there_is_room()
    {
        TopologyRules rules = Given.Rules with { OffersToJavaScript = true };
        TopologyState state = Full();
        for (var smaller = 10; smaller < 10 + rules.ReserveLinks; smaller++)
        {
            (state, var effects) = Topology.Offered(state, Given.Peer(smaller), isOurs: false, LinkNeed.None, null, rules, Given.Start);
            Assert.Equal(
                [new TopologyEffect.Ignore(
                    Given.Peer(smaller), LinkReasons.OffersItself), new TopologyEffect.Offer(Given.Peer(smaller), LinkNeed.None)],
                effects.ToArray());
        }

        Assert.IsType<TopologyEffect.Refuse>(
            Topology.Offered(state, Given.Peer(20), isOurs: false, LinkNeed.None, null, rules, Given.Start).Effects[0]);
    }

    [Fact]
    public void Full_peer_with_only_native_neighbours_offers_to_the_nearest_legacy_peer()
    {
        TopologyRules rules = Given.Rules with { OffersToJavaScript = true };
        TopologyState state = Full();
        foreach (int stranger in (int[])[8, 34, 60])
            state = Topology.Discovered(state, Given.Peer(stranger), new(IsOurs: false, CanLink: true), rules, Given.Start);

        (state, var effects) = Topology.Decide(state, rules, new SeededRandom(1), Given.At(1));
        Assert.Equal(new TopologyEffect.Offer(Given.Peer(34), LinkNeed.None), Assert.Single(effects.OfType<TopologyEffect.Offer>()));

        state = Topology.Opened(state, Given.Peer(34), Given.At(2));
        Assert.Empty(
            Topology.Decide(state, rules with { MingleChance = 0 }, new SeededRandom(1), Given.At(3)).Effects.OfType<TopologyEffect.Offer>());
    }

    [Theory]
    [InlineData(60, true)]       // farther from 34 than 50 is
    [InlineData(33, true)]       // nearer, but a smaller id cannot evict a link
    [InlineData(35, false)]
    public void Peer_with_a_legacy_neighbour_offers_to_another_unless_a_native_peer_is_nearer(int other, bool knocks)
    {
        TopologyRules rules = Given.Rules with { OffersToJavaScript = true, MingleChance = 1 };
        TopologyState state = Full().Knowing(other);
        foreach (int stranger in (int[])[8, 34])
            state = Topology.Discovered(state, Given.Peer(stranger), new(IsOurs: false, CanLink: true), rules, Given.Start);
        state = Topology.Opened(state, Given.Peer(8), Given.Start);

        var offers = Topology.Decide(state, rules, new SeededRandom(1), Given.At(1)).Effects.OfType<TopologyEffect.Offer>();

        Assert.Equal(knocks ? [new TopologyEffect.Offer(Given.Peer(34), LinkNeed.None)] : [], offers);
    }

    [Fact]
    public void New_offer_from_a_linked_peer_is_accepted()
    {
        TopologyState state = Full();

        Assert.IsType<TopologyEffect.Accept>(Offer(state, 1).Effects[0]);
    }

    [Fact]
    public void Merge_offer_from_the_same_component_is_refused()
    {
        var step = Topology.Offered(Nobody.Linked(1), Given.Peer(60), isOurs: true, LinkNeed.Merge, Given.Peer(50), Given.Rules, Given.Start);

        Assert.Equal(LinkReasons.SameComponent, Assert.IsType<TopologyEffect.Refuse>(step.Effects[0]).Reason);
    }

    [Fact]
    public void Merge_offer_from_another_component_is_accepted_by_a_full_peer()
    {
        var step = Topology.Offered(Full(), Given.Peer(60), isOurs: true, LinkNeed.Merge, Given.Peer(7), Given.Rules, Given.Start);

        Assert.IsType<TopologyEffect.Accept>(step.Effects[0]);
    }

    [Fact]
    public void Nearer_peer_replaces_the_farthest_redundant_link()
    {
        TopologyState state = Redundant(Full(), Given.Peer(1), Given.Peer(2));

        var effects = Offer(state, 51).Effects;

        Assert.Equal(new TopologyEffect.Accept(Given.Peer(51)), effects[0]);
        // Link 1 is farther, but it is the oldest, so it counts as the random link.
        Assert.Equal(new TopologyEffect.Close(Given.Peer(2), LinkReasons.Evicted, Notify: true), effects[1]);
    }

    [Fact]
    public void Farther_peer_causes_no_eviction()
    {
        TopologyState state = Redundant(Full(), Given.Peer(1), Given.Peer(2));

        Assert.IsType<TopologyEffect.Refuse>(Offer(state, 1000).Effects[0]);
    }

    [Fact]
    public void Non_redundant_link_is_never_evicted()
    {
        Assert.IsType<TopologyEffect.Refuse>(Offer(Full(), 51).Effects[0]);
    }

    [Fact]
    public void The_random_link_is_never_evicted()
    {
        TopologyState state = Redundant(Full(), Given.Peer(2));
        state = state with { Links = state.Links.SetItem(Given.Peer(2), state.Links[Given.Peer(2)] with { IsRandom = true }) };

        Assert.IsType<TopologyEffect.Refuse>(Offer(state, 51).Effects[0]);
    }

    [Fact]
    public void Links_handshakes_and_known_peers_stay_bounded_under_random_events() => Given.ForSeeds(150, seed =>
    {
        var random = new SeededRandom((ulong)seed);
        TopologyRules rules = Given.Rules with
        {
            MaxPeers = random.Next(1, 6), ReserveLinks = random.Next(1, 4), KnownPeers = 24, OffersToJavaScript = random.Next(2) == 0
        };
        var scenario = new TopologyScenario(rules, random);
        for (var i = 0; i < 200; i++)
        {
            scenario.Step();
            int taken = scenario.State.Links.Keys.Union(scenario.State.Attempts.Keys).Count();
            Assert.InRange(taken, 0, rules.MaxPeers + rules.ReserveLinks);
            Assert.InRange(scenario.State.Known.Count, 0, rules.KnownPeers);
            Assert.DoesNotContain(scenario.State.Self, scenario.State.Known.Keys);
        }
    });

    private static TopologyState Full() => Nobody.Linked(1).Linked(2, at: 1).Linked(3, at: 2);

    private static TopologyState Redundant(TopologyState state, params PeerId[] links)
    {
        state = Topology.HeardBeacon(state, Given.Peer(0), Given.Frame(1), Given.Peer(3), Given.Rules, Given.Start);
        return links.Aggregate(state, (next, link) => Topology.HeardBeaconAgain(next, Given.Frame(1), link));
    }

    private static (TopologyState Next, System.Collections.Immutable.ImmutableArray<TopologyEffect> Effects) Offer(
        TopologyState state, int peer, LinkNeed need = LinkNeed.None) =>
        Topology.Offered(state, Given.Peer(peer), isOurs: true, need, component: null, Given.Rules, Given.At(3));
}
