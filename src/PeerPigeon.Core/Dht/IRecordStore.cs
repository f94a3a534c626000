using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The records that one peer holds of one network, or of one shard of it. Used by one actor.</summary>
/// <remarks>A write is visible immediately, and durable once a later <see cref="CommitAsync"/> succeeds.</remarks>
internal interface IRecordStore
{
    /// <summary>The number of records, including tombstones and records that expired since the last sweep.</summary>
    int Count { get; }

    /// <summary>The total size of the records, counted as for <see cref="StoreBounds.MaxBytes"/>.</summary>
    long Bytes { get; }

    /// <summary>Validates a record, and stores it if it wins over the current one and there is room.</summary>
    RecordVerdict Put(ProvenRecord incoming, DateTimeOffset now);

    /// <summary>The record of a key, which may be a tombstone; null if there is none that is still valid.</summary>
    ProvenRecord? Get(DhtKey key, DateTimeOffset now);

    /// <summary>
    /// Removes the local copy of a record that other members now hold. To delete a record, put a <see cref="DhtRecord.Tombstone"/>.
    /// </summary>
    bool Remove(DhtKey key);

    /// <summary>Returns a snapshot of the records, in ring order.</summary>
    IReadOnlyList<ProvenRecord> Records();

    /// <summary>Removes the expired records.</summary>
    /// <returns>The number of records removed.</returns>
    int Sweep(DateTimeOffset now);

    /// <summary>Completes when all changes so far are durable, which is immediate for an in-memory store. Never throws.</summary>
    /// <returns>Null on success, or the error. The next commit retries failed changes.</returns>
    ValueTask<string?> CommitAsync();
}

/// <summary>The capacity limits of one store.</summary>
/// <param name="MaxRecords">Records, tombstones included.</param>
/// <param name="MaxBytes">UTF-8 bytes of their JSON values and keys, and <see cref="PerRecord"/> for each.</param>
internal sealed record StoreBounds(int MaxRecords = 65_536, long MaxBytes = 64 << 20)
{
    /// <summary>The overhead counted for each record in addition to its key and value.</summary>
    /// <value>Bytes: ids, numbers, signature, and its place in the index.</value>
    public const int PerRecord = 512;

    /// <summary>Whether a full store leaves the sweep to its owner, because the time of a put may be ahead.</summary>
    internal bool ClockMayBeAhead { get; init; }
}
