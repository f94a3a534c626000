using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class ComponentTests
{
    private static readonly TopologyState Pair = TopologyState.Start(Given.Peer(50), Given.Start).Linked(40).Linked(41);

    [Fact]
    public void Peer_stops_leading_on_a_beacon_from_a_smaller_id()
    {
        TopologyState state = Heard(Pair, leader: 10);

        Assert.Equal(Given.Peer(10), state.Component.Leader);
        Assert.DoesNotContain(new TopologyEffect.SendBeacon(), Decide(state, at: 5));
    }

    [Fact]
    public void Peer_with_a_greater_id_is_not_accepted_as_leader()
    {
        Assert.Equal(Given.Peer(50), Heard(Pair, leader: 60).Component.Leader);
        Assert.Equal(Given.Peer(10), Heard(Heard(Pair, leader: 10), leader: 20).Component.Leader);
    }

    [Theory]
    [InlineData(9.999, false)]
    [InlineData(10, true)]
    public void Silent_leader_expires(double at, bool leads) =>
        Assert.Equal(
            Given.Peer(leads ? 50 : 10),
            Topology.Decide(Heard(Pair, leader: 10), Given.Rules, new SeededRandom(1), Given.At(at)).Next.Component.Leader);

    [Fact]
    public void Smaller_ids_send_beacons_first_after_the_leader_is_gone()
    {
        PeerId small = PeerId.Parse("00" + new string('5', 38)), great = PeerId.Parse("ff" + new string('5', 38));

        Assert.Equal(2, (TopologyState.Start(small, Given.Start).Component.BeaconDue(Given.Rules) - Given.Start).TotalSeconds, 0.01);
        Assert.Equal(6, (TopologyState.Start(great, Given.Start).Component.BeaconDue(Given.Rules) - Given.Start).TotalSeconds, 0.02);
    }

    [Fact]
    public void Next_smallest_id_becomes_leader_after_the_leader_expires()
    {
        TopologyState state = Topology.HeardBeacon(
            Heard(Pair, leader: 10), Given.Peer(20), Given.Frame(2), Given.Peer(40), Given.Rules, Given.At(11));

        Assert.Equal(Given.Peer(20), state.Component.Leader);
    }

    [Fact]
    public void A_leader_sends_a_beacon_at_every_interval()
    {
        TopologyState state = Topology.SentBeacon(Pair, Given.Frame(1), Given.Rules, Given.At(1));

        Assert.DoesNotContain(new TopologyEffect.SendBeacon(), Decide(state, at: 4.999));
        Assert.Contains(new TopologyEffect.SendBeacon(), Decide(state, at: 5));
    }

    [Fact]
    public void A_peer_without_links_sends_no_beacon() =>
        Assert.DoesNotContain(new TopologyEffect.SendBeacon(), Decide(TopologyState.Start(Given.Peer(50), Given.Start), at: 5));

    [Fact]
    public void Leader_probes_unlinked_native_peers_of_any_id_for_other_components()
    {
        TopologyState state = Pair.Linked(42).Knowing(60);

        Assert.Contains(new TopologyEffect.Offer(Given.Peer(60), LinkNeed.Merge), Decide(state, at: 8));
        Assert.DoesNotContain(Decide(state, at: 7), effect => effect is TopologyEffect.Offer { Need: LinkNeed.Merge });
        Assert.DoesNotContain(Decide(Heard(state, leader: 10), at: 8), effect => effect is TopologyEffect.Offer { Need: LinkNeed.Merge });
    }

    [Fact]
    public void Own_beacons_do_not_postpone_the_leaders_probe()
    {
        TopologyState state = Pair.Linked(42).Knowing(60);
        foreach (double at in (double[])[2, 6])
            state = Topology.SentBeacon(state, Given.Frame((int)at), Given.Rules, Given.At(at));

        Assert.Contains(new TopologyEffect.Offer(Given.Peer(60), LinkNeed.Merge), Decide(state, at: 8));
    }

    [Fact]
    public void Probes_back_off_in_the_own_component_and_reset_when_a_link_opens_or_closes()
    {
        TopologyState state = Pair;
        var pauses = new List<TimeSpan>();
        for (var misses = 0; misses < 5; misses++)
        {
            state = state with { Component = state.Component with { Misses = misses, NextProbe = Given.Start } };
            pauses.Add(Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.Start).Next.Component.NextProbe!.Value - Given.Start);
        }

        Assert.Equal(pauses.Order(), pauses);
        Assert.All(pauses, pause => Assert.InRange(pause, 0.75 * Given.Rules.MergeProbe / 4, 1.25 * Given.Rules.MergeProbe));
        Assert.Equal(0, Topology.Opened(state, Given.Peer(7), Given.Start).Component.Misses);
        Assert.Equal(0, Topology.Lost(state, Given.Peer(40), onPurpose: true, Given.Rules, Given.Start).Component.Misses);
    }

    [Fact]
    public void Any_peer_can_probe_for_another_component_while_it_has_room()
    {
        TopologyState state = Heard(Pair.Knowing(60), leader: 10);

        Assert.Equal(
            new TopologyEffect.Offer(Given.Peer(60), LinkNeed.Merge),
            Assert.Single(Topology.Merge(state, Given.Peer(60), Given.Rules, Given.Start).Effects));
        Assert.Empty(Topology.Merge(state, Given.Peer(40), Given.Rules, Given.Start).Effects);
        Assert.Empty(Topology.Merge(state, Given.Peer(61), Given.Rules, Given.Start).Effects);
    }

    [Fact]
    public void Full_leader_gives_up_leading_until_it_finds_a_redundant_link()
    {
        TopologyState full = Pair.Linked(42).Linked(43).Linked(44).Knowing(60);
        (TopologyState state, var effects) = Topology.Merge(full, Given.Peer(60), Given.Rules, Given.Start);
        Assert.Empty(effects);
        Assert.DoesNotContain(new TopologyEffect.SendBeacon(), Decide(state, at: 8));

        state = Topology.HeardBeacon(state, Given.Peer(70), Given.Frame(1), Given.Peer(40), Given.Rules, Given.At(14));
        Assert.Equal(Given.Peer(70), state.Component.Leader);
        state = Topology.HeardBeaconAgain(state, Given.Frame(1), Given.Peer(41));
        state = Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(14)).Next;
        Assert.Contains(new TopologyEffect.Close(Given.Peer(41), LinkReasons.HandedOver, Notify: false), Decide(state, at: 15));

        state = Topology.HeardBeacon(state, Given.Peer(70), Given.Frame(2), Given.Peer(40), Given.Rules, Given.At(23));
        Assert.Equal(Given.Peer(50), Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(24)).Next.Component.Leader);
    }

    private static TopologyState Heard(TopologyState state, int leader) =>
        Topology.HeardBeacon(state, Given.Peer(leader), Given.Frame(leader), Given.Peer(40), Given.Rules, Given.Start);

    private static System.Collections.Immutable.ImmutableArray<TopologyEffect> Decide(TopologyState state, double at) =>
        Topology.Decide(state, Given.Rules, new SeededRandom(1), Given.At(at)).Effects;
}
