using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The tables of durable messages in <c>documents.db</c>. Version 0.3.0 ignores them, so they do not change the layout number.</summary>
/// <remarks>Bodies have their own table, so that updating a head never rewrites one.</remarks>
internal sealed class QueueTables(SqliteConnection connection) : IDisposable
{
    public const string Heads = "queue_heads", Bodies = "queue_bodies";

    private const int PageRows = 16_384;
    private const string Columns = "network TEXT NOT NULL, number INTEGER NOT NULL, checksum INTEGER NOT NULL, content BLOB NOT NULL";
    private const string ColumnNames = "network, number, checksum, content";

    private const string Create = $"CREATE TABLE IF NOT EXISTS {Heads} ({Columns}, PRIMARY KEY (network, number)) WITHOUT ROWID; "
        + $"CREATE TABLE IF NOT EXISTS {Bodies} ({Columns}, UNIQUE (network, number))";

    private readonly Table _heads = new(connection, Heads), _bodies = new(connection, Bodies);
    private NetworkName? _listed;

    public static IReadOnlyList<SqliteTable> Tables { get; } =
    [
        new(Heads, ColumnNames, IsValid) { CreateOnDemand = Create, HasRowid = false }, new(Bodies, ColumnNames, IsValid) { CreateOnDemand = Create },
    ];

    private bool Exist => field || (field = connection.HasTable(Bodies));

    public IReadOnlyList<NetworkName> ListNetworks() => Exist ? connection.ListNetworks(Heads) : [];

    public IReadOnlyList<QueueRow> Load(NetworkName network, long after)
    {
        List<QueueRow> found = [];
        if (!Exist)
            return found;
        using SqliteCommand command = connection.Command(
            $"SELECT number, checksum, content FROM {Heads} WHERE network = $network AND number > $after ORDER BY number LIMIT {PageRows}",
            "$network", "$after");
        (command.Parameters[0].Value, command.Parameters[1].Value) = (network.WireName, after);
        using SqliteDataReader rows = command.ExecuteReader();
        while (rows.Read())
            found.Add(new(rows.GetInt64(0), ContentOf(rows) ?? []));
        return found;
    }

    public byte[]? ReadHead(NetworkName network, long number) => _heads.Read(network, number);

    public byte[]? ReadBody(NetworkName network, long number) => _bodies.Read(network, number);

    /// <summary>Writes all changes or, when it throws, none. The first write creates the tables, so that opening a file needs no space.</summary>
    public void Commit(NetworkName network, IReadOnlyList<QueueRow> changes)
    {
        bool exist = Exist;
        using SqliteTransaction transaction = connection.BeginTransaction(deferred: false);
        if (!exist)
            connection.Execute(Create);
        foreach (QueueRow change in changes)
        {
            _heads.Write(transaction, network, change.Number, change.Head ?? []);
            if (change.Body is { } body)
                _bodies.Write(transaction, network, change.Number, body);
        }

        if (_listed != network)
            QueueNetworks.Update(connection);
        transaction.Commit();
        _listed = changes.Any(change => change.Head is { Length: > 0 }) ? network : _listed;
    }

    public void Dispose()
    {
        _heads.Dispose();
        _bodies.Dispose();
    }

    private static bool IsValid(object?[] row) =>
        row is [string, long number, long checksum, byte[] content] && DocumentLayout.ChecksumOf(number, content) == checksum;

    private static byte[]? ContentOf(SqliteDataReader row) =>
        row.GetValue(2) is byte[] content && DocumentLayout.ChecksumOf(row.GetInt64(0), content) == row.GetInt64(1) ? content : null;

    // The commands are kept, because preparing them costs more than a small commit.
    private sealed class Table(SqliteConnection connection, string name) : IDisposable
    {
        private const string Where = "WHERE network = $network AND number = $number";

        private readonly SqliteCommand _read = connection.Command($"SELECT number, checksum, content FROM {name} {Where}", "$network", "$number");
        private readonly SqliteCommand _delete = connection.Command($"DELETE FROM {name} {Where}", "$network", "$number");
        private readonly SqliteCommand _put = connection.Command(
            $"INSERT OR REPLACE INTO {name} VALUES ($network, $number, $checksum, $content)", "$network", "$number", "$checksum", "$content");

        public byte[]? Read(NetworkName network, long number)
        {
            (_read.Parameters[0].Value, _read.Parameters[1].Value) = (network.WireName, number);
            using SqliteDataReader rows = _read.ExecuteReader();
            return rows.Read() ? ContentOf(rows) : null;
        }

        public void Write(SqliteTransaction transaction, NetworkName network, long number, byte[] content)
        {
            SqliteCommand command = content.Length == 0 ? _delete : _put;
            (command.Transaction, command.Parameters[0].Value, command.Parameters[1].Value) = (transaction, network.WireName, number);
            if (command == _put)
                (command.Parameters[2].Value, command.Parameters[3].Value) = (DocumentLayout.ChecksumOf(number, content), content);
            command.ExecuteNonQuery();
        }

        public void Dispose()
        {
            _read.Dispose();
            _delete.Dispose();
            _put.Dispose();
        }
    }
}
