namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Notices a database that does not answer. With timeouts and retries, its first error can take minutes. Any thread may read it.</summary>
internal sealed class StallWatch(TimeProvider time)
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private long _startedAt;
    private volatile bool _isRunning;

    public bool IsStalled => _isRunning && time.GetElapsedTime(Volatile.Read(ref _startedAt)) >= Limit;

    /// <summary>Watches one operation, until the result is disposed.</summary>
    public IDisposable Start()
    {
        Volatile.Write(ref _startedAt, time.GetTimestamp());
        _isRunning = true;
        return new Operation(this);
    }

    private sealed class Operation(StallWatch watch) : IDisposable
    {
        public void Dispose() => watch._isRunning = false;
    }
}
