using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage.Writer;

/// <summary>Opens a document file, which migrates it, deletes the documents whose names start with "old", and writes one more.</summary>
internal static class DocumentDeleter
{
    public static async Task RunAsync(string file)
    {
        NetworkName network = NetworkName.Parse("work");
        await using SqliteDocumentStorage storage = SqliteDocumentStorage.Of(file, new() { Sync = DiskSync.Normal }, Console.Error.WriteLine);
        Console.WriteLine("opening");
        IReadOnlyList<StoredEntry> rows = await storage.LoadAsync(network);
        foreach (StoredEntry[] batch in rows.Where(row => row.Entry!.Entry.Key.Name.StartsWith("old", StringComparison.Ordinal)).Chunk(8))
            await WriteAsync([.. batch.Select(row => row with { Entry = null })]);
        DocumentEntry note = DocumentEntry.Create(DhtKey.Plain(network, "note"), RawJson.FromString("written"), rows[0].Entry!.Entry.Writer, time: 1);
        await WriteAsync([new(note.Slot, new(note, RecordProof.Unsigned), IsPending: true)]);

        async Task WriteAsync(StoredEntry[] changes)
        {
            if (await storage.WriteAsync(network, changes) is { } error)
                throw new IOException(error);
        }
    }
}
