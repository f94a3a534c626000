namespace PeerPigeon.Actors.Common;

/// <summary>Measures the heap, for the <see cref="HeapGuard"/> and the <see cref="ProcessMemory"/>. Thread-safe.</summary>
/// <remarks>
/// Only a full collection shows how much of the heap is garbage. The estimate is what survived the last one, plus what the rooms have stored since.
/// </remarks>
/// <param name="limit">The bytes that the heap may have.</param>
internal class LiveHeap(long limit, TimeProvider time)
{
    // What the rooms count is approximate, so the heap is measured again after this part of it has changed.
    private const int DriftDivisor = 32;

    // The application may have released memory, and an idle process does not collect by itself.
    private static readonly TimeSpan MeasurementLifetime = TimeSpan.FromSeconds(30), RequestPause = TimeSpan.FromMilliseconds(100);

    // If the heap is still full after this time, the runtime has collected again.
    private static readonly TimeSpan SurvivorsLifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private long _collection, _survivors, _storedThen, _storedAtStart, _storedLast;
    private int _started;
    private long? _measuredAt, _requestedAt;

    public long Limit => limit;

    /// <summary>Estimates the live objects, without pausing the application.</summary>
    /// <param name="stored">The bytes that the rooms hold now.</param>
    /// <param name="harmless">The usage up to which an upper bound is good enough.</param>
    public virtual long Estimate(long stored, long harmless)
    {
        lock (_gate)
        {
            NoteCollection();
            _storedLast = stored;
            long occupied = ReadOccupied();
            if (occupied <= harmless)
                return occupied;

            long growth = stored - _storedThen;
            bool isStale = Math.Abs(growth) > limit / DriftDivisor || HasPassed(MeasurementLifetime, _measuredAt);
            if (isStale && HasPassed(RequestPause, _requestedAt))
            {
                _requestedAt = time.GetTimestamp();
                RequestCollection();
            }

            return Math.Clamp(_survivors + growth, 0, occupied);
        }
    }

    /// <summary>The bytes that survived the last full collection; 0 if that was long ago.</summary>
    public long FindRecentSurvivors()
    {
        lock (_gate)
        {
            NoteCollection();
            return HasPassed(SurvivorsLifetime, _measuredAt) ? 0 : _survivors;
        }
    }

    /// <summary>The bytes to which the heap's limit applies.</summary>
    public virtual long ReadCommitted() => Math.Max(ReadOccupied(), GC.GetGCMemoryInfo().TotalCommittedBytes);

    /// <summary>Pauses the application for a full collection, and returns the bytes that survive.</summary>
    /// <remarks>The runtime keeps empty regions committed, and can then fail to allocate a large object. Only this mode releases them.</remarks>
    public virtual long Collect()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return ReadOccupied();
    }

    /// <summary>The bytes of all objects, including garbage.</summary>
    protected virtual long ReadOccupied() => GC.GetTotalMemory(forceFullCollection: false);

    /// <summary>The number of the runtime's last full collection, and the bytes that survived it.</summary>
    protected virtual (long Index, long Survivors) FindLastCollection()
    {
        GCMemoryInfo blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        GCMemoryInfo background = GC.GetGCMemoryInfo(GCKind.Background);
        GCMemoryInfo last = blocking.Index > background.Index ? blocking : background;
        return (last.Index, Math.Min(last.PromotedBytes, ReadOccupied()));
    }

    /// <summary>The number of full collections, including a running one.</summary>
    protected virtual int CountStartedCollections() => GC.CollectionCount(GC.MaxGeneration);

    protected virtual void RequestCollection() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    private bool HasPassed(TimeSpan span, long? since) => since is null || time.GetElapsedTime(since.Value) >= span;

    // A background collection does not see what is stored while it runs, so growth counts from the last estimate before its start.
    private void NoteCollection()
    {
        int started = CountStartedCollections();
        if (started != _started)
            _storedAtStart = _storedLast;
        _started = started;

        (long index, long survivors) = FindLastCollection();
        if (index == _collection)
            return;
        _collection = index;
        _survivors = survivors;
        _storedThen = _storedAtStart;
        _measuredAt = time.GetTimestamp();
    }
}
