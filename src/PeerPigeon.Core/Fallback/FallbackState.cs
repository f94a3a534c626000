using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A peer's facts about its home network at one moment.</summary>
/// <param name="IsKnown">Whether the counts are reliable. An unknown home is not treated as empty.</param>
/// <param name="HomePeers">Other reachable peers in home; while unknown, only those with an open link.</param>
/// <param name="ReturnPeers"><paramref name="HomePeers"/> plus peers with the same home that have also fallen back.</param>
/// <param name="MayFallBack">Whether fallback is allowed and there is another network to fall back to.</param>
/// <param name="HasHomeLink">Whether a link is open in the home network.</param>
/// <param name="HasGlobalLink">Whether a link is open in the global network.</param>
internal readonly record struct FallbackHealth(
    bool IsKnown, int HomePeers, int ReturnPeers, bool MayFallBack, bool HasHomeLink, bool HasGlobalLink);

/// <summary>The immutable state of the <see cref="FallbackPolicy"/> state machine.</summary>
internal sealed record FallbackState
{
    /// <summary>The phase reported to the application.</summary>
    public FallbackPhase Phase { get; init; }

    /// <summary>When the phase began.</summary>
    public required MonotonicTime Since { get; init; }

    /// <summary>Whether the active network is the global one. Between two flips there is exactly one active network.</summary>
    public bool IsInGlobal { get; init; }

    /// <summary>The deadline at which a pending switch completes even without a first link; null if no switch is pending.</summary>
    public MonotonicTime? FlipBy { get; init; }

    /// <summary>How long home has been thin, or viable again. Paused while home is unknown.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>The delay before leaving home, chosen at random when home fell below the threshold.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The number of recent departures, used for flap damping.</summary>
    public int Departures { get; init; }

    /// <summary>The time of the last departure, or of the last decay of the count.</summary>
    public MonotonicTime DeparturesAt { get; init; }

    /// <summary>The time of the last evaluation.</summary>
    public required MonotonicTime At { get; init; }

    /// <summary>Whether home was known then.</summary>
    public bool WasKnown { get; init; }

    /// <summary>Where the hub session belongs: the network that was entered last.</summary>
    public bool IsSessionInGlobal => Phase == FallbackPhase.Fallback || (Phase == FallbackPhase.Returning && FlipBy is null);

    /// <summary>The initial state, in the home network.</summary>
    public static FallbackState Start(MonotonicTime now) => new() { Since = now, At = now, DeparturesAt = now };
}

/// <summary>An action that the fallback policy asks the actors to carry out. The set of subtypes is closed.</summary>
internal abstract record FallbackEffect
{
    private FallbackEffect()
    {
    }

    /// <summary>Join the global network, and move the hub session there.</summary>
    public sealed record EnterGlobal : FallbackEffect;

    /// <summary>Let the hub session move to the home network, and look for links there.</summary>
    public sealed record EnterHome : FallbackEffect;

    /// <summary>From now on the global network is the active one; the links of home are no longer needed.</summary>
    public sealed record ActivateGlobal : FallbackEffect;

    /// <summary>Make home the active network, and leave the global one once its links have sent their queued frames.</summary>
    public sealed record ActivateHome : FallbackEffect;

    /// <summary>Send a goodbye in the global network and close all its links immediately, discarding queued frames.</summary>
    public sealed record EndGlobal : FallbackEffect;
}
