using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>What the documents of a mesh come to.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DocumentCounters
{
    private readonly long[] _refused = new long[Enum.GetValues<RecordVerdict>().Length];
    private long _held;
    private long _pending;
    private long _bytes;

    /// <summary>Entries held now: documents, their parts, items of what merges, and marks of deletions.</summary>
    public long Held => Interlocked.Read(ref _held);

    /// <summary>What they count for in <c>storage.bytes</c>.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Changes made here that no other member is known to have.</summary>
    public long Pending => Interlocked.Read(ref _pending);

    /// <summary>Entries of others that were not taken for this reason.</summary>
    public long Refused(RecordVerdict verdict) => Interlocked.Read(ref _refused[(int)verdict]);

    internal void Note(int held, int pending, long bytes)
    {
        Interlocked.Exchange(ref _bytes, bytes);
        Interlocked.Exchange(ref _held, held);
        Interlocked.Exchange(ref _pending, pending);
    }

    internal void Refuse(RecordVerdict verdict) => Interlocked.Increment(ref _refused[(int)verdict]);
}
