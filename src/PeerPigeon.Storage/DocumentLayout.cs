using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>The table of <c>documents.db</c>, its checksums, and the migration from layout 1.</summary>
/// <remarks>
/// <c>head</c> is the index of an entry. It comes before <c>entry</c>, so that a start reads no overflow pages. The table has rowids, because
/// without them SQLite gives every row of more than about 1,000 bytes a page of its own.
/// </remarks>
internal static class DocumentLayout
{
    private const string Table =
        "CREATE TABLE entries (network TEXT NOT NULL, number INTEGER NOT NULL, pending INTEGER NOT NULL, head BLOB NOT NULL, "
        + "head_checksum INTEGER NOT NULL, written INTEGER NOT NULL, proof INTEGER NOT NULL, signer TEXT, checksum INTEGER NOT NULL, "
        + "entry BLOB NOT NULL, UNIQUE (network, number))";

    private const string MoveBatch =
        "INSERT OR IGNORE INTO entries SELECT network, number, pending, x'', 0, written, proof, signer, "
        + "checksum(number, proof, signer, entry), entry FROM documents WHERE (network, number) <= ($network, $number); "
        + "DELETE FROM documents WHERE (network, number) <= ($network, $number)";

    private const int BatchBytes = 512 * 1024;

    public static SqliteLayout Current { get; } =
        new(ApplicationId: 0x50504443, Version: 2, "documents", Table) { Migrate = Migrate, Shrinks = true };      // "PPDC"

    public static long ChecksumOf(long number, long proof, string? signer, byte[] content)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], proof);
        hash.AppendData(bytes[..(2 * sizeof(long))]);
        hash.AppendData(Encoding.UTF8.GetBytes(signer ?? ""));
        hash.AppendData(content);
        hash.GetHashAndReset(bytes);
        return BinaryPrimitives.ReadInt64BigEndian(bytes);
    }

    public static long ChecksumOf(long number, byte[] head) => ChecksumOf(number, proof: 0, signer: null, head);

    // Rows move in small transactions, each of which reuses the pages that the one before has freed, so a nearly full disk suffices.
    // They get no index here: the mesh adds it, after it has checked their signatures again.
    private static void Migrate(SqliteConnection connection)
    {
        using (SqliteCommand exists = connection.Command("SELECT 1 FROM sqlite_schema WHERE name = 'documents'"))
        {
            if (exists.ExecuteScalar() is null)
                return;
        }

        connection.CreateFunction<long, long, string?, byte[], long>("checksum", ChecksumOf, isDeterministic: true);
        while (FindEndOfBatch(connection) is var (network, number))
        {
            using (SqliteTransaction transaction = connection.BeginTransaction(deferred: false))
            using (SqliteCommand move = connection.Command(MoveBatch, "$network", "$number"))
            {
                (move.Parameters[0].Value, move.Parameters[1].Value) = (network, number);
                move.ExecuteNonQuery();
                transaction.Commit();
            }

            connection.TryCheckpoint();
        }

        connection.Execute("DROP TABLE documents");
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
