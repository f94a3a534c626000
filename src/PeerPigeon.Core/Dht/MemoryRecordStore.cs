using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>An in-memory record store. Its records are lost when the process exits.</summary>
/// <remarks>
/// A full store refuses new keys (<see cref="RecordVerdict.Full"/>) and drops none, since what it holds may have been acknowledged.
/// </remarks>
/// <param name="rules">The validation rules.</param>
/// <param name="bounds">The capacity limits.</param>
/// <param name="changed">Called for each changed key with its new record, or null if it was removed. Used for persistence.</param>
internal sealed class MemoryRecordStore(RecordRules rules, StoreBounds bounds, Action<DhtKey, ProvenRecord?>? changed = null) : IRecordStore
{
    private static readonly Comparer<ProvenRecord> ByExpiry = Comparer<ProvenRecord>.Create(static (left, right) =>
        left.Record.Expires != right.Record.Expires ? left.Record.Expires.CompareTo(right.Record.Expires) : InRingOrder(left, right));

    // Keyed by string, because .NET switches to randomized hashing when it detects many collisions.
    private readonly Dictionary<string, ProvenRecord> _records = new(StringComparer.Ordinal);
    private readonly SortedSet<ProvenRecord> _expiries = new(ByExpiry);

    /// <inheritdoc />
    public int Count => _records.Count;

    /// <inheritdoc />
    public long Bytes { get; private set; }

    /// <inheritdoc />
    public RecordVerdict Put(ProvenRecord incoming, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        ProvenRecord? held = Held(incoming.Record.Key);
        RecordVerdict verdict = rules.Judge(incoming, held, now);
        if (verdict != RecordVerdict.Accept)
            return verdict;
        if (!HasRoom(incoming, held) && (bounds.ClockMayBeAhead || Sweep(now) == 0 || !HasRoom(incoming, held = Held(incoming.Record.Key))))
            return RecordVerdict.Full;
        if (held is not null)
            Drop(held);
        Keep(incoming);
        changed?.Invoke(incoming.Record.Key, incoming);
        return verdict;
    }

    /// <summary>
    /// Adds a record accepted in an earlier run without revalidating it, so that a clock set back or a smaller limit does not lose it.
    /// </summary>
    public void Restore(ProvenRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (Held(record.Record.Key) is { } held)
            Drop(held);
        Keep(record);
    }

    /// <inheritdoc />
    public ProvenRecord? Get(DhtKey key, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Held(key) is { } held && held.Record.Expires > now.ToUnixTimeMilliseconds() ? held : null;
    }

    /// <inheritdoc />
    public bool Remove(DhtKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (Held(key) is not { } held)
            return false;
        Drop(held);
        changed?.Invoke(key, null);
        return true;
    }

    /// <inheritdoc />
    public IReadOnlyList<ProvenRecord> Records()
    {
        List<ProvenRecord> records = [.. _records.Values];
        records.Sort(InRingOrder);
        return records;
    }

    /// <inheritdoc />
    public int Sweep(DateTimeOffset now)
    {
        long clock = now.ToUnixTimeMilliseconds();
        var swept = 0;
        for (; _expiries.Min is { } old && old.Record.Expires <= clock; swept++)
        {
            Drop(old);
            changed?.Invoke(old.Record.Key, null);
        }

        return swept;
    }

    /// <inheritdoc />
    public ValueTask<string?> CommitAsync() => new((string?)null);

    private static int InRingOrder(ProvenRecord left, ProvenRecord right) => left.Record.Key.Position.CompareTo(right.Record.Key.Position);

    internal static long SizeOf(ProvenRecord record) =>
        record.Record.Value.Utf8.Length + System.Text.Encoding.UTF8.GetByteCount(record.Record.StoredKey) + StoreBounds.PerRecord;

    private ProvenRecord? Held(DhtKey key) => _records.GetValueOrDefault(key.Stored);

    private bool HasRoom(ProvenRecord incoming, ProvenRecord? held) =>
        Count + (held is null ? 1 : 0) <= bounds.MaxRecords && Bytes + SizeOf(incoming) - (held is null ? 0 : SizeOf(held)) <= bounds.MaxBytes;

    private void Keep(ProvenRecord record)
    {
        _records.Add(record.Record.StoredKey, record);
        _expiries.Add(record);
        Bytes += SizeOf(record);
    }

    private void Drop(ProvenRecord record)
    {
        _records.Remove(record.Record.StoredKey);
        _expiries.Remove(record);
        Bytes -= SizeOf(record);
    }
}
