using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

public sealed class DocumentStorageTests : IDisposable
{
    private readonly StorageDirectory _directory = new();
    private readonly List<string> _warnings = [];

    private string File => Path.Combine(_directory.Path, SqliteDocumentStorage.FileName);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Entries_pending_flags_and_removals_survive_a_reopen()
    {
        StoredEntry kept = Entry("a", isPending: true), shared = Entry("b", isPending: false), gone = Entry("c", isPending: true);
        await using (SqliteDocumentStorage storage = Open())
        {
            Assert.Empty(await storage.LoadAsync(Work));
            Assert.Null(await storage.WriteAsync(Work, [kept, shared, gone]));
            Assert.Null(await storage.WriteAsync(Work, [gone with { Entry = null }]));
            Assert.Null(await storage.WriteAsync(NetworkName.Global, [Entry("d", isPending: false, NetworkName.Global)]));
        }

        await using SqliteDocumentStorage again = Open();
        IReadOnlyList<StoredEntry> found = await again.LoadAsync(Work);

        Assert.Equal(["a True", "b False"], found.Select(entry => $"{entry.Entry!.Entry.Key.Name} {entry.IsPending}").Order());
        Assert.Equal(kept.Entry!.Entry.Encode(), found.Single(entry => entry.IsPending).Entry!.Entry.Encode());
        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task A_damaged_file_is_set_aside_and_one_of_a_later_version_stays_as_it_is()
    {
        await using (SqliteDocumentStorage storage = Open())
            await storage.WriteAsync(Work, [Entry("a", isPending: true)]);
        byte[] sound = System.IO.File.ReadAllBytes(File);
        System.IO.File.WriteAllText(File, new string('x', 5000));

        await using (SqliteDocumentStorage storage = Open())
            Assert.Empty(await storage.LoadAsync(Work));
        Assert.Contains("documents.db.damaged-1", Assert.Single(_warnings), StringComparison.Ordinal);

        System.IO.File.WriteAllBytes(File, sound);
        using (SqliteConnection connection = new($"Data Source={File};Pooling=False"))
        {
            connection.Open();
            using SqliteCommand later = new("PRAGMA user_version = 5", connection);
            later.ExecuteNonQuery();
        }

        await using SqliteDocumentStorage old = Open();
        RecordStorageException refused = await Assert.ThrowsAsync<RecordStorageException>(async () => await old.LoadAsync(Work));
        Assert.Contains("layout 5", refused.Message, StringComparison.Ordinal);
        Assert.Contains("layout 5", await old.WriteAsync(Work, [Entry("a", isPending: true)]), StringComparison.Ordinal);
        Assert.NotNull(old.Fault);
    }

    private static StoredEntry Entry(string name, bool isPending, NetworkName? network = null)
    {
        DocumentEntry entry = DocumentEntry.Create(DhtKey.Plain(network ?? Work, name), RawJson.FromString(name), Alice, 1);
        return new(entry.Slot, new(entry, RecordProof.Unsigned), isPending);
    }

    private SqliteDocumentStorage Open() => SqliteDocumentStorage.Of(File, new() { Sync = DiskSync.Normal }, _warnings.Add);
}
