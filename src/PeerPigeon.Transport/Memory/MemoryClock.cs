namespace PeerPigeon.Transport;

/// <summary>
/// The in-memory network's clock, in whole milliseconds. Rounding lets simultaneous deliveries share a timer, and keeps a real timer, which has
/// millisecond resolution, from firing repeatedly for the last fraction.
/// </summary>
internal sealed class MemoryClock(TimeProvider time)
{
    private readonly long _origin = time.GetTimestamp();

    private long Ticks => time.GetElapsedTime(_origin).Ticks;

    /// <summary>The current time, rounded up to a whole millisecond.</summary>
    public long Now => Ceiling(Ticks);

    public bool IsDue(long due) => Ticks >= due * TimeSpan.TicksPerMillisecond;

    public TimeSpan Until(long due) => TimeSpan.FromMilliseconds(Math.Max(0, Ceiling((due * TimeSpan.TicksPerMillisecond) - Ticks)));

    public ITimer CreateTimer(TimerCallback callback, object state) =>
        time.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public static long Milliseconds(TimeSpan span) => Ceiling(span.Ticks);

    private static long Ceiling(long ticks) => (ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond;
}
