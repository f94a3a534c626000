using PeerPigeon.Core;
using static PeerPigeon.Storage.Tests.QueueStore;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

/// <summary>What other programs do to a database while it is open.</summary>
[Trait("Tier", "Commit")]
public sealed class OverwriteTests : IDisposable
{
    private readonly QueueStore _queue = new();
    private readonly StorageDirectory _records = new();

    public void Dispose()
    {
        _queue.Dispose();
        _records.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_over_the_file_refuses_writes_stays_unchanged_and_is_reported_by_the_next_start(bool isUsedAfterwards)
    {
        await using (SqliteDocumentStorage storage = _queue.Open())
            await AddAsync(storage, 1);
        byte[] copy = ReadShared(_queue.File);
        await using (SqliteDocumentStorage storage = _queue.Open())
        {
            await AddAsync(storage, 2);
            await (await storage.TakeSnapshotAsync()).DisposeAsync();      // makes a checkpoint
            await AddAsync(storage, 3);
            Assert.Equal(copy.Length, ReadShared(_queue.File).Length);

            Overwrite(_queue.File, copy);

            if (isUsedAfterwards)
            {
                await AssertRefusedAsync(storage);
                await Assert.ThrowsAsync<RecordStorageException>(storage.TakeSnapshotAsync);
            }
        }

        Assert.Equal(copy, ReadShared(_queue.File));
        Found found = await _queue.ReopenAsync();
        Assert.Equal([1], found.Whole);
        Assert.Collection(
            found.Losses,
            loss => Assert.Contains("while it was in use", loss, StringComparison.Ordinal),
            loss => Assert.Contains("the log was moved", loss, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Copy_over_both_the_file_and_its_log_is_reported_by_the_next_start()
    {
        await using (SqliteDocumentStorage storage = _queue.Open())
        {
            await AddAsync(storage, 1);
            (byte[] file, byte[] log) = (ReadShared(_queue.File), ReadShared(_queue.Log));
            await AddAsync(storage, 2);
            await (await storage.TakeSnapshotAsync()).DisposeAsync();      // makes a checkpoint
            await AddAsync(storage, 3);

            Overwrite(_queue.File, file);
            Overwrite(_queue.Log, log);
        }

        Found found = await _queue.ReopenAsync();
        Assert.Equal([1], found.Whole);
        Assert.Contains("while it was in use", Assert.Single(found.Losses), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copy_over_the_log_refuses_writes()
    {
        await using (SqliteDocumentStorage storage = _queue.Open())
        {
            await AddAsync(storage, 1);
            byte[] copy = ReadShared(_queue.Log);
            await AddAsync(storage, Enumerable.Range(2, 100));

            Overwrite(_queue.Log, copy);

            await AssertRefusedAsync(storage);
        }

        Assert.NotEmpty((await _queue.ReopenAsync()).Losses);
    }

    [Fact]
    public async Task File_times_readers_checkpoints_and_a_copy_of_the_same_content_raise_no_alarm()
    {
        await using (SqliteDocumentStorage storage = _queue.Open())
        {
            for (var round = 0; round < 4; round++)
            {
                await AddAsync(storage, Enumerable.Range(100, 4000));
                await RemoveAsync(storage, Enumerable.Range(100, 4000));
                foreach (string file in new[] { _queue.File, _queue.Log })
                {
                    Overwrite(file, ReadShared(file));
                    File.SetLastWriteTimeUtc(file, Now.AddYears(round % 2 == 0 ? 10 : -10).UtcDateTime);
                }

                await AddAsync(storage, round);
            }
        }

        Found found = await _queue.ReopenAsync();
        Assert.Equal([0, 1, 2, 3], found.Whole);
        Assert.Empty(found.Losses);
    }

    [UnixTheory("the deletion of an open file")]
    [InlineData("deleted")]
    [InlineData("overwritten")]
    public async Task Record_is_not_confirmed_after_its_file_was(string fate)
    {
        await _records.ReopenAsync();
        byte[] copy = ReadShared(_records.File);
        await _records.ReopenAsync();
        await using (SqliteRecordStorage storage = await _records.OpenAsync())
        {
            IRecordStore store = await StoreAsync(storage);
            await KeepAsync(store, Record("a"));
            if (fate == "deleted")
                File.Delete(_records.File);
            else
                Overwrite(_records.File, copy);

            store.Put(Record("b"), Now);

            Assert.Contains($"was {fate}", await store.CommitAsync(), StringComparison.Ordinal);
            Assert.NotNull(storage.Fault);
        }

        Assert.Contains("may be lost", (await _records.ReopenAsync()).Warning, StringComparison.Ordinal);
    }

    private static async Task AssertRefusedAsync(IQueueStorage storage) =>
        Assert.Contains("overwritten", await storage.WriteQueueAsync(Work, [Message(999)], mayUseReserve: true), StringComparison.Ordinal);

    private static void Overwrite(string file, byte[] content)
    {
        using FileStream stream = new(file, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        stream.Write(content);
    }
}
