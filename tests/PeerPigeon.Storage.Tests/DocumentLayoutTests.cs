using System.Text;
using PeerPigeon.Core;
using static PeerPigeon.Storage.Tests.DocumentFiles;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

public sealed class DocumentLayoutTests : IDisposable
{
    private readonly StorageDirectory _directory = new();
    private readonly List<string> _warnings = [];

    private string Path => System.IO.Path.Combine(_directory.Path, SqliteDocumentStorage.FileName);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Layout_1_is_migrated_whole_and_shrinks_also_when_it_is_at_its_limit()
    {
        StoredEntry[] rows = [.. Enumerable.Range(0, 200).Select(i => Row($"d{i}", new string('x', 1000)) with { IsPending = i % 2 == 0 })];
        await WriteAsync(Path, "0.2.0", rows);
        long before = new FileInfo(Path).Length;

        await using (SqliteDocumentStorage storage = Open(before))
            Assert.Equal(rows.Select(Show).Order(), (await storage.LoadAsync(Work)).Select(Show).Order());

        Assert.InRange(new FileInfo(Path).Length, 1, before / 2);
        await using SqliteDocumentStorage again = Open();
        Assert.Equal(rows.Length, (await again.LoadAsync(Work)).Count);
        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task A_changed_byte_is_found_in_an_entry_and_in_an_index()
    {
        StoredEntry[] rows = [Row("a", "price 100"), Row("b", "sound") with { Index = "index 100"u8.ToArray() }];
        await using (SqliteDocumentStorage storage = Open())
            Assert.Null(await storage.WriteAsync(Work, rows));
        string content = Encoding.Latin1.GetString(await File.ReadAllBytesAsync(Path));
        await File.WriteAllBytesAsync(Path, Encoding.Latin1.GetBytes(content.Replace(" 100", " 900", StringComparison.Ordinal)));
        (ulong damaged, ulong sound) = (DocumentSlots.NumberOf(rows[0].Slot), DocumentSlots.NumberOf(rows[1].Slot));

        await using IIndexedDocumentStorage again = Open();

        Assert.Empty((await again.LoadIndexAsync(Work)).Single(row => row.Number == sound).Index);
        Assert.Equal([damaged], await again.FindDamagedAsync(Work));
        Assert.Null(again.Read(Work, damaged));
        Assert.Equal(Show(rows[1]), Show(again.Read(Work, sound)!));
        Assert.Equal(sound, Assert.Single(await again.LoadIndexAsync(Work)).Number);
        Assert.Contains("damaged rows", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queue_rows_keep_their_bodies_across_updates_and_damage_is_found()
    {
        await using (SqliteDocumentStorage storage = Open())
        {
            IQueueStorage queue = storage;
            Assert.Empty(await queue.LoadQueueAsync(Work));
            QueueRow[] rows = [new(1, [1], [11]), new(2, [2], [22]), new(3, [.. "head 100"u8], [.. "body 100"u8]), new(4, [4], [44])];
            Assert.Null(await queue.WriteQueueAsync(Work, rows, mayUseReserve: false));
            Assert.Null(await queue.WriteQueueAsync(Work, [new(1, [9]), new(2, [2], []), new(4, Head: null, [])], mayUseReserve: true));
        }

        string content = Encoding.Latin1.GetString(await File.ReadAllBytesAsync(Path));
        await File.WriteAllBytesAsync(Path, Encoding.Latin1.GetBytes(content.Replace(" 100", " 900", StringComparison.Ordinal)));
        await using SqliteDocumentStorage reopened = Open();
        IQueueStorage again = reopened;
        Assert.Equal([[9], [2], []], (await again.LoadQueueAsync(Work)).Select(row => row.Head));
        Assert.Equal([[11], null, null, null], Enumerable.Range(1, 4).Select(number => again.ReadQueueBody(Work, number)));
    }

    [Fact]
    public async Task A_full_file_refuses_new_queue_rows_whole_and_accepts_those_that_drain_it()
    {
        await using SqliteDocumentStorage storage = Open(maxBytes: 65_536);
        IQueueStorage queue = storage;
        QueueRow[] tooLarge = [new(1, [1]), new(2, [2], new byte[100_000])];
        Assert.Contains("dht.store.file-bytes", await queue.WriteQueueAsync(Work, tooLarge, mayUseReserve: false), StringComparison.Ordinal);
        Assert.Empty(await queue.LoadQueueAsync(Work));
        Assert.Null(await queue.WriteQueueAsync(Work, tooLarge, mayUseReserve: true));
        Assert.Equal(100_000, queue.ReadQueueBody(Work, 2)!.Length);
    }

    [Fact]
    public async Task A_file_at_its_limit_names_the_setting_and_accepts_deletions()
    {
        await using SqliteDocumentStorage storage = Open(maxBytes: 65_536);
        string? error = null;
        for (var i = 0; error is null; i++)
            error = await storage.WriteAsync(Work, [Row($"d{i}", "small")]);

        Assert.Contains("dht.store.file-bytes", error, StringComparison.Ordinal);
        Assert.Null(await storage.WriteAsync(Work, [.. Enumerable.Range(0, 100).Select(i => Row($"tombstone {i}", value: null))]));
        Assert.Contains("nearly reached its limit", storage.Shortage?.Detail, StringComparison.Ordinal);
        Assert.Contains("dht.store.file-bytes", ((IQueueArchive)storage).KeyShortage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_deletions_are_written_while_the_disk_reserve_is_unavailable()
    {
        await using SqliteDocumentStorage storage = Open();
        Directory.CreateDirectory($"{Path}.reserve");      // which no file can replace

        Assert.NotNull(await storage.WriteAsync(Work, [Row("a", "value")]));
        Assert.Null(await storage.WriteAsync(Work, [Row("a", value: null)]));
        Directory.Delete($"{Path}.reserve");
        Assert.Null(await storage.WriteAsync(Work, [Row("a", "value")]));
    }

    private SqliteDocumentStorage Open(long maxBytes = 1 << 30) =>
        SqliteDocumentStorage.Of(Path, new() { Sync = DiskSync.Normal, MaxFileBytes = maxBytes }, _warnings.Add);
}
