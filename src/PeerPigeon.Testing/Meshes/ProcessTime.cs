namespace PeerPigeon.TestKit;

/// <summary>The virtual clock as one simulated process sees it: with its machine's offset, and with timers that end with the process.</summary>
internal sealed class ProcessTime(TimeProvider time, RuntimeTaskScheduler process, Func<TimeSpan> offset) : TimeProvider
{
    public override long TimestampFrequency => time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => time.LocalTimeZone;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + offset();

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        ITimer timer = null!;
        timer = time.CreateTimer(_ => Fire(), state: null, dueTime, period);
        return timer;

        void Fire()
        {
            if (process.HasEnded)
                timer.Dispose();
            else
                process.Fire(() => callback(state));
        }
    }
}
