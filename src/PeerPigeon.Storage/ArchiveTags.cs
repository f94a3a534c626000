using Microsoft.Data.Sqlite;
using PeerPigeon.Protocol;
using SQLitePCL;

namespace PeerPigeon.Storage;

/// <summary>The index of <see cref="ArchiveTables"/>, from a tag to the numbers of the blocks that have it.</summary>
/// <remarks>
/// It is a table, because the check at each start would verify an SQL index with one random read for every key. A hash of the network is added to
/// each tag, because the name would be larger than the rest of the row.
/// </remarks>
internal sealed class ArchiveTags(SqliteConnection connection) : IDisposable
{
    public const string Name = "queue_archive_tags", Columns = "tag, block, checksum";

    public const string Create =
        $"CREATE TABLE IF NOT EXISTS {Name} (tag INTEGER, block INTEGER, checksum INTEGER, PRIMARY KEY (tag, block)) WITHOUT ROWID";

    // The check at the start verifies the order, so a row whose tag is damaged is a neighbour of its proper place. Both neighbours are read.
    private const string Select = $"SELECT {Columns} FROM {Name} WHERE tag >= coalesce({Previous}, ?1) ORDER BY tag, block";
    private const string Previous = $"(SELECT max(tag) FROM {Name} WHERE tag < ?1)", Next = $"(SELECT min(tag) FROM {Name} WHERE tag > ?1)";

    private sqlite3_stmt? _select, _insert, _delete;
    private NetworkName? _network;
    private long _networkHash;

    public static bool IsValid(object?[] row) => row is [long tag, long block, long checksum] && ChecksumOf(tag, block) == checksum;

    /// <returns>Null if no block has the tag.</returns>
    public List<long>? Find(NetworkName network, long tag)
    {
        long wanted = StoredTagOf(network, tag);
        List<long>? blocks = null;
        _select ??= Prepare(Select);
        try
        {
            Check(raw.sqlite3_bind_int64(_select, 1, wanted));
            while (Check(raw.sqlite3_step(_select)) == raw.SQLITE_ROW)
            {
                long found = raw.sqlite3_column_int64(_select, 0);
                long block = raw.sqlite3_column_int64(_select, 1);
                long checksum = raw.sqlite3_column_int64(_select, 2);
                bool hasDamagedTag = checksum != ChecksumOf(found, block) && checksum == ChecksumOf(wanted, block);
                if (found == wanted || hasDamagedTag)
                {
                    blocks ??= [];
                    blocks.Add(block);
                }

                if (found > wanted)
                    break;
            }

            return blocks;
        }
        finally
        {
            _ = raw.sqlite3_reset(_select);
        }
    }

    public void Add(NetworkName network, long tag, long block)
    {
        _insert ??= Prepare($"INSERT OR REPLACE INTO {Name} VALUES (?1, ?2, ?3)");
        long stored = StoredTagOf(network, tag);
        Run(_insert, stored, block, ChecksumOf(stored, block));
    }

    /// <summary>Also removes the row if its tag is damaged.</summary>
    public void Remove(NetworkName network, long tag, long block)
    {
        _delete ??= Prepare($"DELETE FROM {Name} WHERE tag = ?1 AND block = ?2");
        long stored = StoredTagOf(network, tag);
        Run(_delete, stored, block);
        if (raw.sqlite3_changes(connection.Handle) > 0)
            return;
        using sqlite3_stmt neighbour = Prepare($"DELETE FROM {Name} WHERE tag IN ({Previous}, {Next}) AND block = ?2 AND checksum = ?3");
        Run(neighbour, stored, block, ChecksumOf(stored, block));
    }

    public void Dispose()
    {
        _select?.Dispose();
        _insert?.Dispose();
        _delete?.Dispose();
    }

    // The finalizer of SplitMix64. SHA-256 would cost more than the lookup.
    private static ulong Mix(ulong value)
    {
        value = unchecked((value ^ (value >> 30)) * 0xbf58476d1ce4e5b9);
        value = unchecked((value ^ (value >> 27)) * 0x94d049bb133111eb);
        return value ^ (value >> 31);
    }

    private static int ChecksumOf(long tag, long block) => unchecked((int)Mix(Mix((ulong)~tag) + (ulong)block));

    private long StoredTagOf(NetworkName network, long tag)
    {
        if (_network != network)
            _networkHash = DocumentLayout.ChecksumOf(number: 0, proof: 0, network.WireName, []);
        _network = network;
        return unchecked(tag + _networkHash);
    }

    private sqlite3_stmt Prepare(string text)
    {
        Check(raw.sqlite3_prepare_v2(connection.Handle, text, out sqlite3_stmt statement));
        return statement;
    }

    private void Run(sqlite3_stmt statement, params ReadOnlySpan<long> values)
    {
        try
        {
            for (var i = 0; i < values.Length; i++)
                Check(raw.sqlite3_bind_int64(statement, i + 1, values[i]));
            Check(raw.sqlite3_step(statement));
        }
        finally
        {
            _ = raw.sqlite3_reset(statement);
        }
    }

    private int Check(int result)
    {
        SqliteException.ThrowExceptionForRC(result, connection.Handle);
        return result;
    }
}
