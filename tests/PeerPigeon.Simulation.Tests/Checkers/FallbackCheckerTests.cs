using PeerPigeon.Core;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class FallbackCheckerTests : CheckerBench
{
    private SimulatedPeer Alone()
    {
        SimulatedPeer one = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(3));
        return one;
    }

    [Fact]
    public void Early_fallback_is_detected()
    {
        SimulatedPeer one = Alone();

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });

        AssertFound(nameof(FallbackEntered), "before 8.0 s");
    }

    [Fact]
    public void Delay_that_keeps_running_without_a_hub_is_detected()
    {
        SimulatedPeer one = Alone();
        World.Hub.Crash();
        Context.Advance(TimeSpan.FromSeconds(30));
        World.Hub.Start();
        Assert.True(Context.AdvanceUntil(() => one.AnnouncedSince is not null, TimeSpan.FromSeconds(30)));
        AssertClean();

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });

        AssertFound(nameof(FallbackEntered), "before 8.0 s");
    }

    [Fact]
    public void Switch_to_global_after_home_filled_again_is_detected()
    {
        SimulatedPeer one = Peer("gaming");
        Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));

        Say(one, status => status with { NetworkName = NetworkName.Global, IsInFallbackMode = true });

        AssertFound(nameof(FallbackEntered), "has come back to");
    }

    [Fact]
    public void Undamped_second_fallback_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        other.Leave();
        Assert.True(Context.AdvanceUntil(() => one.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(1)));
        other.Join();
        Assert.True(Context.AdvanceUntil(() => !one.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(1)));
        Context.Advance(TimeSpan.FromSeconds(5));
        other.Leave();
        Context.Advance(TimeSpan.FromSeconds(12));
        AssertClean();

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });

        AssertFound(nameof(FallbackEntered), "before 16.0 s");
    }

    [Fact]
    public void Fallback_while_linked_at_home_is_detected()
    {
        SimulatedPeer one = Peer("gaming");
        Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });

        AssertFound(nameof(FallbackEntered), "although it is linked");
    }

    [Fact]
    public void Fallback_while_the_hub_is_down_is_detected()
    {
        SimulatedPeer one = Alone();
        World.Hub.Crash();
        Context.Advance(TimeSpan.FromSeconds(60));
        AssertClean();

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });

        AssertFound(nameof(FallbackEntered), "cannot know that the network is empty");
    }

    [Fact]
    public void Fallback_during_hub_warmup_is_detected()
    {
        LeaveSoonAfterTheHubIsBack(together: 10, other => other.Crash(), hubIsDown: 20);

        AssertFound(nameof(FallbackEntered), "hub-warmup 30 s");
    }

    [Fact]
    public void Member_that_a_slow_hub_may_not_have_reported_does_not_require_warmup()
    {
        LeaveSoonAfterTheHubIsBack(together: 3, other => other.Crash(), hubIsDown: 20);

        Assert.DoesNotContain(Found(nameof(FallbackEntered)), detail => detail.Contains("hub-warmup", StringComparison.Ordinal));
    }

    [Fact]
    public void Member_that_was_seen_again_and_then_left_does_not_require_warmup()
    {
        LeaveSoonAfterTheHubIsBack(together: 10, other => other.Leave(), hubIsDown: 1);

        Assert.DoesNotContain(Found(nameof(FallbackEntered)), detail => detail.Contains("hub-warmup", StringComparison.Ordinal));
    }

    [Fact]
    public void Peer_that_never_falls_back_is_detected()
    {
        // The peer's delay is a hundred times the one that the checker expects, so the peer stays.
        using var trace = new SimulationTrace();
        using var context = new ScenarioContext(
            new(Nodes: 1, Seed: 1), trace, HoconConfig.Parse("peerpigeon.fallback { delay = 10 minutes, max-delay = 11 minutes }"));
        var law = new FallbackEntered(context.World, context.Findings, new FallbackRules());
        context.World.Observers.Add(law);
        context.AddPeer("gaming", TimeSpan.Zero);
        context.Advance(TimeSpan.FromMinutes(4));

        Assert.Contains(context.Findings.All, found => found.Violation.Detail.Contains("is not in the global network", StringComparison.Ordinal));
    }

    [Fact]
    public void Return_without_the_dwell_is_detected()
    {
        SimulatedPeer one = Alone();
        Assert.True(Context.AdvanceUntil(() => one.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(1)));
        Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(2));
        Assert.Empty(Found(nameof(FallbackReturned)));

        Say(one, status => status with
        {
            NetworkName = one.Home, IsInFallbackMode = false, Fallback = status.Fallback with { State = FallbackPhase.Home }
        });

        AssertFound(nameof(FallbackReturned), "before return-dwell 5 s");
    }

    [Fact]
    public void Peer_that_never_returns_is_detected()
    {
        using var trace = new SimulationTrace();
        using var context = new ScenarioContext(new(Nodes: 2, Seed: 1), trace, HoconConfig.Parse("peerpigeon.fallback { return-threshold = 5 }"));
        SimulatedPeer one = context.AddPeer("gaming", TimeSpan.Zero);
        Assert.True(context.AdvanceUntil(() => one.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(2)));
        context.AddPeer("gaming", TimeSpan.Zero, strict: true);
        context.Advance(TimeSpan.FromMinutes(3));

        Assert.Contains(context.Findings.All, found => found.Violation.Checker == nameof(FallbackReturned));
    }

    // Until a keep-alive is missed, the hub counts it as away and introduces it to peers in the global network.
    [Fact]
    public void Peer_that_vanished_while_away_counts_as_a_member_until_the_hub_notices()
    {
        SimulatedPeer stays = Peer("gaming"), vanishes = Peer("gaming");
        Peer("global");
        Context.Advance(TimeSpan.FromSeconds(10));
        stays.Crash();
        Assert.True(Context.AdvanceUntil(() => vanishes.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(1)));

        // This puts the crash soon after a ping, from where the hub needs longest to notice it.
        Context.Advance(TimeSpan.FromSeconds(75));
        vanishes.Crash(noticed: false);
        Context.Advance(TimeSpan.FromSeconds(36));
        stays.Join();
        Assert.True(Context.AdvanceUntil(() => stays.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(1)));
        Assert.True(Context.AdvanceUntil(() => !stays.Mesh.IsUsingGlobalFallback, TimeSpan.FromMinutes(1)));
        vanishes.Join();
        Peer("global");
        Context.Advance(TimeSpan.FromSeconds(10));

        AssertClean();
        Assert.True(vanishes.HasLink(vanishes.Home));
        Assert.Equal(1, World.Hub.Gate.Counters.TakenOver);
    }

    // All times are in seconds.
    private void LeaveSoonAfterTheHubIsBack(double together, Action<SimulatedPeer> goes, double hubIsDown)
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(together));
        World.Hub.Crash();
        goes(other);
        Context.Advance(TimeSpan.FromSeconds(hubIsDown));
        World.Hub.Start();
        Context.Advance(TimeSpan.FromSeconds(20));

        Say(one, status => status with { Fallback = status.Fallback with { State = FallbackPhase.Fallback } });
    }
}
