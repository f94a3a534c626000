namespace PeerPigeon.Core;

/// <summary>When to try a hub again: full jitter over an exponential bound.</summary>
/// <param name="Base">Bound of the first pause. Default 1 s.</param>
/// <param name="Cap">The largest bound. Default 15 s, so that a hub that is back is found soon.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReconnectPolicy(TimeSpan Base, TimeSpan Cap)
{
    // How much longer a pause may get where two processes share an id: a minute by default.
    private const int RivalFactor = 4;

    /// <summary>The pause before the next attempt, drawn evenly from zero to the bound.</summary>
    /// <param name="failures">Attempts that failed since the last success, at least 1.</param>
    /// <param name="random">Where the jitter comes from.</param>
    public TimeSpan Pause(int failures, Random random)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(failures, 1);
        return Bound(failures, Cap) * random.NextDouble();
    }

    /// <summary>
    /// The pause after the hub gave this peer's id to another process: both would throw each other out for ever, so it
    /// grows further, and half of the bound always passes.
    /// </summary>
    /// <param name="times">How often that happened in a row, at least 1.</param>
    /// <param name="random">Where the jitter comes from.</param>
    public TimeSpan PauseForRival(int times, Random random)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(times, 1);
        return Bound(times + 2, Cap * RivalFactor) * (1 + random.NextDouble()) / 2;
    }

    /// <summary>How long a connection must have stood for what went before to be forgotten.</summary>
    /// <param name="rivals">Whether the id was in use elsewhere.</param>
    public TimeSpan Steady(bool rivals) => rivals ? Cap * RivalFactor * 2 : Cap;

    private TimeSpan Bound(int failures, TimeSpan cap) =>
        TimeSpan.FromTicks((long)Math.Min(Base.Ticks * Math.Pow(2, Math.Min(failures - 1, 30)), cap.Ticks));
}
