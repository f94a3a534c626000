using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>Counters for the documents of one mesh.</summary>
internal sealed class DocumentCounters
{
    private readonly long[] _refused = new long[Enum.GetValues<RecordVerdict>().Length];
    private long _held;
    private long _pending;
    private long _bytes;

    /// <summary>Entries currently stored: documents, their parts, entries of maps, sets and counters, and tombstones.</summary>
    public long Held => Interlocked.Read(ref _held);

    /// <summary>Their size, as counted against <c>storage.bytes</c>.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Changes made here that no other member is known to have.</summary>
    public long Pending => Interlocked.Read(ref _pending);

    /// <summary>Entries from other members that were rejected for this reason.</summary>
    public long Refused(RecordVerdict verdict) => Interlocked.Read(ref _refused[(int)verdict]);

    internal void Update(int held, int pending, long bytes)
    {
        Interlocked.Exchange(ref _bytes, bytes);
        Interlocked.Exchange(ref _held, held);
        Interlocked.Exchange(ref _pending, pending);
    }

    internal void Refuse(RecordVerdict verdict) => Interlocked.Increment(ref _refused[(int)verdict]);
}
