using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Loads the full entry of a head from disk, and keeps recently loaded or written entries in memory up to a size limit.</summary>
/// <param name="storage">The disk storage; null if it cannot read single entries, so all stay in memory.</param>
/// <param name="budget">The size limit, which all buckets share.</param>
/// <param name="onLost">Called for an entry that is damaged or missing from the storage.</param>
internal sealed class EntryCache(IIndexedDocumentStorage? storage, NetworkName network, CacheBudget budget, Action<EntryHead> onLost)
{
    /// <summary>The entry of a head.</summary>
    /// <exception cref="MeshException">It cannot be read.</exception>
    public ProvenEntry Load(EntryHead head) => TryLoad(head, out string? error) ?? throw (error is null
        ? new MeshException(MeshErrors.Busy, "the document is damaged on this disk, and is being fetched from another member; read it again soon")
        : new MeshException(MeshErrors.StoreFull, $"the documents cannot be used: {error}"));

    /// <summary>The entry of a head; null if it cannot be read.</summary>
    public ProvenEntry? Find(EntryHead head) => TryLoad(head, out _);

    /// <summary>Runs a scan of some heads, whose entries are loaded with one query. An unreadable one is reported when the scan uses it.</summary>
    /// <remarks>These entries evict no others. A scan that is larger than the cache would otherwise leave nothing that is read again.</remarks>
    public T Scan<T>(IEnumerable<EntryHead> heads, Func<T> scan)
    {
        EntryHead[] loaded = TryLoadAll([.. heads.Where(head => head.Entry is null)]);
        try
        {
            return scan();
        }
        finally
        {
            foreach (EntryHead head in loaded)
            {
                if (budget.HasRoomFor(head))
                    OnDisk(head);
                else
                    head.Entry = null;
            }
        }
    }

    /// <summary>Marks an entry as persisted, so it may be evicted from memory.</summary>
    public void OnDisk(EntryHead head)
    {
        head.IsOnDisk = true;
        if (storage is not null && head.Entry is not null)
            budget.Add(head);
    }

    private ProvenEntry? TryLoad(EntryHead head, out string? error)
    {
        error = null;
        if (head.Entry is { } cached)
            return cached;
        try
        {
            ulong number = NumberOf(head);
            if (TryAttach(head, storage!.ReadEntries(network, [number]).GetValueOrDefault(number)))
            {
                ProvenEntry found = head.Entry!;
                OnDisk(head);      // which may evict it at once
                return found;
            }

            storage.Read(network, number);      // removes and reports a damaged row
            onLost(head);
        }
        catch (IOException fault)
        {
            error = fault.Message;
        }

        return null;
    }

    /// <returns>The heads that have got their entries.</returns>
    private EntryHead[] TryLoadAll(EntryHead[] heads)
    {
        if (heads.Length == 0)
            return [];
        try
        {
            ulong[] numbers = Array.ConvertAll(heads, NumberOf);
            IReadOnlyDictionary<ulong, ProvenEntry> found = storage!.ReadEntries(network, numbers);
            return [.. heads.Where((head, i) => TryAttach(head, found.GetValueOrDefault(numbers[i])))];
        }
        catch (IOException)
        {
            return [];      // each single read meets the fault again
        }
    }

    private static bool TryAttach(EntryHead head, ProvenEntry? read)
    {
        if (read?.Entry.Time != head.Time)
            return false;
        head.Entry = read;
        return true;
    }

    private ulong NumberOf(EntryHead head) => DocumentSlots.NumberOf(head.SlotIn(network));
}

/// <summary>Evicts the oldest cached entries beyond a size limit, and releases replaced ones.</summary>
/// <param name="room">Lowers the limit of a room while the caches of its process are full.</param>
internal sealed class CacheBudget(long maxBytes, RoomMemory? room = null)
{
    private const int MinSweepCount = 64;

    private Queue<EntryHead> _cached = new();
    private long _bytes;
    private int _sweepCount = MinSweepCount;

    private long Limit => Math.Min(maxBytes, room?.Process.CacheAllowance ?? long.MaxValue);

    public bool HasRoomFor(EntryHead head) => _bytes + head.Size <= Limit;

    public void Add(EntryHead head)
    {
        // Otherwise one document that is rewritten often would fill the cache with its former versions.
        if (_cached.Count >= _sweepCount)
        {
            _cached = new(_cached.Where(cached => !cached.IsRemoved));
            _bytes = _cached.Sum(cached => (long)cached.Size);
            _sweepCount = Math.Max(MinSweepCount, 2 * _cached.Count);
        }

        _cached.Enqueue(head);
        _bytes += head.Size;
        long limit = Limit;
        while (_bytes > limit && _cached.Count > 1)
        {
            EntryHead oldest = _cached.Dequeue();
            _bytes -= oldest.Size;
            if (oldest.IsOnDisk)
                oldest.Entry = null;
        }

        room?.Set(MemoryUse.Cache, _bytes);
    }
}
