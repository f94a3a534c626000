using System.Collections.Immutable;
using PeerPigeon.Protocol;
using Decision = (PeerPigeon.Core.FallbackState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.FallbackEffect> Effects,
    PeerPigeon.Protocol.MonotonicTime? Deadline);
using Step = (PeerPigeon.Core.FallbackState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.FallbackEffect> Effects);

namespace PeerPigeon.Core;

/// <summary>The state machine that decides when a peer switches between its home network and the global network.</summary>
/// <remarks>
/// <code>
/// Home      -- home peers below threshold ------------------------> Thin
/// Thin      -- enough again --------------------------------------> Home
///           -- delay has passed, fallback allowed ----------------> Fallback      enter global; active at its first link, or after drain
/// Fallback  -- enough in home before the switch took place -------> Home          the fallback is cancelled
///           -- enough peers for the return -----------------------> Returning
/// Returning -- too few again -------------------------------------> Fallback
///           -- dwell has passed: enter home; at its first link, or after drain --> Home
/// Fallback, Returning -- no longer allowed -----------------------> Thin          every global link closed now
/// </code>
/// While the state of home is unknown, the timers are paused and the peer does not leave; a switch decided earlier still completes at its first link.
/// Call <see cref="Evaluate"/> whenever an input changes and at the deadline it returns. <see cref="PendingMove"/> selects the transition and its due
/// time.
/// </remarks>
internal static class FallbackPolicy
{
    // One transition can make the next one due. That is a separate decision, made after this delay.
    private static readonly TimeSpan BetweenMoves = TimeSpan.FromMilliseconds(1);

    /// <summary>Returns the state at <paramref name="now"/>, the effects to carry out, and the time of the next evaluation.</summary>
    /// <param name="state">The state after the previous evaluation.</param>
    /// <param name="health">What is known now.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="random">The source of the delay's jitter.</param>
    /// <param name="now">The time, not before <see cref="FallbackState.At"/>.</param>
    /// <returns><c>Deadline</c> is after <paramref name="now"/>, and until then only new input changes the state. Null: no timer is needed.</returns>
    public static Decision Evaluate(FallbackState state, FallbackHealth health, FallbackRules rules, Random random, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(random);
        state = AdvanceClock(state, health, now);
        ImmutableArray<FallbackEffect> effects = [];
        if (PendingMove.Of(state, health, rules) is { } pending && pending.Due <= now)
            (state, effects) = ApplyMove(pending.Move, state, rules, random, now);
        return (state, effects, NextCheck(state, health, rules));
    }

    /// <summary>The next deadline in this state; null if only new input can change the state.</summary>
    public static MonotonicTime? NextCheck(FallbackState state, FallbackHealth health, FallbackRules rules)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(rules);
        if (PendingMove.Of(state, health, rules) is not { } pending)
            return null;
        // A switch that already has its first link completes when the hub has moved the session, which arrives as new input.
        return pending.Due > state.At ? pending.Due : state.FlipBy ?? state.At + BetweenMoves;
    }

    private static FallbackState AdvanceClock(FallbackState state, FallbackHealth health, MonotonicTime now)
    {
        bool clockRan = state is { WasKnown: true, FlipBy: null };
        return state with
        {
            At = now,
            WasKnown = health.IsKnown,
            Waited = clockRan ? state.Waited + (now - state.At) : state.Waited,
        };
    }

    private static Step ApplyMove(FallbackMove move, FallbackState state, FallbackRules rules, Random random, MonotonicTime now) => move switch
    {
        FallbackMove.BecomeThin => (BecomeThin(state, rules, random, now), []),
        FallbackMove.Recover => (Become(state, FallbackPhase.Home, now), []),
        FallbackMove.EnterGlobal => (Depart(state, rules, now), [new FallbackEffect.EnterGlobal()]),
        FallbackMove.ActivateGlobal => (state with { IsInGlobal = true, FlipBy = null }, [new FallbackEffect.ActivateGlobal()]),
        FallbackMove.CancelFallback => (Become(state, FallbackPhase.Home, now), [new FallbackEffect.EnterHome(), new FallbackEffect.ActivateHome()]),
        FallbackMove.BeginReturn => (Become(state, FallbackPhase.Returning, now), []),
        FallbackMove.EndReturn => (Become(state, FallbackPhase.Fallback, now), []),
        FallbackMove.EnterHome => (state with { FlipBy = now + rules.Drain }, [new FallbackEffect.EnterHome()]),
        FallbackMove.ActivateHome => (Become(state, FallbackPhase.Home, now) with { IsInGlobal = false }, [new FallbackEffect.ActivateHome()]),
        FallbackMove.TurnBack => (Become(state, FallbackPhase.Fallback, now), [new FallbackEffect.EnterGlobal()]),
        FallbackMove.EndGlobal => (BecomeThin(state, rules, random, now) with { IsInGlobal = false }, [new FallbackEffect.EndGlobal()]),
        _ => throw new ArgumentOutOfRangeException(nameof(move), move, null),
    };

    // A phase change cancels any pending switch.
    private static FallbackState Become(FallbackState state, FallbackPhase phase, MonotonicTime now) =>
        state with { Phase = phase, Since = now, Waited = TimeSpan.Zero, FlipBy = null };

    private static FallbackState Depart(FallbackState state, FallbackRules rules, MonotonicTime now) =>
        Become(state, FallbackPhase.Fallback, now) with
        {
            FlipBy = now + rules.Drain,
            Departures = DecayDepartures(state, rules, now).Departures + 1,
            DeparturesAt = now,
        };

    // Flap damping lengthens only this delay. Jitter keeps peers that lost each other from moving in lockstep.
    private static FallbackState BecomeThin(FallbackState state, FallbackRules rules, Random random, MonotonicTime now)
    {
        FallbackState thin = DecayDepartures(Become(state, FallbackPhase.Thin, now), rules, now);
        double grown = Math.Min(rules.Delay.Ticks * Math.Pow(2, Math.Min(thin.Departures, 60)), rules.MaxDelay.Ticks);
        double factor = 1 - FallbackRules.Jitter + (2 * FallbackRules.Jitter * random.NextDouble());
        return thin with { Delay = TimeSpan.FromTicks((long)(grown * factor)) };
    }

    private static FallbackState DecayDepartures(FallbackState state, FallbackRules rules, MonotonicTime now)
    {
        if (rules.FlapWindow <= TimeSpan.Zero)
            return state with { Departures = 0 };
        var windows = (int)Math.Min((now - state.DeparturesAt) / rules.FlapWindow, state.Departures);
        return windows <= 0
            ? state
            : state with { Departures = state.Departures - windows, DeparturesAt = state.DeparturesAt + (rules.FlapWindow * windows) };
    }
}
