namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// Forces a compacting garbage collection when the process becomes idle after a burst, to return memory to the system. The .NET collector otherwise
/// runs only on allocation.
/// </summary>
internal sealed class IdleMemoryTrimmer : IDisposable
{
    private const long IdleBytes = 1_000_000;       // bytes allocated in an interval
    private const long MinBytesToCollect = 16_000_000; // bytes allocated since the last collection
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ITimer _timer;
    private long _allocated;
    private long _collectedAt;

    /// <param name="time">Provides the timer.</param>
    public IdleMemoryTrimmer(TimeProvider time) => _timer = time.CreateTimer(_ => Check(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        long before = _allocated;
        _allocated = GC.GetTotalAllocatedBytes();
        if (_allocated - before > IdleBytes || _allocated - _collectedAt < MinBytesToCollect)
            return;
        _collectedAt = _allocated;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
