using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace PeerPigeon.Storage;

/// <summary>Runs transactions with kept statements. <see cref="SqliteTransaction"/> prepares two for each.</summary>
internal sealed class Transactions(SqliteConnection connection) : IDisposable
{
    private readonly SqliteCommand _begin = connection.Command("BEGIN IMMEDIATE"), _commit = connection.Command("COMMIT");

    /// <summary>Commits all that an action writes or, when it throws, nothing.</summary>
    public void Run(Action write)
    {
        _begin.ExecuteNonQuery();
        try
        {
            write();
            _commit.ExecuteNonQuery();
        }
        finally
        {
            // SQLite rolls back by itself after some errors, such as a full disk.
            if (raw.sqlite3_get_autocommit(connection.Handle) == 0)
                connection.Execute("ROLLBACK");
        }
    }

    public void Dispose()
    {
        _begin.Dispose();
        _commit.Dispose();
    }
}
