using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A transition of the fallback state machine; see the diagram in <see cref="FallbackPolicy"/>.</summary>
internal enum FallbackMove
{
    /// <summary>Home has too few peers.</summary>
    BecomeThin,

    /// <summary>Home has enough peers again, before this peer left.</summary>
    Recover,

    /// <summary>Leave for the global network.</summary>
    EnterGlobal,

    /// <summary>The global network is the active one from now on.</summary>
    ActivateGlobal,

    /// <summary>Home has enough peers again, before the switch took place.</summary>
    CancelFallback,

    /// <summary>Home has peers again: the return begins.</summary>
    BeginReturn,

    /// <summary>Home has too few peers again: the return is cancelled.</summary>
    EndReturn,

    /// <summary>Look for links at home.</summary>
    EnterHome,

    /// <summary>Home is the active network from now on.</summary>
    ActivateHome,

    /// <summary>Home has too few peers again, after this peer began to look for links there.</summary>
    TurnBack,

    /// <summary>Fallback is forbidden.</summary>
    EndGlobal,
}

/// <summary>The next fallback transition for a given state and home health, and its due time.</summary>
/// <remarks>Both the transition and the timer deadline are derived from this value, so they cannot disagree.</remarks>
internal readonly record struct PendingMove(FallbackMove Move, MonotonicTime Due)
{
    /// <summary>Returns the next transition; null if only new input can change the state.</summary>
    /// <param name="state">The state at <see cref="FallbackState.At"/>.</param>
    /// <param name="health">The health of home at that time.</param>
    public static PendingMove? Of(FallbackState state, FallbackHealth health, FallbackRules rules)
    {
        if (!health.MayFallBack && state.Phase is FallbackPhase.Fallback or FallbackPhase.Returning)
            return new(FallbackMove.EndGlobal, state.At);
        if (state.FlipBy is { } flipBy)
            return state.Phase == FallbackPhase.Fallback
                ? WhileSwitchingToGlobal(state.At, health, rules, flipBy)
                : WhileSwitchingToHome(state.At, health, rules, flipBy);

        MonotonicTime soonest = state.Since + FallbackRules.ShortestStay;
        bool isThin = health.HomePeers < rules.Threshold, mayReturn = health.ReturnPeers >= rules.ReturnThreshold;
        return state.Phase switch
        {
            FallbackPhase.Thin when !isThin => new(FallbackMove.Recover, soonest),
            FallbackPhase.Thin when health is { IsKnown: true, MayFallBack: true } => new(
                FallbackMove.EnterGlobal, MonotonicTime.Later(soonest, EndOf(state.Delay, state))),
            _ when !health.IsKnown => null,
            FallbackPhase.Home when isThin => new(FallbackMove.BecomeThin, soonest),
            FallbackPhase.Fallback when mayReturn => new(FallbackMove.BeginReturn, soonest),
            FallbackPhase.Returning when mayReturn => new(FallbackMove.EnterHome, MonotonicTime.Later(soonest, EndOf(rules.ReturnDwell, state))),
            FallbackPhase.Returning => new(FallbackMove.EndReturn, soonest),
            _ => null,
        };
    }

    private static PendingMove? WhileSwitchingToGlobal(MonotonicTime now, FallbackHealth health, FallbackRules rules, MonotonicTime flipBy)
    {
        if (health.HomePeers >= rules.Threshold)
            return new(FallbackMove.CancelFallback, now);
        if (health.HasGlobalLink)
            return new(FallbackMove.ActivateGlobal, now);
        return health.IsKnown ? new(FallbackMove.ActivateGlobal, flipBy) : null;
    }

    private static PendingMove? WhileSwitchingToHome(MonotonicTime now, FallbackHealth health, FallbackRules rules, MonotonicTime flipBy)
    {
        if (health.HasHomeLink)
            return new(FallbackMove.ActivateHome, now);
        if (!health.IsKnown)
            return null;
        return now < flipBy && health.ReturnPeers < rules.ReturnThreshold ? new(FallbackMove.TurnBack, now) : new(FallbackMove.ActivateHome, flipBy);
    }

    // The remaining wait is counted from the time of the state.
    private static MonotonicTime EndOf(TimeSpan wait, FallbackState state) => state.Waited < wait ? state.At + (wait - state.Waited) : state.At;
}
