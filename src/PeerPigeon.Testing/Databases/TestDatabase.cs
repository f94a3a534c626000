using System.Data.Common;
using Microsoft.Data.Sqlite;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>A SQLite database that the processes of a <see cref="TestWorld"/> share, as replicas share a database server.</summary>
/// <remarks>
/// An asynchronous command takes a millisecond of virtual time, and waits in virtual time for the transaction of another connection. A crash
/// rolls back the open transactions of its process. One transaction writes at a time; another writer fails after its command timeout, and readers
/// never wait.
/// </remarks>
public sealed class TestDatabase
{
    /// <summary>Other work and faults can thus fall between two commands.</summary>
    internal static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(1);

    // In memory, SQLite has no write-ahead log, and a writer would block the readers too.
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("pigeon-database-");
    private readonly List<VirtualConnection> _open = [];

    internal TestDatabase(DeterministicRuntime runtime)
    {
        Runtime = runtime;
        ConnectionString = new SqliteConnectionStringBuilder { DataSource = Path.Combine(_directory.FullName, "test.db") }.ConnectionString;
        using SqliteConnection connection = new(ConnectionString);
        connection.Open();
        using SqliteCommand command = new("PRAGMA journal_mode = WAL", connection);
        command.ExecuteNonQuery();
    }

    internal DeterministicRuntime Runtime { get; }

    internal string ConnectionString { get; }

    /// <summary>The connection that has SQLite's only write lock for as long as it is in a transaction.</summary>
    internal VirtualConnection? Writer { get; set; }

    /// <summary>Creates a closed connection, which belongs to the process whose code is running. Each unit of work needs its own.</summary>
    /// <remarks>With EF Core, call <c>options.UseSqlite(database.CreateConnection(), contextOwnsConnection: true)</c>.</remarks>
    public DbConnection CreateConnection() => new VirtualConnection(this, Runtime.Thread.IsInside ? Runtime.CurrentProcess : Runtime.Tasks);

    internal void OnOpened(VirtualConnection connection) => _open.Add(connection);

    internal void OnClosed(VirtualConnection connection) => _open.Remove(connection);

    /// <summary>Closes the connections of processes that have ended, as a server does.</summary>
    internal void CloseAbandoned()
    {
        while (_open.Find(connection => connection.IsAbandoned) is { } abandoned)
            abandoned.Close();
    }

    internal void Delete()
    {
        while (_open is [var connection, ..])
            connection.Close();
        using (SqliteConnection pooled = new(ConnectionString))
            SqliteConnection.ClearPool(pooled);
        _directory.Refresh();
        if (_directory.Exists)
            _directory.Delete(recursive: true);
    }
}
