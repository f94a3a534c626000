using System.Collections.Immutable;
using Decision = (PeerPigeon.Core.FallbackState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.FallbackEffect> Effects,
    System.DateTimeOffset? Deadline);
using Step = (PeerPigeon.Core.FallbackState Next, System.Collections.Immutable.ImmutableArray<PeerPigeon.Core.FallbackEffect> Effects);

namespace PeerPigeon.Core;

/// <summary>Decides between the home network and the global one.</summary>
/// <remarks>
/// <code>
/// Home      -- home peers below threshold ------------------------> Thin
/// Thin      -- enough again --------------------------------------> Home
///           -- delay has passed, fallback allowed ----------------> Fallback      enter global; active at its first link, or after drain
/// Fallback  -- enough in home before the switch took place -------> Home          the fall is called off
///           -- enough peers for the return -----------------------> Returning
/// Returning -- too few again -------------------------------------> Fallback
///           -- dwell has passed: enter home; at its first link, or after drain --> Home
/// Fallback, Returning -- no longer allowed -----------------------> Thin          every global link closed now
/// </code>
/// While home is unknown its clocks stand still and nobody leaves; a switch that was decided before still takes place at its
/// first link. Call it whenever something changed, and at the deadline that <see cref="Evaluate"/> gives. <see cref="PendingMove"/>
/// says which arrow is taken, and when.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FallbackPolicy
{
    // One move can make the next one due. It is a decision of its own, so much later.
    private static readonly TimeSpan BetweenMoves = TimeSpan.FromMilliseconds(1);

    /// <summary>The state at <paramref name="now"/>, what is to be done for it, and when to ask again.</summary>
    /// <param name="state">The state when last looked at.</param>
    /// <param name="health">What is known now.</param>
    /// <param name="rules">The settings.</param>
    /// <param name="random">Draws the jitter of the delay.</param>
    /// <param name="now">The time, not before <see cref="FallbackState.At"/>.</param>
    /// <returns>Until <c>Deadline</c> only news changes anything; it lies after <paramref name="now"/>. Null: only news ever does.</returns>
    public static Decision Evaluate(FallbackState state, FallbackHealth health, FallbackRules rules, Random random, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentNullException.ThrowIfNull(random);
        state = LookedAt(state, health, now);
        ImmutableArray<FallbackEffect> effects = [];
        if (PendingMove.Of(state, health, rules) is { } pending && pending.Due <= now)
            (state, effects) = Make(pending.Move, state, rules, random, now);
        return (state, effects, NextCheck(state, health, rules));
    }

    /// <summary>As <see cref="Evaluate"/>, without its deadline.</summary>
    /// <inheritdoc cref="Evaluate" path="/param" />
    public static Step Decide(FallbackState state, FallbackHealth health, FallbackRules rules, Random random, DateTimeOffset now)
    {
        (FallbackState next, ImmutableArray<FallbackEffect> effects, _) = Evaluate(state, health, rules, random, now);
        return (next, effects);
    }

    /// <summary>The deadline of a decision that led to this state; null: only news changes it.</summary>
    public static DateTimeOffset? NextCheck(FallbackState state, FallbackHealth health, FallbackRules rules)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(rules);
        if (PendingMove.Of(state, health, rules) is not { } pending)
            return null;
        // A switch that has its first link already takes place once the hub has moved us, which is news.
        return pending.Due > state.At ? pending.Due : state.FlipBy ?? state.At + BetweenMoves;
    }

    private static FallbackState LookedAt(FallbackState state, FallbackHealth health, DateTimeOffset now)
    {
        bool clockRan = state is { WasKnown: true, FlipBy: null };
        return state with
        {
            At = now,
            WasKnown = health.IsKnown,
            Waited = clockRan ? state.Waited + (now - state.At) : state.Waited,
        };
    }

    private static Step Make(FallbackMove move, FallbackState state, FallbackRules rules, Random random, DateTimeOffset now) => move switch
    {
        FallbackMove.BecomeThin => (BecomeThin(state, rules, random, now), []),
        FallbackMove.Recover => (Become(state, FallbackPhase.Home, now), []),
        FallbackMove.EnterGlobal => (Depart(state, rules, now), [new FallbackEffect.EnterGlobal()]),
        FallbackMove.ActivateGlobal => (state with { IsInGlobal = true, FlipBy = null }, [new FallbackEffect.ActivateGlobal()]),
        FallbackMove.CallOff => (Become(state, FallbackPhase.Home, now), [new FallbackEffect.EnterHome(), new FallbackEffect.ActivateHome()]),
        FallbackMove.BeginReturn => (Become(state, FallbackPhase.Returning, now), []),
        FallbackMove.EndReturn => (Become(state, FallbackPhase.Fallback, now), []),
        FallbackMove.EnterHome => (state with { FlipBy = now + rules.Drain }, [new FallbackEffect.EnterHome()]),
        FallbackMove.ActivateHome => (Become(state, FallbackPhase.Home, now) with { IsInGlobal = false }, [new FallbackEffect.ActivateHome()]),
        FallbackMove.TurnBack => (Become(state, FallbackPhase.Fallback, now), [new FallbackEffect.EnterGlobal()]),
        FallbackMove.EndGlobal => (BecomeThin(state, rules, random, now) with { IsInGlobal = false }, [new FallbackEffect.EndGlobal()]),
        _ => throw new ArgumentOutOfRangeException(nameof(move), move, null),
    };

    // A switch that was under way is over with the phase that wanted it.
    private static FallbackState Become(FallbackState state, FallbackPhase phase, DateTimeOffset now) =>
        state with { Phase = phase, Since = now, Waited = TimeSpan.Zero, FlipBy = null };

    private static FallbackState Depart(FallbackState state, FallbackRules rules, DateTimeOffset now) =>
        Become(state, FallbackPhase.Fallback, now) with
        {
            FlipBy = now + rules.Drain,
            Departures = Remembered(state, rules, now).Departures + 1,
            DeparturesAt = now,
        };

    // Damping lengthens this delay and nothing else; chance keeps peers that lost each other from moving in step.
    private static FallbackState BecomeThin(FallbackState state, FallbackRules rules, Random random, DateTimeOffset now)
    {
        FallbackState thin = Remembered(Become(state, FallbackPhase.Thin, now), rules, now);
        double grown = Math.Min(rules.Delay.Ticks * Math.Pow(2, Math.Min(thin.Departures, 60)), rules.MaxDelay.Ticks);
        double factor = 1 - FallbackRules.Jitter + (2 * FallbackRules.Jitter * random.NextDouble());
        return thin with { Delay = TimeSpan.FromTicks((long)(grown * factor)) };
    }

    private static FallbackState Remembered(FallbackState state, FallbackRules rules, DateTimeOffset now)
    {
        if (rules.FlapWindow <= TimeSpan.Zero)
            return state with { Departures = 0 };
        var windows = (int)Math.Min((now - state.DeparturesAt) / rules.FlapWindow, state.Departures);
        return windows <= 0
            ? state
            : state with { Departures = state.Departures - windows, DeparturesAt = state.DeparturesAt + (rules.FlapWindow * windows) };
    }
}
