using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Migrates <c>documents.db</c> from layout 1, which version 0.2.0 wrote, to the current <see cref="DocumentLayout"/>.</summary>
internal static class DocumentMigration
{
    private const string MoveBatch =
        "INSERT OR IGNORE INTO entries SELECT network, number, pending, x'', 0, written, proof, signer, "
        + "checksum(number, proof, signer, entry), entry FROM documents WHERE (network, number) <= ($network, $number); "
        + "DELETE FROM documents WHERE (network, number) <= ($network, $number)";

    private const int BatchBytes = 512 * 1024;

    /// <summary>The table of layout 1. It has no checksums, so the signatures decide which salvaged rows stay.</summary>
    public static SqliteTable Table { get; } = new(
        "documents", "network, number, pending, written, proof, signer, entry", row => row is [string, long, long, long, long, string or null, byte[]])
    {
        HasRowid = false,
        CreateOnDemand = "CREATE TABLE documents (network TEXT NOT NULL, number INTEGER NOT NULL, pending INTEGER NOT NULL, "
            + "written INTEGER NOT NULL, proof INTEGER NOT NULL, signer TEXT, entry BLOB NOT NULL, PRIMARY KEY (network, number)) WITHOUT ROWID",
    };

    // Rows move in small transactions, each of which reuses the pages that the one before has freed, so a nearly full disk suffices.
    // They get no index here: the mesh adds it, after it has checked their signatures again.
    public static void Run(SqliteConnection connection)
    {
        if (!connection.HasTable(Table.Name))
            return;

        connection.CreateFunction<long, long, string?, byte[], long>("checksum", DocumentLayout.ChecksumOf, isDeterministic: true);
        while (FindEndOfBatch(connection) is var (network, number))
        {
            using (SqliteTransaction transaction = connection.BeginTransaction(deferred: false))
            using (SqliteCommand move = connection.Command(MoveBatch, "$network", "$number"))
            {
                move.Parameters[0].Value = network;
                move.Parameters[1].Value = number;
                move.ExecuteNonQuery();
                transaction.Commit();
            }

            TryCheckpoint(connection);
        }

        connection.Execute("DROP TABLE documents");
    }

    private static void TryCheckpoint(SqliteConnection connection)
    {
        try
        {
            connection.Pragma("wal_checkpoint(RESTART)");
        }
        catch (SqliteException error) when (SqliteFaults.IsOutOfSpace(error))
        {
            // The log stays valid, and the next commit reports the lack of space.
        }
    }

    private static (object Network, object Number)? FindEndOfBatch(SqliteConnection connection)
    {
        using SqliteCommand command = connection.Command("SELECT network, number, length(entry) FROM documents ORDER BY network, number");
        using SqliteDataReader rows = command.ExecuteReader();
        (object, object)? last = null;
        for (long bytes = 0; bytes < BatchBytes && rows.Read(); bytes += rows.GetInt64(2))
            last = (rows.GetValue(0), rows.GetValue(1));
        return last;
    }
}
