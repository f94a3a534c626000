using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Counts entries against limits: those of the whole store, or a bucket's quota within it. Durable messages have their own limit.</summary>
/// <remarks>
/// Other members' entries fill it up to the limits, so members with equal limits converge until the store is full. Local writes may then take
/// a quarter more, as far as other members' entries take the room.
/// </remarks>
/// <param name="store">For a bucket, the capacity of the whole store.</param>
internal sealed class Capacity(StoreBounds bounds, PeerId? self = null, Capacity? store = null)
{
    private const int ReserveDivisor = 4;

    private const double NearlyFull = 0.8;

    private long _othersBytes, _othersEntries;

    public StoreBounds Bounds => bounds;

    /// <summary>The entries of former networks that count against these limits. A bucket's quota has none.</summary>
    public FormerNetworks Former { get; init; } = FormerNetworks.None;

    /// <summary>Null unless the mesh is a room that draws from the budget of its process.</summary>
    public DocumentMemory? Memory
    {
        get => field ?? store?.Memory;
        init;
    }

    /// <summary>The capacity of the whole store.</summary>
    public Capacity Whole => store ?? this;

    /// <summary>The number of entries, without deletions.</summary>
    public int Entries { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The room for other members' entries; negative if local writes or deletions have exceeded the limit.</summary>
    public long FreeBytes => Math.Min(bounds.MaxBytes - UsedBytes, store?.FreeBytes ?? long.MaxValue);

    /// <inheritdoc cref="FreeBytes" />
    public int FreeEntries => Math.Min(bounds.MaxRecords - UsedEntries, store?.FreeEntries ?? int.MaxValue);

    public bool IsHalfFull => UsedBytes > bounds.MaxBytes / 2 || store?.IsHalfFull == true;

    /// <summary>Whether these limits are nearly reached, regardless of the whole store's.</summary>
    public bool IsNearlyFull => UsedBytes >= bounds.MaxBytes * NearlyFull || HasFewEntriesLeft;

    public bool HasFewEntriesLeft => UsedEntries >= bounds.MaxRecords * NearlyFull;

    /// <summary>Whether former networks use a part of the limit that has the least room.</summary>
    public bool IsSharedWithFormerNetworks => !IsQuotaTightest && Whole.Former.Bytes > 0;

    private bool IsQuotaTightest => store is not null && bounds.MaxBytes - Bytes < store.FreeBytes && store.FreeEntries > 0;

    private int UsedEntries => Entries + Former.Entries;

    private long UsedBytes => Bytes + Former.Bytes;

    /// <summary>Counts an entry that was added (1) or removed (-1).</summary>
    public void Count(EntryHead head, int sign)
    {
        Memory?.Count(head, sign);
        if (!head.IsQueued)
            CountAgainstLimits(head, sign);
    }

    /// <summary>Whether the usage may grow by these amounts.</summary>
    /// <param name="isDeletion">Deletions may exceed the limit, but only by a factor of two, because any peer can fabricate them.</param>
    /// <param name="isOwn">Whether it is a local write.</param>
    public bool Allows(int entries, long bytes, bool isDeletion, bool isOwn)
    {
        long maxEntries = bounds.MaxRecords + (isOwn ? Math.Min(bounds.MaxRecords / ReserveDivisor, _othersEntries) : 0);
        long ownReserve = isOwn ? Math.Min(bounds.MaxBytes / ReserveDivisor, _othersBytes) : 0;
        long maxBytes = bounds.MaxBytes + (isDeletion ? bounds.MaxBytes : ownReserve);
        bool entriesFit = entries <= 0 || UsedEntries + entries <= maxEntries;
        bool bytesFit = bytes <= 0 || UsedBytes + bytes <= maxBytes;
        return entriesFit && bytesFit && store?.Allows(entries, bytes, isDeletion, isOwn) != false;
    }

    /// <summary>Describes the usage of the limit that has the least room, for an error message.</summary>
    public string Describe()
    {
        if (IsQuotaTightest)
            return $"its bucket holds {Bytes} bytes, and has a quota of {bounds.MaxBytes} (storage.bucket-bytes)";
        if (store is not null)
            return store.Describe();
        if (Former.Bytes == 0)
            return $"the store holds {Entries} entries and {Bytes} bytes (storage.documents, storage.bytes)";
        return $"documents in memory use {UsedBytes} of {bounds.MaxBytes} bytes and {UsedEntries} of {bounds.MaxRecords} entries "
            + $"(storage.bytes, storage.documents), of which former networks keep {Former.Bytes} bytes and {Former.Entries} entries, "
            + $"the most in {Former.Largest}";
    }

    private void CountAgainstLimits(EntryHead head, int sign)
    {
        int entries = head.IsDeletion ? 0 : sign;
        long bytes = sign * head.Size;
        Entries += entries;
        Bytes += bytes;
        if (self?.SameBytes(head.Writer) != true)
        {
            _othersEntries += entries;
            _othersBytes += bytes;
        }

        store?.CountAgainstLimits(head, sign);
    }
}
