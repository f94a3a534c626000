using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

public sealed class ArchiveTests : IAsyncLifetime, IDisposable
{
    private readonly QueueStore _store = new();

    public async Task InitializeAsync()
    {
        await using SqliteDocumentStorage storage = _store.Open();
        await WriteAsync(storage, Block(2, eraseAt: 9, 1, 2), Block(4, eraseAt: 7, 3, 4));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Blocks_are_found_only_in_their_network_and_replaced_with_their_tags()
    {
        await using SqliteDocumentStorage storage = _store.Open();
        IQueueArchive archive = storage;
        Assert.Equal([1, 2, 3, 4], FindAll(archive));
        Assert.Equal([4L, 2L], archive.ListOldestBlocks(Work, limit: 5).Select(block => block.Number));
        Assert.Empty(archive.FindBlocks(NetworkName.Parse("other"), tag: 100));
        Assert.Equal([1L, 2L], Assert.Single(archive.ReadBlocks(Work, after: 0, limit: 1)).Rows.Select(row => row.Number));
        Assert.Equal([3L, 4L], Assert.Single(archive.ReadBlocks(Work, after: 2, limit: 5)).Rows.Select(row => row.Number));

        await WriteAsync(storage, Block(2, eraseAt: 9, 2), Block(4, eraseAt: 7));

        Assert.Equal([2], FindAll(archive));
        Assert.Equal(2, archive.ReadLastBlockNumber(Work));
    }

    [Theory]
    [InlineData("UPDATE queue_archive SET content = x'00' WHERE number = 2")]
    [InlineData("UPDATE queue_archive SET network = 'worm' WHERE number = 2")]
    [InlineData("UPDATE OR IGNORE queue_archive_tags SET block = 4")]
    public async Task Damage_fails_the_lookup_and_is_reported(string damage)
    {
        Use(connection => connection.Execute(damage));
        Assert.NotNull(DocumentFile.FindDamage(_store.File));
        await using SqliteDocumentStorage storage = _store.Open();
        IQueueArchive archive = storage;

        Assert.Throws<IOException>(() => archive.FindBlocks(Work, tag: 100));

        Assert.Contains("deduplication keys", Assert.Single(storage.Losses.Losses), StringComparison.Ordinal);
        Assert.Empty(archive.FindBlocks(Work, tag: 100));
    }

    [Theory]
    [InlineData("+")]
    [InlineData("-")]
    public async Task Key_with_a_damaged_tag_is_still_found_and_erased(string sign)
    {
        Use(connection => connection.Execute($"UPDATE queue_archive_tags SET tag = tag {sign} 1"));
        await using SqliteDocumentStorage storage = _store.Open();

        Assert.Equal([1, 2, 3, 4], FindAll(storage));
        await WriteAsync(storage, Block(4, eraseAt: 7));
        Assert.Equal([1, 2], FindAll(storage));
    }

    [Fact]
    public async Task Salvage_keeps_the_archive()
    {
        byte[] file = QueueStore.ReadShared(_store.File);
        Array.Clear(file, 0, SqliteFileOpener.PageBytes);
        _store.Reset(file);
        await using SqliteDocumentStorage storage = _store.Open();

        Assert.Equal([1, 2, 3, 4], FindAll(storage));
    }

    private static ArchiveBlock Block(long number, long eraseAt, params int[] rows) =>
        new(number, eraseAt, Array.ConvertAll(rows, row => new ArchivedRow(row, IdTag: 0, KeyTag: 100 * row, QueueStore.Message(row).Head)));

    private static int[] FindAll(IQueueArchive archive) => [.. Enumerable.Range(1, 5).Where(row => archive.FindBlocks(Work, 100 * row).Count > 0)];

    private static async Task WriteAsync(IQueueStorage storage, params ArchiveBlock[] blocks) =>
        Assert.Null(await storage.WriteQueueAsync(Work, [], mayUseReserve: true, blocks));

    private void Use(Action<SqliteConnection> action)
    {
        using SqliteConnection connection = new($"Data Source={_store.File};Pooling=False");
        connection.Open();
        action(connection);
    }
}
