using System.Text.Json;
using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The SQL access layer for the SQLite document file. Used by one thread at a time.</summary>
internal sealed class DocumentFile : IDisposable
{
    private const string SelectAll = "SELECT number, pending, written, proof, signer, checksum, entry FROM entries";
    private const string SelectEntries = $"{SelectAll} WHERE network = $network";
    private const int RowsPerCheck = 256, SparePages = 4096;

    // A tool does not know the peer's own limit, which must not keep data from it.
    private const long NoLimit = 1L << 40;

    private readonly SqliteConnection _connection;
    private readonly DiskReserve _reserve;
    private readonly FileShrinker _shrinker;
    private readonly long _maxPages;
    private readonly SqliteCommand _read, _readMany;

    private DocumentFile(SqliteDatabase database, string file, SqliteRecordOptions options, LossReport losses)
    {
        Database = database;
        _connection = database.Connection;
        _reserve = new(DiskReserve.PathOf(file));
        _maxPages = options.MaxFileBytes / SqliteFileOpener.PageBytes;
        _shrinker = new(database, _reserve, LogFile.PathOf(file));
        _shrinker.OnOpened();
        Queue = new(_connection, () => losses.Add(QueueTables.DescribeLostHeads(file)));
        _read = _connection.Command($"{SelectEntries} AND number = $number", "$network", "$number");
        _readMany = _connection.Command($"{SelectEntries} AND number IN (SELECT value FROM json_each($numbers))", "$network", "$numbers");
    }

    public SqliteDatabase Database { get; }

    public QueueTables Queue { get; }

    /// <summary>The fraction of its size limit that the file uses.</summary>
    public double Fill => (double)(_connection.Pragma("page_count") - _connection.Pragma("freelist_count")) / _maxPages;

    /// <inheritdoc cref="SqliteFileOpener.Open" />
    public static DocumentFile Open(string file, SqliteRecordOptions options, LossReport losses)
    {
        SqliteDatabase database = SqliteFileOpener.Open(file, DocumentLayout.Current, options, losses);
        try
        {
            QueueNetworks.Check(database, file, losses);
            return new(database, file, options, losses);
        }
        catch (SqliteException error)
        {
            database.Dispose();
            throw SqliteFaults.Unusable(file, error);
        }
    }

    /// <inheritdoc cref="SqliteFileOpener.FindDamage" />
    public static string? FindDamage(string file) => SqliteFileOpener.FindDamage(file, DocumentLayout.Current, static connection =>
    {
        using SqliteCommand command = connection.Command(SelectAll);
        using SqliteDataReader rows = command.ExecuteReader();
        int damaged = ArchiveTables.CountDamaged(connection);
        while (rows.Read())
            damaged += ContentOf(rows) is null ? 1 : 0;
        return damaged == 0 ? null : $"the checksum is wrong in {damaged} of its rows";
    });

    /// <summary>Reads the heads of the durable messages of all networks in a file that is not in use.</summary>
    public static IEnumerable<byte[]> ReadQueueHeads(string file, Action<string> warn)
    {
        if (!File.Exists(file))
            yield break;

        using DocumentFile open = Open(file, new SqliteRecordOptions { MaxFileBytes = NoLimit }, new LossReport(file, warn));
        foreach (NetworkName network in open.Queue.ListNetworks())
        {
            IReadOnlyList<QueueRow> page = open.Queue.Load(network, after: 0);
            while (page.Count > 0)
            {
                foreach (QueueRow row in page)
                    yield return row.Head!;
                page = open.Queue.Load(network, after: page.Max(row => row.Number));
            }
        }
    }

    /// <inheritdoc cref="DiskReserve.Restore" path="/summary" />
    public void RestoreReserve() => _reserve.Restore(credit: () => _shrinker.FreeBytes);

    /// <summary>Writes all changes or, when it throws, none. Deletions may exceed the file's limit and use the reserve on the disk.</summary>
    public void Write(NetworkName network, IReadOnlyList<StoredEntry> changes) =>
        Write(() => Commit(network, changes), mayUseReserve: changes.All(change => change.IsDeletion));

    /// <summary>Runs a transaction, and then returns free space to the file system.</summary>
    public void Write(Action commit, bool mayUseReserve)
    {
        if (mayUseReserve)
        {
            CommitWithReserve(() => Database.Write(commit));
        }
        else
        {
            _reserve.Fill(credit: () => _shrinker.FreeBytes);
            Database.Write(commit);
        }

        _shrinker.Shrink();
    }

    /// <summary>Loads a network's entries. Damaged rows are skipped and counted.</summary>
    public IReadOnlyList<StoredEntry> Load(NetworkName network, out int damaged)
    {
        using SqliteCommand command = _connection.Command($"{SelectEntries} ORDER BY number", "$network");
        command.Parameters[0].Value = network.WireName;
        List<StoredEntry?> entries = [];
        using SqliteDataReader rows = command.ExecuteReader();
        while (rows.Read())
            entries.Add(EntryOf(rows));
        damaged = entries.Count(entry => entry is null);
        return [.. entries.OfType<StoredEntry>()];
    }

    public long Count(NetworkName network)
    {
        using SqliteCommand command = _connection.Command("SELECT count(*) FROM entries WHERE network = $network", "$network");
        command.Parameters[0].Value = network.WireName;
        return (long)command.ExecuteScalar()!;
    }

    /// <inheritdoc cref="IIndexedDocumentStorage.LoadIndexAsync" />
    public IReadOnlyList<IndexedRow> LoadIndex(NetworkName network, Func<byte[], bool>? matches = null)
    {
        // The subquery finds the network's rows in the index and sorts them by rowid, so the table is neither scanned nor read in random order.
        using SqliteCommand command = _connection.Command(
            "SELECT number, pending, head, head_checksum FROM entries WHERE rowid IN (SELECT rowid FROM entries WHERE network = $network)",
            "$network");
        command.Parameters[0].Value = network.WireName;
        List<IndexedRow> found = [];
        using SqliteDataReader rows = command.ExecuteReader();
        while (rows.Read())
        {
            long number = rows.GetInt64(0);
            byte[] head = rows.GetValue(2) as byte[] ?? [];
            byte[] index = DocumentLayout.ChecksumOf(number, head) == rows.GetInt64(3) ? head : [];
            if (matches is null || matches(index))
                found.Add(new IndexedRow(unchecked((ulong)number), index, rows.GetInt64(1) != 0));
        }

        return found;
    }

    /// <inheritdoc cref="IDocumentStorage.ListNetworksAsync" />
    public IReadOnlyList<NetworkName> ListNetworks() => _connection.ListNetworks("entries");

    /// <summary>Reads one row; null if it is missing or damaged. A damaged one is removed.</summary>
    public StoredEntry? Read(NetworkName network, ulong number, out bool isDamaged)
    {
        _read.Parameters[0].Value = network.WireName;
        _read.Parameters[1].Value = unchecked((long)number);
        StoredEntry? entry;
        using (SqliteDataReader rows = _read.ExecuteReader())
        {
            bool isThere = rows.Read();
            entry = isThere ? EntryOf(rows) : null;
            isDamaged = isThere && entry is null;
        }

        if (isDamaged)
        {
            using SqliteCommand delete = Delete();
            delete.Parameters[0].Value = network.WireName;
            delete.Parameters[1].Value = unchecked((long)number);
            Database.Write(() => delete.ExecuteNonQuery());
        }

        return entry;
    }

    /// <inheritdoc cref="IIndexedDocumentStorage.ReadEntries" />
    public Dictionary<ulong, ProvenEntry> ReadEntries(NetworkName network, IReadOnlyCollection<ulong> numbers)
    {
        _readMany.Parameters[0].Value = network.WireName;
        _readMany.Parameters[1].Value = JsonSerializer.Serialize(numbers.Select(number => unchecked((long)number)));
        Dictionary<ulong, ProvenEntry> found = new(numbers.Count);
        using SqliteDataReader rows = _readMany.ExecuteReader();
        while (rows.Read())
        {
            if (ProvenEntryOf(rows) is { } entry)
                found[unchecked((ulong)rows.GetInt64(0))] = entry;
        }

        return found;
    }

    /// <summary>Verifies the checksums of one batch of rows, starting at a row number.</summary>
    /// <returns>The first number of the next batch; null at the end.</returns>
    public long? Check(NetworkName network, long from, List<ulong> damaged)
    {
        using SqliteCommand command = _connection.Command($"{SelectEntries} AND number >= $number ORDER BY number", "$network", "$number");
        command.Parameters[0].Value = network.WireName;
        command.Parameters[1].Value = from;
        using SqliteDataReader rows = command.ExecuteReader();
        for (var count = 0; rows.Read(); count++)
        {
            if (count == RowsPerCheck)
                return rows.GetInt64(0);
            if (ContentOf(rows) is null)
                damaged.Add(unchecked((ulong)rows.GetInt64(0)));
        }

        return null;
    }

    public void Dispose()
    {
        _read.Dispose();
        _readMany.Dispose();
        _shrinker.Dispose();
        Queue.Dispose();
        Database.Dispose();
    }

    private void CommitWithReserve(Action commit)
    {
        if (TryCommit(commit))
            return;
        _connection.Pragma("max_page_count", _connection.Pragma("page_count") + SparePages);
        try
        {
            do
            {
                Database.TryCheckpoint();
                if (TryCommit(commit))
                    return;
            }
            while (_reserve.ReleasePiece());
            commit();
        }
        finally
        {
            _connection.Pragma("max_page_count", _maxPages);
        }
    }

    private static bool TryCommit(Action commit)
    {
        try
        {
            commit();
            return true;
        }
        catch (SqliteException error) when (SqliteFaults.IsOutOfSpace(error))
        {
            return false;
        }
    }

    // Deletions run first, to make room for the inserts.
    private void Commit(NetworkName network, IReadOnlyList<StoredEntry> changes)
    {
        using SqliteTransaction transaction = _connection.BeginTransaction(deferred: false);
        using SqliteCommand put = _connection.Command(
            "INSERT OR REPLACE INTO entries VALUES ($network, $number, $pending, $head, $headSum, $written, $proof, $signer, $sum, $entry)",
            "$network", "$number", "$pending", "$head", "$headSum", "$written", "$proof", "$signer", "$sum", "$entry");
        using SqliteCommand delete = Delete();
        foreach (StoredEntry change in changes.OrderBy(change => change.Entry is not null))
        {
            long number = unchecked((long)DocumentSlots.NumberOf(change.Slot));
            object[] values = change.Entry is null ? [network.WireName, number] : [network.WireName, number, .. ColumnsOf(number, change)];
            SqliteCommand command = change.Entry is null ? delete : put;
            for (var i = 0; i < values.Length; i++)
                command.Parameters[i].Value = values[i];
            command.ExecuteNonQuery();
        }

        transaction.Commit();
    }

    private static object[] ColumnsOf(long number, StoredEntry change)
    {
        long proof = (long)change.Entry!.Proof.Level;
        string? signer = change.Entry.Proof.Signer?.ToString();
        byte[] entry = change.Entry.Entry.Encode().Utf8.ToArray();
        return
        [
            change.IsPending ? 1 : 0, change.Index, DocumentLayout.ChecksumOf(number, change.Index), change.IsWrittenHere ? 1 : 0, proof,
            signer ?? (object)DBNull.Value, DocumentLayout.ChecksumOf(number, proof, signer, entry), entry,
        ];
    }

    private static byte[]? ContentOf(SqliteDataReader row) =>
        row.GetValue(6) is byte[] entry
            && DocumentLayout.ChecksumOf(row.GetInt64(0), row.GetInt64(3), row.GetValue(4) as string, entry) == row.GetInt64(5)
            ? entry
            : null;

    // The checksum covers the row's number, so it also shows that the entry belongs there.
    private static ProvenEntry? ProvenEntryOf(SqliteDataReader row)
    {
        if (ContentOf(row) is not { } content || !RawJson.TryParse(content, ProtocolLimits.Default, out RawJson json, out _)
            || !DocumentEntry.TryRead(json, out DocumentEntry? entry, out _))
            return null;
        PeerId? signer = row.GetValue(4) is string text && PeerId.TryParse(text, out PeerId id) ? id : null;
        return new(entry, new((ProofLevel)row.GetInt32(3), signer));
    }

    private static StoredEntry? EntryOf(SqliteDataReader row) =>
        ProvenEntryOf(row) is { } proven && DocumentSlots.NumberOf(proven.Entry.Slot) == unchecked((ulong)row.GetInt64(0))
            ? new(proven.Entry.Slot, proven, row.GetInt64(1) != 0) { IsWrittenHere = row.GetInt64(2) != 0 }
            : null;

    private SqliteCommand Delete() =>
        _connection.Command("DELETE FROM entries WHERE network = $network AND number = $number", "$network", "$number");
}
