using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The SQL access layer for the SQLite file of DHT records. Used by one thread.</summary>
/// <remarks>
/// <code>
/// records(network, slot, key, expires, proof, signer, record)     primary key (network, slot, key); slot = 16 bits of the ring position
/// </code>
/// </remarks>
internal sealed class RecordFile : IDisposable
{
    private static readonly SqliteLayout Layout = new(
        ApplicationId: 0x50504452,      // "PPDR"
        Version: 1,
        "records",
        "CREATE TABLE records (network TEXT NOT NULL, slot INTEGER NOT NULL, key TEXT NOT NULL, expires INTEGER NOT NULL, "
        + "proof INTEGER NOT NULL, signer TEXT, record BLOB NOT NULL, PRIMARY KEY (network, slot, key))",
        "CREATE INDEX expiry ON records (expires)")
    {
        Tables = [new("records", "network, slot, key, expires, proof, signer, record", IsValid)],
    };

    /// <summary>Parts of a network's ring by which rows are found; a store's slice is a range of them.</summary>
    private const int Slots = 65_536;

    private readonly SqliteConnection _connection;
    private readonly SqliteCommand _put;
    private readonly SqliteCommand _delete;

    private RecordFile(SqliteDatabase database)
    {
        Database = database;
        _connection = database.Connection;
        _put = _connection.Command(
            "INSERT INTO records VALUES ($network, $slot, $key, $expires, $proof, $signer, $record) ON CONFLICT (network, slot, key) "
            + "DO UPDATE SET expires = excluded.expires, proof = excluded.proof, signer = excluded.signer, record = excluded.record",
            "$network", "$slot", "$key", "$expires", "$proof", "$signer", "$record");
        _delete = _connection.Command("DELETE FROM records WHERE network = $network AND slot = $slot AND key = $key", "$network", "$slot", "$key");
    }

    public SqliteDatabase Database { get; }

    /// <inheritdoc cref="SqliteFileOpener.Open" />
    public static RecordFile Open(string file, SqliteRecordOptions options, LossReport losses) =>
        new(SqliteFileOpener.Open(file, Layout, options, losses));

    /// <inheritdoc cref="SqliteFileOpener.FindDamage" />
    public static string? FindDamage(string file, bool hasExisted) => SqliteFileOpener.FindDamage(file, Layout, static _ => null, hasExisted);

    /// <summary>Writes all changes in one transaction. Deletions run first, to make room for the inserts.</summary>
    public void Write(IReadOnlyList<RecordChange> changes) => Database.Write(() =>
    {
        using SqliteTransaction transaction = _connection.BeginTransaction(deferred: false);
        _put.Transaction = _delete.Transaction = transaction;
        foreach (RecordChange change in changes.Where(change => change.Record is null).Concat(changes.Where(change => change.Record is not null)))
            Write(change);
        transaction.Commit();
    });

    /// <summary>Reads the records of one slice of a network's ring, one at a time. An unreadable row yields null.</summary>
    public IEnumerable<ProvenRecord?> Read(NetworkName network, int slice, int slices, DhtKey? after = null)
    {
        using SqliteCommand command = _connection.Command(
            "SELECT proof, signer, record FROM records WHERE network = $network AND slot BETWEEN $first AND $last "
            + "AND (slot > $first OR key > $after) ORDER BY slot, key",
            "$network", "$first", "$last", "$after");
        int width = Slots / slices;
        command.Parameters[0].Value = network.WireName;
        command.Parameters[1].Value = after?.Position.Slice(Slots) ?? slice * width;
        command.Parameters[2].Value = ((slice + 1) * width) - 1;
        command.Parameters[3].Value = after?.Stored ?? "";
        using SqliteDataReader rows = command.ExecuteReader();
        while (rows.Read())
            yield return RecordOf(rows);
    }

    /// <summary>Reads one record; null if it is missing or unreadable.</summary>
    public ProvenRecord? Find(DhtKey key)
    {
        using SqliteCommand command = _connection.Command(
            "SELECT proof, signer, record FROM records WHERE network = $network AND slot = $slot AND key = $key", "$network", "$slot", "$key");
        SetKey(command, key);
        using SqliteDataReader rows = command.ExecuteReader();
        return rows.Read() ? RecordOf(rows) : null;
    }

    /// <summary>Deletes the expired records of all networks, unless the disk is too full for that.</summary>
    /// <param name="mayBeAhead">Whether the clock may be ahead, and may have been so for the newest records too.</param>
    public void Sweep(DateTimeOffset now, bool mayBeAhead)
    {
        // Only a write that is a day older than the newest proves a time. A row has just its expiry, which is up to a day after its write.
        const string ProvenTime = "(SELECT max(expires) FROM records WHERE expires <= (SELECT max(expires) FROM records) - 2 * $day) - $day";
        using SqliteCommand command = _connection.Command(
            $"DELETE FROM records WHERE expires <= $now AND (NOT $mayBeAhead OR expires <= {ProvenTime})", "$now", "$mayBeAhead", "$day");
        command.Parameters[0].Value = now.ToUnixTimeMilliseconds();
        command.Parameters[1].Value = mayBeAhead;
        command.Parameters[2].Value = DhtRecord.LifetimeMs;
        try
        {
            Database.Write(() => command.ExecuteNonQuery());
        }
        catch (SqliteException error) when (SqliteFaults.IsOutOfSpace(error))
        {
            // The peer must start, to deliver what it has. Expired records are never returned.
        }
    }

    public void Dispose()
    {
        _put.Dispose();
        _delete.Dispose();
        Database.Dispose();
    }

    private static void SetKey(SqliteCommand command, DhtKey key)
    {
        command.Parameters[0].Value = key.Network.WireName;
        command.Parameters[1].Value = key.Position.Slice(Slots);
        command.Parameters[2].Value = key.Stored;
    }

    private static ProvenRecord? RecordOf(SqliteDataReader row)
    {
        PeerId? signer = !row.IsDBNull(1) && PeerId.TryParse(row.GetString(1), out PeerId id) ? id : null;
        return Parse(row.GetFieldValue<byte[]>(2)) is { } record
            ? new(record, new((ProofLevel)row.GetInt32(0), signer)) { NeedsCheck = true }
            : null;
    }

    private static DhtRecord? Parse(byte[] utf8) =>
        RawJson.TryParse(utf8, ProtocolLimits.Default, out RawJson json, out _) && DhtRecord.TryRead(json, out DhtRecord? record, out _)
            ? record
            : null;

    // A row has no checksum, but its key repeats a part of the record.
    private static bool IsValid(object?[] row) => row is [string network, long slot, string key, long, long, string or null, byte[] utf8]
        && Parse(utf8)?.Key is { } parsed && (parsed.Network.WireName, parsed.Position.Slice(Slots), parsed.Stored) == (network, slot, key);

    private void Write(RecordChange change)
    {
        SqliteCommand command = change.Record is null ? _delete : _put;
        SetKey(command, change.Key);
        if (change.Record is { } record)
        {
            command.Parameters[3].Value = record.Record.Expires;
            command.Parameters[4].Value = (int)record.Proof.Level;
            command.Parameters[5].Value = record.Proof.Signer?.ToString() ?? (object)DBNull.Value;
            command.Parameters[6].Value = record.Record.Encode().Utf8.ToArray();
        }

        command.ExecuteNonQuery();
    }
}

/// <summary>A pending upsert or deletion of one record's row.</summary>
/// <param name="Record">The new record; null to delete the row.</param>
internal sealed record RecordChange(DhtKey Key, ProvenRecord? Record);
