using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class MessageCheckerTests : CheckerBench
{
    [Fact]
    public void A_message_that_reaches_a_peer_twice_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        TrackedBroadcast said = Context.Ledger.Broadcast(one);
        Context.Advance(TimeSpan.FromSeconds(5));
        AssertClean();

        World.Observers.Delivered(other, said.Text);

        AssertFound(nameof(DeliveredOnce), "reached " + other.Id + " twice");
    }

    [Fact]
    public void Message_delivered_to_its_sender_is_detected()
    {
        SimulatedPeer one = Peer("gaming");
        TrackedBroadcast said = Context.Ledger.Broadcast(one);

        World.Observers.Delivered(one, said.Text);

        AssertFound(nameof(DeliveredOnce), "came back to its sender");
    }

    [Fact]
    public void A_message_that_does_not_reach_its_audience_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        World.Loss = 1;
        Context.CheckRecovery();

        AssertFound(nameof(DeliveredOnce), "never reached");
        Assert.True(one.HasLink(other.Home));
    }

    [Fact]
    public void A_message_in_both_networks_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        TrackedBroadcast said = Context.Ledger.Broadcast(one, carry: true);

        Send(one, other, "gaming", Frame(one, "gaming", said.Text));
        Send(one, other, "global", Frame(one, "global", said.Text));

        AssertFound(nameof(NeverBothNetworks), "in both 'sim.gaming' and 'global'");
    }

    [Fact]
    public void Message_in_another_network_than_it_was_sent_in_is_detected_unless_it_may_be_carried()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        TrackedBroadcast carried = Context.Ledger.Broadcast(one, carry: true), bound = Context.Ledger.Broadcast(one);

        Send(one, other, "global", Frame(one, "global", carried.Text));
        Assert.Empty(Found(nameof(NeverBothNetworks)));
        Send(one, other, "global", Frame(one, "global", bound.Text));

        AssertFound(nameof(NeverBothNetworks), "but sent in 'global'");
    }

    [Fact]
    public void An_active_network_that_is_neither_home_nor_global_is_detected()
    {
        SimulatedPeer one = Peer("gaming");

        Say(one, status => status with { NetworkName = Network("work") });

        AssertFound(nameof(NeverBothNetworks), "is active in 'sim.work'");
    }

    [Fact]
    public void A_switch_before_the_first_link_is_detected()
    {
        SimulatedPeer one = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(3));

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });
        Say(one, status => status with
        {
            NetworkName = NetworkName.Global, IsInFallbackMode = true, Fallback = status.Fallback with { State = FallbackPhase.Fallback }
        });

        AssertFound(nameof(NoLossWhileSwitching), "became active in 'global' 0.0 s into the switch");
    }

    [Fact]
    public void A_message_without_an_answer_is_detected()
    {
        SimulatedPeer one = Peer("gaming", strict: true);
        Context.Advance(TimeSpan.FromSeconds(1));
        TrackedBroadcast said = Context.Ledger.Broadcast(one);

        said.Answer = new TaskCompletionSource<SentMessage>().Task;
        Context.Advance(TimeSpan.FromSeconds(75));

        AssertFound(nameof(NoLossWhileSwitching), "has not completed");
    }

    [Fact]
    public void Message_reported_as_sent_that_crossed_no_link_is_detected()
    {
        SimulatedPeer one = Peer("gaming", strict: true);
        Context.Advance(TimeSpan.FromSeconds(1));
        TrackedBroadcast said = Context.Ledger.Broadcast(one);

        said.Answer = Task.FromResult(new SentMessage("nowhere", one.Home));
        Context.Advance(TimeSpan.FromSeconds(75));

        AssertFound(nameof(NoLossWhileSwitching), "seen in 'none'");
    }
}
