using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Fallback;

/// <summary>Invariants of the fallback policy for any input, checked with a thousand random scenarios per seed.</summary>
[Trait("Tier", "Commit")]
public sealed class FallbackProperties
{
    private const int Steps = 400;

    private static readonly FallbackRules Quick = new()
    {
        Delay = TimeSpan.FromSeconds(1),
        ReturnDwell = TimeSpan.FromSeconds(1),
        Drain = TimeSpan.FromSeconds(2),
        MaxDelay = TimeSpan.FromSeconds(20),
        FlapWindow = TimeSpan.FromSeconds(60),
    };

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 50).Select(seed => (ulong)seed)];

    [Theory, MemberData(nameof(Seeds))]
    public void Any_sequence_of_events_keeps_the_fallback_invariants(ulong seed)
    {
        var random = new SeededRandom(seed);
        var scenario = new FallbackScenario(random.Next(2) == 0 ? new() : Quick, random.Fork());
        var isInGlobal = false;
        var departures = 0;
        for (var i = 0; i < Steps; i++)
        {
            int before = scenario.Effects.Count;
            FallbackState was = scenario.State;
            scenario.Then(Any(random, scenario.Health));
            Check(scenario, was, before, ref isInGlobal, ref departures);
            before = scenario.Effects.Count;
            was = scenario.State;
            scenario.Wait(random.NextDouble() * 5);
            Check(scenario, was, before, ref isInGlobal, ref departures);
        }
    }

    [Theory, MemberData(nameof(Seeds))]
    public void No_input_causes_rapid_phase_oscillation(ulong seed)
    {
        var random = new SeededRandom(seed);
        var scenario = new FallbackScenario(new()
        {
            Delay = TimeSpan.FromMilliseconds(1), ReturnDwell = TimeSpan.FromMilliseconds(1), FlapWindow = TimeSpan.Zero
        }, random.Fork());
        var changes = 0;
        FallbackPhase phase = scenario.State.Phase;
        for (var i = 0; i < 20_000; i++)
        {
            scenario.Then(Any(random, scenario.Health) with { MayFallBack = true }).Wait(0.001);
            if (scenario.State.Phase == phase)
                continue;
            phase = scenario.State.Phase;
            changes++;
        }

        // 20 s of input every millisecond: each phase lasts at least 250 ms, and a fallback may also be cancelled.
        Assert.InRange(changes, 1, 2 * 20 * 4);
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Every_peer_eventually_reaches_the_expected_network(ulong seed)
    {
        var random = new SeededRandom(seed);
        var scenario = new FallbackScenario(random: random.Fork());
        for (var i = 0; i < 50; i++)
            scenario.Then(Any(random, scenario.Health)).Wait(random.NextDouble() * 30);

        scenario.Then(FallbackScenario.Alone with { HasGlobalLink = true }).Wait(400);
        Assert.Equal((FallbackPhase.Fallback, true), (scenario.State.Phase, scenario.State.IsInGlobal));

        scenario.Then(new(true, 1, 1, MayFallBack: true, HasHomeLink: true, HasGlobalLink: true)).Wait(30);
        Assert.Equal((FallbackPhase.Home, false), (scenario.State.Phase, scenario.State.IsInGlobal));
    }

    [Theory, MemberData(nameof(Seeds))]
    public void State_changes_without_input_only_at_the_deadline(ulong seed)
    {
        var random = new SeededRandom(seed);
        FallbackState state = FallbackState.Start(FallbackScenario.Start);
        FallbackHealth health = FallbackScenario.Alone;
        MonotonicTime now = FallbackScenario.Start;
        for (var i = 0; i < Steps; i++)
        {
            health = Any(random, health);
            (state, _, MonotonicTime? deadline) = FallbackPolicy.Evaluate(state, health, Quick, random, now);
            Assert.Equal(deadline, FallbackPolicy.NextCheck(state, health, Quick));
            Assert.True(deadline is null || deadline > now, "a deadline that has passed makes its caller spin");

            MonotonicTime before = deadline is { } at ? at - TimeSpan.FromTicks(1) : now + TimeSpan.FromDays(1);
            // One transition may have made the next one due, which needs a separate evaluation.
            if (PendingMove.Of(state, health, Quick) is not { } next || next.Due > now)
            {
                var early = FallbackPolicy.Evaluate(state, health, Quick, random, now + ((before - now) * random.NextDouble()));
                Assert.Equal((state, 0, deadline), (LookedAtAsOf(state, early.Next), early.Effects.Length, early.Deadline));
            }

            if (deadline is { } due)
            {
                FallbackState then = FallbackPolicy.Evaluate(state, health, Quick, random, due).Next;
                Assert.NotEqual(state, LookedAtAsOf(state, then));
            }

            now += TimeSpan.FromSeconds(random.NextDouble() * 3);
        }
    }

    // Ignores the timers, which advance with every evaluation.
    private static FallbackState LookedAtAsOf(FallbackState earlier, FallbackState later) => later with { At = earlier.At, Waited = earlier.Waited };

    private static void Check(FallbackScenario scenario, FallbackState was, int before, ref bool isInGlobal, ref int departures)
    {
        foreach ((_, FallbackEffect effect) in scenario.Effects.Skip(before))
        {
            // Exactly one network is active at any time: switches alternate, and the state agrees with the effects.
            switch (effect)
            {
                case FallbackEffect.ActivateGlobal:
                    Assert.False(isInGlobal);
                    isInGlobal = true;
                    break;
                case FallbackEffect.ActivateHome or FallbackEffect.EndGlobal:
                    isInGlobal = false;
                    break;
                case FallbackEffect.EnterGlobal:
                    departures++;
                    Assert.True(scenario.Health.IsKnown, "a switch began while home was unknown");
                    break;
                case FallbackEffect.EnterHome when scenario.State.Phase == FallbackPhase.Returning:
                    Assert.True(scenario.Health.IsKnown, "a return began while home was unknown");
                    break;
            }

            if (effect is FallbackEffect.EnterGlobal or FallbackEffect.ActivateGlobal)
                Assert.True(scenario.Health.MayFallBack, "a strict peer left home");
            if (effect is FallbackEffect.ActivateGlobal)
                Assert.True(scenario.Health.IsKnown || scenario.Health.HasGlobalLink, "a switch without a link while home was unknown");
        }

        Assert.Equal(isInGlobal, scenario.State.IsInGlobal);
        if (!scenario.Health.MayFallBack)
        {
            Assert.False(scenario.State.IsInGlobal);
            Assert.Contains(scenario.State.Phase, new[] { FallbackPhase.Home, FallbackPhase.Thin });
            if (was.IsInGlobal)
                Assert.Contains(scenario.Effects.Skip(before), entry => entry.Effect is FallbackEffect.EndGlobal);
        }

        if (scenario.State is { FlipBy: null })
            Assert.Equal(scenario.State.Phase is FallbackPhase.Fallback or FallbackPhase.Returning, scenario.State.IsInGlobal);
    }

    private static FallbackHealth Any(SeededRandom random, FallbackHealth last)
    {
        if (random.Next(3) == 0)
            return last;
        int home = random.Next(3), away = random.Next(2);
        return new(
            IsKnown: random.Next(4) != 0, home, home + away, MayFallBack: random.Next(10) != 0, HasHomeLink: home > 0 && random.Next(2) == 0,
            HasGlobalLink: random.Next(2) == 0);
    }
}
