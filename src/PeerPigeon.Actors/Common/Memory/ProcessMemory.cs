namespace PeerPigeon.Actors.Common;

/// <summary>The one memory budget from which all rooms of a process draw, in addition to their own limits. Thread-safe.</summary>
/// <remarks>
/// <code>
/// live heap:  0 ──── every room may grow ──── short ──── the allowance falls ──── ceiling ──── headroom ──── limit
/// </code>
/// The allowance is the size up to which a room may grow. It starts at the size of the largest room, which is therefore refused first, and falls
/// to a small guaranteed share at the ceiling. The headroom is for the collector, for messages on their way, and for opening further rooms.
/// The native memory of the rooms' files counts as if it were in the heap, because a container's limit applies to both.
/// </remarks>
internal sealed class ProcessMemory(LiveHeap heap, TimeProvider time)
{
    /// <summary>What SQLite allocates for the files of one room: their connections, statements and page caches.</summary>
    public const int FileBytesPerRoom = 640 << 10;

    // A sixteenth of the heap each: the range in which the allowance falls, the guaranteed shares of all rooms, and their caches.
    private const int SliceDivisor = 16;

    // The heap is looked at again when this part of it has changed, or after the interval.
    private const int ReviewDivisor = 1024;

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly List<RoomMemory> _rooms = [];
    private readonly long _slice = heap.Limit / SliceDivisor;
    private long _stored, _cached, _native;
    private Review? _review;

    /// <summary>The budget of this process.</summary>
    public static ProcessMemory Current { get; } =
        new(new LiveHeap(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, TimeProvider.System), TimeProvider.System);

    public TimeProvider Time => time;

    /// <summary>The memory that the rooms hold outside the heap.</summary>
    public long NativeBytes => Volatile.Read(ref _native);

    /// <summary>Whether the heap has passed the ceiling, although the rooms' stores have stopped growing before that.</summary>
    public bool IsExhausted => CurrentReview().Used >= Ceiling;

    /// <summary>The size up to which a room's cache may grow: what all caches have left, but at least half of an equal share.</summary>
    public long CacheAllowance => Math.Max(_slice - Volatile.Read(ref _cached), GuaranteedShare / 2);

    // It is below the usage at which the HeapGuard refuses large messages and new rooms. A large heap needs more headroom than that leaves.
    private long Ceiling => Math.Min(HeapGuard.UsableOf(heap.Limit), heap.Limit - (2 * _slice)) - _slice;

    private long GuaranteedShare => _slice / Math.Max(_rooms.Count, 1);

    public RoomMemory Open(string name, bool hasFiles)
    {
        RoomMemory room = new(this, name) { NativeBytes = hasFiles ? FileBytesPerRoom : 0 };
        lock (_gate)
        {
            _rooms.Add(room);
            _native += room.NativeBytes;
        }

        return room;
    }

    public void Remove(RoomMemory room)
    {
        lock (_gate)
        {
            bool wasOpen = _rooms.Remove(room);
            _native -= wasOpen ? room.NativeBytes : 0;
            _review = null;
        }
    }

    public void Count(MemoryUse use, long change)
    {
        Interlocked.Add(ref _stored, change);
        if (use == MemoryUse.Cache)
            Interlocked.Add(ref _cached, change);
    }

    /// <summary>Whether a room may grow to a size.</summary>
    public bool Allows(long roomBytes, long growth)
    {
        Review review = CurrentReview();
        long free = Ceiling - review.Used - growth;
        if (free >= _slice || roomBytes <= GuaranteedShare)
            return true;
        return roomBytes <= review.LargestBytes * ((double)free / _slice);
    }

    /// <summary>Describes the usage of the heap, and names the largest room.</summary>
    public string Describe()
    {
        Review review = CurrentReview();
        return $"the process is using {review.Used >> 20} of its {heap.Limit >> 20} MiB of memory, and its largest room is '{review.Largest}' "
            + $"with {review.LargestBytes >> 10} KiB";
    }

    private Review CurrentReview()
    {
        lock (_gate)
        {
            long stored = Volatile.Read(ref _stored);
            if (_review is { } last && Math.Abs(stored - last.Stored) < heap.Limit / ReviewDivisor && time.GetElapsedTime(last.At) < ReviewInterval)
                return last;

            long used = heap.Estimate(stored, harmless: Ceiling - _slice - _native) + _native;
            RoomMemory? largest = _rooms.MaxBy(room => room.Bytes);
            _review = new(time.GetTimestamp(), stored, used, largest?.Name, largest?.Bytes ?? 0);
            return _review;
        }
    }

    private sealed record Review(long At, long Stored, long Used, string? Largest, long LargestBytes);
}
