namespace PeerPigeon.Core;

/// <summary>The backoff for reconnecting to a hub: exponential, with full jitter.</summary>
/// <param name="Base">The upper bound of the first delay. Default 1 s.</param>
/// <param name="Cap">The upper bound of any delay. Default 15 s, so that a restarted hub is found soon.</param>
public sealed record ReconnectPolicy(TimeSpan Base, TimeSpan Cap)
{
    // How much longer a pause may get where two processes share an id: a minute by default.
    private const int IdConflictFactor = 4;

    /// <summary>The delay before the next attempt, uniformly distributed between zero and the bound.</summary>
    /// <param name="failures">Attempts that failed since the last success, at least 1.</param>
    /// <param name="random">The source of the jitter.</param>
    public TimeSpan Pause(int failures, Random random)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(failures, 1);
        return Bound(failures, Cap) * random.NextDouble();
    }

    /// <summary>
    /// The delay after the hub gave this peer's id to another process. The two would evict each other forever, so the delay has a higher cap and is
    /// at least half of the bound.
    /// </summary>
    /// <param name="times">How often that happened in a row, at least 1.</param>
    /// <param name="random">The source of the jitter.</param>
    public TimeSpan PauseForRival(int times, Random random)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(times, 1);
        return Bound(times + 2, Cap * IdConflictFactor) * (1 + random.NextDouble()) / 2;
    }

    /// <summary>How long a connection must stay up before the backoff is reset.</summary>
    /// <param name="rivals">Whether the id was in use elsewhere.</param>
    public TimeSpan Steady(bool rivals) => rivals ? Cap * IdConflictFactor * 2 : Cap;

    private TimeSpan Bound(int failures, TimeSpan cap) =>
        TimeSpan.FromTicks((long)Math.Min(Base.Ticks * Math.Pow(2, Math.Min(failures - 1, 30)), cap.Ticks));
}
