using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Common;

/// <summary>What one room draws from the <see cref="ProcessMemory"/>. Thread-safe.</summary>
/// <remarks>Counting never fails, so stored state always loads. A feature asks <see cref="Admits"/> before it accepts something new.</remarks>
internal sealed class RoomMemory(ProcessMemory process, string name)
{
    public const string Remedy = "delete data or close rooms, keep fewer buckets, set StatePath, or give the process more memory";

    // Longer than the interval at which a room that lacks documents asks again.
    private static readonly TimeSpan ReportLifetime = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly long[] _uses = new long[Enum.GetValues<MemoryUse>().Length];
    private long _bytes;
    private long? _refusedAt;
    private bool _isClosed;

    public string Name => name;

    public ProcessMemory Process => process;

    /// <summary>The estimated memory of its data. Its cache does not count, because that has its own bound.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The memory of its files, which does not change with its data.</summary>
    public long NativeBytes { get; init; }

    /// <summary>Called when <see cref="IsRefused"/> becomes true.</summary>
    public Action? ShortageBegan { get; set; }

    /// <summary>Whether it was lately refused memory.</summary>
    public bool IsRefused
    {
        get
        {
            lock (_gate)
                return _refusedAt is { } at && process.Time.GetElapsedTime(at) < ReportLifetime;
        }
    }

    /// <summary>Explains a refusal, without the <see cref="Remedy"/>.</summary>
    public string Shortage => $"the room '{name}' holds {Bytes >> 10} KiB and may not grow, because {process.Describe()}";

    public void Set(MemoryUse use, long bytes)
    {
        lock (_gate)
            Add(use, bytes - _uses[(int)use]);
    }

    public void Add(MemoryUse use, long change)
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            _uses[(int)use] += change;
            _bytes += use == MemoryUse.Cache ? 0 : change;
            process.Count(use, change);
        }
    }

    /// <summary>Whether the room may grow by so many bytes. A refusal is reported as a problem.</summary>
    public bool Admits(long growth)
    {
        if (growth <= 0 || process.Allows(Bytes + growth, growth))
            return true;

        bool isNew = !IsRefused;
        lock (_gate)
            _refusedAt = process.Time.GetTimestamp();
        if (isNew)
            ShortageBegan?.Invoke();
        return false;
    }

    /// <summary>Whether a buffer of this size is too large, because buffers get their smallest limit while the heap is exhausted.</summary>
    public bool MustShrink(long bufferBytes) => bufferBytes > MessagingSettings.MinBytes && process.IsExhausted;

    /// <summary>The error for a local write that was not admitted.</summary>
    public MeshException NoRoomFor(string what) => new(MeshErrors.StoreFull, $"there is no room for {what}: {Shortage}; {Remedy}");

    /// <summary>Returns everything to the process.</summary>
    public void Close()
    {
        lock (_gate)
        {
            foreach (MemoryUse use in Enum.GetValues<MemoryUse>())
                Set(use, 0);
            _isClosed = true;
        }

        process.Remove(this);
    }
}

/// <summary>The parts of a room that count their memory.</summary>
internal enum MemoryUse
{
    Documents,
    Cache,
    Records,
    Outbox,
    Inbox,
    Custody,
}
