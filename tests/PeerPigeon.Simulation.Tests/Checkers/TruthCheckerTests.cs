using PeerPigeon.Core;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

public sealed class TruthCheckerTests : CheckerBench
{
    [Fact]
    public void World_without_faults_causes_no_violation()
    {
        for (var i = 0; i < 6; i++)
            Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(5));
        Context.CheckRecovery();

        AssertClean();
    }

    [Fact]
    public void A_status_that_contradicts_itself_is_detected()
    {
        SimulatedPeer one = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(1));

        Say(one, status => status with { IsInFallbackMode = true });
        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Returning } });
        Say(one, status => status with { OriginalNetworkName = Network("work") });

        AssertFound(nameof(StatusTruthful), "reports isInFallbackMode True");
        AssertFound(nameof(StatusTruthful), "reports phase Returning");
        AssertFound(nameof(StatusTruthful), "reports that its home is 'sim.work'");
    }

    [Fact]
    public void A_link_that_the_status_leaves_out_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        AssertClean();

        TappedLink link = one.Links[0];
        one.LinkClosed(link);
        Context.Advance(TimeSpan.FromSeconds(10));

        AssertFound(nameof(StatusTruthful), $"shows a link with {other.Id}");
    }

    [Fact]
    public void Hub_session_missing_from_the_status_is_detected()
    {
        SimulatedPeer one = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(3));

        one.SessionEnded();
        Context.Advance(TimeSpan.FromSeconds(10));

        AssertFound(nameof(StatusTruthful), "reports connected True");
    }

    [Fact]
    public void A_wrong_count_is_detected()
    {
        // It stays at home, so that nothing else changes the counts.
        SimulatedPeer one = Peer("gaming", strict: true);
        Context.Advance(TimeSpan.FromSeconds(3));

        Tell(one, SignalMessage.Create(SignalKind.NetworkCounts, new NetworkCountsData(2, 0).ToJson(), fromSystem: true, network: one.Home));
        Context.Advance(TimeSpan.FromSeconds(10));

        AssertFound(nameof(CountsTruthful), "received the counts 2 active and 0 away");
    }

    [Fact]
    public void A_wrong_listing_is_detected()
    {
        SimulatedPeer strict = Peer("vault", strict: true);
        Context.Advance(TimeSpan.FromSeconds(3));
        var checker = new CountsTruthful(World, Context.Findings);

        checker.CheckListing(World.Hub, new HubSnapshot(1, 1, [], [new NetworkListing(strict.Home, 2, 2, 0)]));

        AssertFound(nameof(CountsTruthful), "the actual state is");
        AssertFound(nameof(CountsTruthful), "the home of a strict peer");
    }

    [Fact]
    public void Peers_without_links_are_detected_as_isolated_and_disconnected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        one.LinkClosed(one.Links[0]);
        other.LinkClosed(other.Links[0]);

        Connectivity.CheckNobodyIsolated(World, Context.Findings);
        Connectivity.CheckOneComponent(World, Context.Findings);

        AssertFound("NobodyIsolated", $"{one.Id} has no link");
        AssertFound("OneComponent", $"{other.Id} among them");
    }

    [Fact]
    public void Scenario_without_fallbacks_and_returns_is_detected() 
    {
        Context.ExpectRoundTrips(1);

        AssertFound("Totals", "0 fallbacks completed");
    }

    [Fact]
    public void Unexpected_actor_exception_is_detected_and_an_injected_one_is_not()
    {
        Peer("gaming").Fail("/signaling");
        Context.Advance(TimeSpan.FromSeconds(2));
        Assert.Empty(Found(nameof(NoFaults)));

        World.System.EventStream.Publish(
            new Akka.Event.Error(new InvalidOperationException("unplanned"), "an actor", typeof(TruthCheckerTests), "it threw"));

        AssertFound(nameof(NoFaults), "unplanned");
    }

    [Fact]
    public void A_call_without_an_answer_is_detected()
    {
        Peer("gaming").Host.Begin(() => new TaskCompletionSource().Task);
        Context.Advance(CallsAnswered.Longest - TimeSpan.FromSeconds(1));
        Assert.Empty(Found(nameof(CallsAnswered)));
        Context.Advance(TimeSpan.FromSeconds(2));

        AssertFound(nameof(CallsAnswered), "1 calls");
    }
}
