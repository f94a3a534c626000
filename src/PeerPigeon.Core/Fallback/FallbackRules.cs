namespace PeerPigeon.Core;

/// <summary>The fallback settings, <c>peerpigeon.fallback.*</c>, as documented in <c>reference.conf</c>.</summary>
internal sealed record FallbackRules
{
    /// <summary>The minimum time in a phase, which prevents rapid oscillation for any input.</summary>
    public static readonly TimeSpan ShortestStay = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a sighting of a peer of our home in the global network counts for the return.</summary>
    public static readonly TimeSpan SightingAge = TimeSpan.FromSeconds(60);

    /// <summary>The fraction by which the delay is randomly lengthened or shortened.</summary>
    public const double Jitter = 0.2;

    /// <summary>Home is thin when it has fewer peers than this. Default 1.</summary>
    public int Threshold { get; init; } = 1;

    /// <summary>The number of home peers at which the return begins. Default 1, at least <see cref="Threshold"/>.</summary>
    public int ReturnThreshold { get; init; } = 1;

    /// <summary>How long home must have too few peers before the peer falls back. Default 10 s.</summary>
    public TimeSpan Delay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long home must have peers again before the peer goes back. Default 5 s.</summary>
    public TimeSpan ReturnDwell { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a peer that is present may stay unlinked before it counts as unreachable. Default 20 s.</summary>
    public TimeSpan ReachTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long after a hub reconnect an empty home counts as unknown, if it had peers before. Default 30 s.</summary>
    public TimeSpan HubWarmup { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a switch waits for the first link in the new network. Default 15 s.</summary>
    public TimeSpan Drain { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Each period of this length without a departure reduces the departure count by one; zero disables damping. Default 15 min.</summary>
    public TimeSpan FlapWindow { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>The maximum delay after flap damping, before jitter. Default 5 min.</summary>
    public TimeSpan MaxDelay { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>An error message if the settings conflict; otherwise null.</summary>
    public string? Contradiction =>
        ReturnThreshold < Threshold
            ? $"peerpigeon.fallback.return-threshold ({ReturnThreshold}) must be at least threshold ({Threshold})"
        : MaxDelay < Delay
            ? $"peerpigeon.fallback.max-delay ({MaxDelay}) must be at least delay ({Delay})"
        : FlapWindow > TimeSpan.Zero && FlapWindow <= MaxDelay + ReturnDwell
            ? $"peerpigeon.fallback.flap-window ({FlapWindow}) must be more than max-delay + return-dwell ({MaxDelay + ReturnDwell}), or 0 for no damping"
        : null;
}
