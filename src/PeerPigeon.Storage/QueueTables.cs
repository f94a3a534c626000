using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The tables of durable messages in <c>documents.db</c>.</summary>
/// <remarks>Bodies have their own table, so that updating a head never rewrites one.</remarks>
internal sealed class QueueTables(SqliteConnection connection, Action onHeadsLost) : IDisposable
{
    public const string Heads = "queue_heads", Bodies = "queue_bodies";

    private const int PageRows = 16_384;
    private const string Columns = "network TEXT NOT NULL, number INTEGER NOT NULL, checksum INTEGER NOT NULL, content BLOB NOT NULL";
    private const string ColumnNames = "network, number, checksum, content";

    private const string Create = $"CREATE TABLE IF NOT EXISTS {Heads} ({Columns}, PRIMARY KEY (network, number)) WITHOUT ROWID; "
        + $"CREATE TABLE IF NOT EXISTS {Bodies} ({Columns}, UNIQUE (network, number))";

    private readonly SegmentTable _heads = new(connection, Heads, RowScanner.MaxIndexLocal) { DamageOverwritten = onHeadsLost };
    private readonly SegmentTable _bodies = new(connection, Bodies, RowScanner.MaxTableLocal);
    private readonly Transactions _transactions = new(connection);
    private bool _isExtended;
    private NetworkName? _listed;

    public static IReadOnlyList<SqliteTable> Tables { get; } =
    [
        new SqliteTable(Heads, ColumnNames, IsValid) { CreateOnDemand = Create, IsExtension = true, HasRowid = false, Unpack = UnpackRow },
        new SqliteTable(Bodies, ColumnNames, IsValid) { CreateOnDemand = Create, Unpack = UnpackRow },
    ];

    public ArchiveTables Archive { get; } = new(connection);

    private bool Exist => field || (field = connection.HasTable(Bodies));

    public static string DescribeLostHeads(string file) =>
        $"'{file}' has damaged rows of durable messages, which are dropped; those messages may be lost";

    public IReadOnlyList<NetworkName> ListNetworks() => Exist ? connection.ListNetworks(Heads) : [];

    public IReadOnlyList<QueueRow> Load(NetworkName network, long after) =>
        Exist ? [.. _heads.ReadAfter(network, after).Take(PageRows).Select(head => new QueueRow(head.Number, head.Content))] : [];

    public byte[]? ReadHead(NetworkName network, long number) => _heads.Read(network, number);

    public byte[]? ReadBody(NetworkName network, long number) => _bodies.Read(network, number);

    /// <summary>Writes all changes or, when it throws, none. The first write creates the tables, so that opening a file needs no space.</summary>
    public void Commit(NetworkName network, IReadOnlyList<QueueRow> changes, IReadOnlyList<ArchiveBlock>? blocks = null)
    {
        bool exist = Exist;
        InTransaction(() =>
        {
            if (!exist)
                connection.Execute(Create);
            WriteRows(network, changes);
            if (blocks is { Count: > 0 })
                Archive.Write(network, blocks);
            if (_listed != network)
                QueueNetworks.Update(connection);

            if (!_isExtended)
                connection.Pragma("user_version", DocumentLayout.Current.ExtendedVersion);
        });

        _isExtended = true;
        _listed = changes.Any(change => change.Head is { Length: > 0 }) ? network : _listed;
    }

    public void ClearCaches()
    {
        _heads.Cache.Clear();
        _bodies.Cache.Clear();
    }

    public void Dispose()
    {
        Archive.Dispose();
        _heads.Dispose();
        _bodies.Dispose();
        _transactions.Dispose();
    }

    private static bool IsValid(object?[] row) => EntriesOf(row) is not null;

    private static RowEntry[]? EntriesOf(object?[] row) =>
        row is [string, long number, long checksum, byte[] content] ? SegmentRow.Decode(number, checksum, content).Entries : null;

    private static IEnumerable<object?[]> UnpackRow(object?[] row) =>
        EntriesOf(row)!.Select(entry => new[] { row[0], entry.Number, DocumentLayout.ChecksumOf(entry.Number, entry.Content), entry.Content });

    private void InTransaction(Action write)
    {
        try
        {
            _transactions.Run(write);
        }
        catch
        {
            ClearCaches();
            throw;
        }
    }

    private void WriteRows(NetworkName network, IReadOnlyList<QueueRow> changes)
    {
        List<RowEntry> heads = new(changes.Count);
        List<RowEntry> bodies = new(changes.Count);
        foreach (QueueRow change in changes.OrderBy(change => change.Number))
        {
            heads.Add(new RowEntry(change.Number, change.Head ?? []));
            if (change.Body is { } body)
                bodies.Add(new RowEntry(change.Number, body));
        }

        _heads.Write(network, CollectionsMarshal.AsSpan(heads));
        _bodies.Write(network, CollectionsMarshal.AsSpan(bodies));
    }
}
