namespace PeerPigeon.Core.Tests;

public sealed class QuietTopologyTests
{
    private static readonly TopologyState Woken =
        Beacons.OnWake(TopologyState.Start(Given.Peer(50), Given.Start).Linked(60).Linked(61).Linked(62), Given.Rules, Given.Start);

    private readonly SeededRandom _random = new(1);

    [Fact]
    public void Leader_sends_beacons_only_for_ten_seconds_after_a_wake_notice()
    {
        TopologyState state = Woken;
        List<int> beacons = [];
        for (var second = 0; second < 200; second++)
        {
            if (second == 100)
                state = Beacons.OnWake(state, Given.Rules, Given.At(second));
            if (!Topology.Decide(state, Given.Rules, _random, Given.At(second)).Effects.Contains(new TopologyEffect.SendBeacon()))
                continue;
            beacons.Add(second);
            state = Topology.SentBeacon(state, Given.Frame(second), Given.Rules, Given.At(second));
        }

        Assert.Equal([2, 6, 100, 104, 108], beacons);
    }

    [Fact]
    public void Leader_expires_only_if_it_stays_silent_after_a_lost_link()
    {
        TopologyState state = After(Following(beaconAt: 8), 3600);
        Assert.Equal(Given.Peer(1), state.Component.Leader);
        Assert.Null(Beacons.WakeDue(state, Given.Rules));

        state = Topology.Lost(state, Given.Peer(61), onPurpose: false, Given.Rules, Given.At(3600));
        Assert.True(Beacons.WakeDue(state, Given.Rules) <= Given.At(3600));
        state = Beacons.OnWake(state, Given.Rules, Given.At(3600));

        Assert.Equal(Given.Peer(1), After(state, 3609).Component.Leader);
        Assert.Equal(state.Self, After(state, 3610).Component.Leader);
    }

    [Fact]
    public void Beacon_that_may_predate_the_change_does_not_confirm_the_leader() =>
        Assert.Equal(Woken.Self, After(Following(beaconAt: 0.5), 11).Component.Leader);

    [Fact]
    public void Peer_with_two_links_backs_refused_offers_off_to_an_hour_until_it_loses_one()
    {
        TopologyState state = TopologyState.Start(Given.Peer(50), Given.Start).Linked(60).Linked(61).Knowing(10).Knowing(11).Knowing(12);
        var offers = 0;
        for (var second = 0; second < 86_400; second += 5)
        {
            (state, var effects) = Topology.Decide(state with { Component = Following(second).Component }, Given.Rules, _random, Given.At(second));
            foreach (TopologyEffect.Offer offer in effects.OfType<TopologyEffect.Offer>())
            {
                offers++;
                state = Topology.Failed(state, offer.Peer, LinkReasons.MaxPeersReached, [], Given.Rules, Given.At(second));
            }
        }

        Assert.InRange(offers, 24, 32);
        state = Topology.Lost(state, Given.Peer(60), onPurpose: false, Given.Rules, Given.At(86_400));
        Assert.Contains(Topology.Decide(state, Given.Rules, _random, Given.At(86_400)).Effects, effect => effect is TopologyEffect.Offer);
    }

    [Fact]
    public void Leader_keeps_probing_a_missing_peer_whose_handshakes_time_out()
    {
        TopologyState state = Woken.Knowing(70);
        var lastProbe = 0;
        for (var second = 0; second < 200; second++)
        {
            (state, var effects) = Topology.Decide(state, Given.Rules, _random, Given.At(second));
            if (effects.OfType<TopologyEffect.Offer>().Any())
                lastProbe = second;
            Assert.InRange(second - lastProbe, 0, 30);
        }
    }

    private static TopologyState Following(double beaconAt) =>
        Topology.HeardBeacon(Woken, Given.Peer(1), Given.Frame(1), Given.Peer(60), Given.Rules, Given.At(beaconAt));

    private TopologyState After(TopologyState state, double at) => Topology.Decide(state, Given.Rules, _random, Given.At(at)).Next;
}
