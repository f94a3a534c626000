using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>A store whose file has more records than its bounds allow in memory. The surplus stays on disk, where it is read and replaced.</summary>
/// <remarks>Reads of the surplus run on the writer's thread while the caller waits, so no change is ever between the queue and the file.</remarks>
internal sealed class PartlyLoadedRecordStore : IRecordStore
{
    private readonly RecordWriter _writer;
    private readonly RecordRules _rules;
    private readonly StoreBounds _bounds;
    private readonly SqliteRecordStore _loaded;
    private readonly (int Index, int Count) _slice;
    private DhtKey? _scanned;
    private int _surplus;
    private long _surplusBytes;

    public PartlyLoadedRecordStore(
        RecordWriter writer, RecordRules rules, StoreBounds bounds, int maxPending, (int Index, int Count) slice, IEnumerable<ProvenRecord> records)
    {
        _writer = writer;
        _rules = rules;
        _bounds = bounds;
        _slice = slice;
        _loaded = new(writer, rules, bounds, maxPending, []);
        foreach (ProvenRecord record in records)
        {
            if (!TryLoad(record))
                CountSurplus(record, 1);
        }
    }

    /// <inheritdoc />
    public int Count => _loaded.Count + _surplus;

    /// <inheritdoc />
    public long Bytes => _loaded.Bytes + _surplusBytes;

    public bool IsLoaded(DhtKey key) => _loaded.Get(key, DateTimeOffset.MinValue) is not null;

    /// <inheritdoc />
    public RecordVerdict Put(ProvenRecord incoming, DateTimeOffset now)
    {
        if (_loaded.IsBehind || !TryFindSurplus(incoming.Record.Key, out ProvenRecord? held))
            return RecordVerdict.Full;
        if (held is null)
            return _loaded.Put(incoming, now);
        RecordVerdict verdict = _rules.Judge(incoming, held, now);
        if (verdict == RecordVerdict.Accept)
            Replace(held, incoming);
        return verdict;
    }

    /// <inheritdoc />
    public ProvenRecord? Get(DhtKey key, DateTimeOffset now) =>
        TryFindSurplus(key, out ProvenRecord? held) && held?.Record.Expires > now.ToUnixTimeMilliseconds() ? held : _loaded.Get(key, now);

    /// <inheritdoc />
    public bool Remove(DhtKey key)
    {
        if (!TryFindSurplus(key, out ProvenRecord? held) || held is null)
            return _loaded.Remove(key);
        Replace(held, null);
        return true;
    }

    /// <summary>The records in memory. <see cref="ScanNextPage"/> returns the others.</summary>
    public IReadOnlyList<ProvenRecord> Records() => _loaded.Records();

    /// <inheritdoc />
    public int Sweep(DateTimeOffset now) => _loaded.Sweep(now);

    /// <inheritdoc />
    public ValueTask<string?> CommitAsync() => _loaded.CommitAsync();

    /// <summary>Continues a round through the surplus: it removes expired records, and loads those for which there is room.</summary>
    /// <returns>The records of this page that stay on disk.</returns>
    public IReadOnlyList<ProvenRecord> ScanNextPage(DateTimeOffset now)
    {
        List<ProvenRecord> page = [];
        return _surplus > 0 && TryRead(Scan) ? page : [];

        void Scan(RecordFile file)
        {
            long bytes = 0;
            foreach (ProvenRecord record in file.Read(_rules.Network, _slice.Index, _slice.Count, after: _scanned).OfType<ProvenRecord>())
            {
                _scanned = record.Record.Key;
                if (IsLoaded(_scanned) || _loaded.Pending.TryGet(_scanned, out _))
                    continue;
                if (record.Record.Expires <= now.ToUnixTimeMilliseconds())
                    Replace(record, null);
                else if (TryLoad(record))
                    CountSurplus(record, -1);
                else
                    page.Add(record);
                if ((bytes += MemoryRecordStore.SizeOf(record)) >= _bounds.MaxBytes / 2)
                    return;
            }

            _scanned = null;
        }
    }

    private bool TryLoad(ProvenRecord record)
    {
        if (_loaded.Bytes + MemoryRecordStore.SizeOf(record) > _bounds.MaxBytes)
            return false;
        _loaded.Restore(record);
        return true;
    }

    private void Replace(ProvenRecord held, ProvenRecord? next)
    {
        _loaded.Pending.Add(held.Record.Key, next);
        CountSurplus(held, -1);
        if (next is not null)
            CountSurplus(next, 1);
    }

    private void CountSurplus(ProvenRecord record, int sign)
    {
        _surplus = _surplus + sign;
        _surplusBytes = _surplusBytes + (sign * MemoryRecordStore.SizeOf(record));
    }

    // False if the disk cannot tell.
    private bool TryFindSurplus(DhtKey key, out ProvenRecord? held)
    {
        ProvenRecord? found = null;
        bool isKnown = _surplus == 0 || IsLoaded(key)
            || TryRead(file => found = _loaded.Pending.TryGet(key, out ProvenRecord? changed) ? changed : file.Find(key));
        held = found;
        return isKnown;
    }

    private bool TryRead(Action<RecordFile> read)
    {
        try
        {
            return _writer.ReadAsync(file =>
            {
                read(file);
                return true;
            }).GetAwaiter().GetResult();
        }
        catch (RecordStorageException)
        {
            StorageMetrics.CountFailure();
            return false;      // other members still have the record, and a restart of the shard would read the whole file again
        }
    }
}
