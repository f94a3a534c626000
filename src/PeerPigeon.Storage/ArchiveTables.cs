using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The tables of an <see cref="IQueueArchive"/> in <c>documents.db</c>. The first block creates them.</summary>
internal sealed class ArchiveTables(SqliteConnection connection) : IDisposable
{
    public const string Blocks = "queue_archive";

    private const int CachedBlocks = 8;
    private const string Columns = "network, number, erase_at, checksum, content";
    private const string Where = "WHERE network = $network AND number = $number";

    private const string Create = $"CREATE TABLE IF NOT EXISTS {Blocks} (network TEXT NOT NULL, number INTEGER NOT NULL, "
        + "erase_at INTEGER NOT NULL, checksum INTEGER NOT NULL, content BLOB NOT NULL, UNIQUE (network, number)); "
        + $"CREATE INDEX IF NOT EXISTS {Blocks}_by_end ON {Blocks} (network, erase_at, number); {ArchiveTags.Create}";

    private readonly ArchiveTags _tags = new(connection);

    // Applications repeat their calls and ask for outcomes in order, so consecutive lookups need the same blocks.
    private readonly Dictionary<(NetworkName Network, long Number), ArchiveBlock> _cache = [];

    public static IReadOnlyList<SqliteTable> Tables { get; } =
    [
        new SqliteTable(Blocks, Columns, IsValid) { CreateOnDemand = Create, IsExtension = true },
        new SqliteTable(ArchiveTags.Name, ArchiveTags.Columns, ArchiveTags.IsValid) { CreateOnDemand = Create, IsExtension = true, HasRowid = false },
    ];

    private bool Exist => field || (field = connection.HasTable(Blocks));

    public static string DescribeLostKeys(string file) =>
        $"'{file}' has damaged deduplication keys, which are dropped; a repeated call with one of them enqueues its message again";

    public static int CountDamaged(SqliteConnection connection) =>
        Tables.Sum(table => Scan(connection, table.Name).Count(row => !table.IsValid(row)));

    /// <inheritdoc cref="IQueueArchive.ReadLastBlockNumber" />
    public long ReadLastNumber(NetworkName network)
    {
        if (!Exist)
            return 0;
        using SqliteCommand select = Command($"SELECT max(number) FROM {Blocks} WHERE network = $network", network, number: 0);
        return select.ExecuteScalar() as long? ?? 0;
    }

    /// <inheritdoc cref="IQueueArchive.ListOldestBlocks" />
    public IReadOnlyList<ArchiveBlock> ListOldest(NetworkName network, int limit)
    {
        if (!Exist)
            return [];
        using SqliteCommand select =
            Command($"SELECT number, erase_at FROM {Blocks} WHERE network = $network ORDER BY erase_at, number LIMIT $number", network, limit);
        return [.. Query(select).Select(values => new ArchiveBlock((long)values[0], (long)values[1], []))];
    }

    /// <inheritdoc cref="IQueueArchive.ReadBlocks" />
    public IReadOnlyList<ArchiveBlock> ReadAfter(NetworkName network, long after, int limit)
    {
        if (!Exist)
            return [];
        using SqliteCommand select =
            Command($"SELECT {Columns} FROM {Blocks} WHERE network = $network AND number > $number ORDER BY number LIMIT $limit", network, after);
        select.Parameters.AddWithValue("$limit", limit);
        return [.. Query(select).Select(values => BlockOf(values) ?? new ArchiveBlock(values[1] as long? ?? long.MaxValue, EraseAt: 0, []))];
    }

    /// <summary>The blocks with a tag.</summary>
    /// <param name="damaged">The number of a block that should have the tag, but is missing or damaged.</param>
    public IReadOnlyList<ArchiveBlock> Find(NetworkName network, long tag, out long? damaged)
    {
        damaged = null;
        if (!Exist || _tags.Find(network, tag) is not { } numbers)
            return [];
        if (_cache.Count > CachedBlocks)
            _cache.Clear();
        List<ArchiveBlock> found = [];
        foreach (long number in numbers)
        {
            ArchiveBlock? block = _cache.GetValueOrDefault((network, number)) ?? Read(network, number);
            if (block is null || !block.Rows.Any(row => row.KeyTag == tag || row.IdTag == tag))
            {
                damaged = number;
                continue;
            }

            _cache[(network, number)] = block;
            found.Add(block);
        }

        return found;
    }

    /// <summary>Removes a tag for which <see cref="Find"/> has reported damage.</summary>
    public void DropTag(NetworkName network, long tag, long block) => _tags.Remove(network, tag, block);

    /// <summary>Writes blocks in the caller's transaction.</summary>
    public void Write(NetworkName network, IReadOnlyList<ArchiveBlock> blocks)
    {
        _cache.Clear();
        if (!Exist)
            connection.Execute(Create);
        foreach (ArchiveBlock block in blocks)
        {
            long[] before = [.. Read(network, block.Number)?.Tags ?? []];
            foreach (long tag in before.Except(block.Tags))
                _tags.Remove(network, tag, block.Number);
            foreach (long tag in block.Tags.Except(before))
                _tags.Add(network, tag, block.Number);
            using SqliteCommand write = block.Rows.Length > 0 ? Put(network, block) : Command($"DELETE FROM {Blocks} {Where}", network, block.Number);
            write.ExecuteNonQuery();
        }
    }

    public void Dispose() => _tags.Dispose();

    private static bool IsValid(object?[] row) => row is [string network, long number, long eraseAt, long checksum, byte[] content]
        && DocumentLayout.ChecksumOf(number, eraseAt, network, content) == checksum;

    private static ArchiveBlock? BlockOf(object[] values) =>
        IsValid(values) ? new ArchiveBlock((long)values[1], (long)values[2], ArchiveCodec.Decode((byte[])values[4])) : null;

    private static IEnumerable<object[]> Scan(SqliteConnection connection, string table)
    {
        if (!connection.HasTable(table))
            yield break;
        using SqliteCommand select = connection.Command($"SELECT * FROM {table}");
        foreach (object[] values in Query(select))
            yield return values;
    }

    private static IEnumerable<object[]> Query(SqliteCommand select)
    {
        using SqliteDataReader rows = select.ExecuteReader();
        while (rows.Read())
        {
            var values = new object[rows.FieldCount];
            rows.GetValues(values);
            yield return values;
        }
    }

    private ArchiveBlock? Read(NetworkName network, long number)
    {
        using SqliteCommand select = Command($"SELECT {Columns} FROM {Blocks} {Where}", network, number);
        return Query(select).Select(BlockOf).FirstOrDefault();
    }

    private SqliteCommand Put(NetworkName network, ArchiveBlock block)
    {
        byte[] content = ArchiveCodec.Encode(block.Rows);
        SqliteCommand put = Command($"INSERT OR REPLACE INTO {Blocks} VALUES ($network, $number, $eraseAt, $sum, $content)", network, block.Number);
        put.Parameters.AddWithValue("$eraseAt", block.EraseAt);
        put.Parameters.AddWithValue("$sum", DocumentLayout.ChecksumOf(block.Number, block.EraseAt, network.WireName, content));
        put.Parameters.AddWithValue("$content", content);
        return put;
    }

    private SqliteCommand Command(string text, NetworkName network, long number)
    {
        SqliteCommand command = connection.Command(text, "$network", "$number");
        command.Parameters[0].Value = network.WireName;
        command.Parameters[1].Value = number;
        return command;
    }
}
