namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// Forces a compacting garbage collection when the process becomes idle after a burst, to return memory to the system. The .NET collector otherwise
/// runs only on allocation.
/// </summary>
internal sealed class IdleMemory : IDisposable
{
    private const long Quiet = 1_000_000;       // bytes allocated in an interval
    private const long Worthwhile = 16_000_000; // bytes allocated since the last collection
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ITimer _timer;
    private long _allocated;
    private long _collectedAt;

    /// <param name="time">Provides the timer.</param>
    public IdleMemory(TimeProvider time) => _timer = time.CreateTimer(_ => Look(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        long before = _allocated;
        _allocated = GC.GetTotalAllocatedBytes();
        if (_allocated - before > Quiet || _allocated - _collectedAt < Worthwhile)
            return;
        _collectedAt = _allocated;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
