using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

/// <summary>Makes rows, and document files in the formats of released versions.</summary>
internal static class DocumentFiles
{
    public static StoredEntry Row(string name, string? value)
    {
        DocumentEntry entry = DocumentEntry.Create(DhtKey.Plain(Work, name), value is null ? default : RawJson.FromString(value), Alice, time: 1);
        return new(entry.Slot, new(entry, new(ProofLevel.Verified, Alice)), IsPending: false);
    }

    public static string Show(StoredEntry row) => $"{row.Entry!.Entry.Encode()} {row.Entry.Proof} {row.IsPending}";

    /// <summary>Writes a file as a version does: 0.2.0 with layout 1, 0.3.0 with layout 2 that cannot shrink, or this one.</summary>
    public static async Task WriteAsync(string path, string version, StoredEntry[] rows)
    {
        if (version == "0.2.0")
        {
            WriteLayout1(path, rows);
            return;
        }

        await using (SqliteDocumentStorage storage = SqliteDocumentStorage.Of(path, new() { Sync = DiskSync.Normal }, Assert.Fail))
            Assert.Null(await storage.WriteAsync(Work, rows));
        if (version != "0.3.0")
            return;
        using SqliteConnection connection = new($"Data Source={path};Pooling=False");
        connection.Open();
        using SqliteCommand revert = new("PRAGMA auto_vacuum = NONE; VACUUM", connection);
        revert.ExecuteNonQuery();
    }

    private static void WriteLayout1(string path, StoredEntry[] rows)
    {
        using SqliteConnection connection = new($"Data Source={path};Pooling=False");
        connection.Open();
        using SqliteCommand create = new(
            "PRAGMA synchronous = OFF; PRAGMA application_id = 0x50504443; PRAGMA user_version = 1; CREATE TABLE documents (network TEXT NOT NULL, "
            + "number INTEGER NOT NULL, pending INTEGER NOT NULL, written INTEGER NOT NULL, proof INTEGER NOT NULL, signer TEXT, entry BLOB NOT NULL, "
            + "PRIMARY KEY (network, number)) WITHOUT ROWID",
            connection);
        create.ExecuteNonQuery();
        foreach (StoredEntry row in rows)
        {
            using SqliteCommand insert = new("INSERT INTO documents VALUES ('work', $number, $pending, 0, $proof, $signer, $entry)", connection);
            insert.Parameters.AddWithValue("$number", unchecked((long)DocumentSlots.NumberOf(row.Slot)));
            insert.Parameters.AddWithValue("$pending", row.IsPending);
            insert.Parameters.AddWithValue("$proof", (int)row.Entry!.Proof.Level);
            insert.Parameters.AddWithValue("$signer", Alice.ToString());
            insert.Parameters.AddWithValue("$entry", row.Entry.Entry.Encode().Utf8.ToArray());
            insert.ExecuteNonQuery();
        }
    }
}
