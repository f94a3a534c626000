using System.Diagnostics.Metrics;
using PeerPigeon.Core;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

public class FullDiskTests
{
    [Fact]
    public async Task Commit_on_a_full_disk_fails_and_is_written_once_there_is_room()
    {
        using var directory = new StorageDirectory();
        string[] held;
        await using (SqliteRecordStorage storage = await directory.OpenAsync(new() { MaxFileBytes = 131_072 }))
        {
            IRecordStore store = await StoreAsync(storage);
            string? error = null;
            var number = 0;
            for (; error is null; number++)
            {
                Assert.InRange(number, 0, 100);
                store.Put(Record($"k{number}", new string('v', 5000)), Now);
                error = await store.CommitAsync();
            }

            Assert.Contains("no room", error, StringComparison.Ordinal);
            Assert.Contains(directory.File, error, StringComparison.Ordinal);
            Assert.NotNull(await store.CommitAsync());      // it is still not durable, and the commit still fails
            Assert.Equal(2, storage.Counters.Failures);

            // Repeating the record is not acknowledged merely because it is in memory.
            Assert.Equal(RecordVerdict.Same, store.Put(Record($"k{number - 1}", new string('v', 5000)), Now));
            Assert.NotNull(await store.CommitAsync());

            Assert.True(store.Remove(Record("k0").Record.Key) && store.Remove(Record("k1").Record.Key));
            Assert.Null(await store.CommitAsync());
            held = Show(store);
            Assert.Equal(number - 2, held.Length);
        }

        Assert.Equal(held, (await directory.ReopenAsync()).Records);
    }

    [Fact]
    public async Task Pending_changes_are_limited_while_the_disk_is_full()
    {
        using var directory = new StorageDirectory();
        await using SqliteRecordStorage storage = await directory.OpenAsync(new() { MaxFileBytes = 65_536, MaxPending = 3 });
        IRecordStore store = await StoreAsync(storage);
        RecordVerdict[] verdicts = [.. Enumerable.Range(0, 5).Select(i => store.Put(Record($"k{i}", new string('v', 60_000)), Now))];
        Assert.NotNull(await store.CommitAsync());
        Assert.Equal([RecordVerdict.Accept, RecordVerdict.Accept, RecordVerdict.Accept, RecordVerdict.Full, RecordVerdict.Full], verdicts);
        Assert.Equal(RecordVerdict.Full, store.Put(Record("k9"), Now));

        Assert.True(store.Remove(Record("k0").Record.Key) && store.Remove(Record("k1").Record.Key) && store.Remove(Record("k2").Record.Key));
        Assert.Null(await store.CommitAsync());
        await KeepAsync(store, Record("k9"));
    }

    [Fact]
    public async Task Expiry_is_a_pending_change_and_frees_space_with_the_next_commit()
    {
        using var directory = new StorageDirectory();
        await using SqliteRecordStorage storage = await directory.OpenAsync(new() { MaxPending = 3 });
        IRecordStore store = await StoreAsync(storage);
        foreach (string label in (string[])["a", "b", "c", "d"])
            await KeepAsync(store, Record(label, lifetime: 1000));

        Assert.Equal(4, store.Sweep(Now.AddSeconds(1)));
        Assert.Equal(RecordVerdict.Full, store.Put(Record("e"), Now));
        Assert.Null(await store.CommitAsync());
        await KeepAsync(store, Record("e"));
    }

    // Other tests may count meanwhile, so there may be more.
    [Fact]
    public async Task Metrics_count_transactions_and_failures()
    {
        long written = 0, failed = 0, rows = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Meter.Name == "PeerPigeon.Storage")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            if (instrument.Name == "peerpigeon.dht.store.rows")
                Interlocked.Add(ref rows, value);
            else if (instrument.Name == "peerpigeon.dht.store.commits")
                Interlocked.Add(ref tags[0].Value is "failed" ? ref failed : ref written, value);
        });
        listener.Start();
        using var directory = new StorageDirectory();
        await using SqliteRecordStorage storage = await directory.OpenAsync(new() { MaxFileBytes = 65_536 });
        IRecordStore store = await StoreAsync(storage);
        await KeepAsync(store, Record("a"));
        store.Put(Record("b", new string('v', 60_000)), Now);
        Assert.NotNull(await store.CommitAsync());

        Assert.True(Interlocked.Read(ref written) >= 1 && Interlocked.Read(ref failed) >= 1 && Interlocked.Read(ref rows) >= 1);
    }

    [Theory]
    [InlineData("missing/records.db")]
    [InlineData("file/records.db")]
    [InlineData(".")]
    public async Task Unwritable_path_is_rejected_with_its_name(string path)
    {
        using var directory = new StorageDirectory();
        File.WriteAllText(Path.Combine(directory.Path, "file"), "");
        string file = Path.Combine(directory.Path, path);
        var error = await Assert.ThrowsAsync<RecordStorageException>(() => SqliteRecordStorage.OpenAsync(file, new(), Now));
        Assert.Contains(Path.GetFullPath(file), error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_user_of_the_file_is_refused()
    {
        using var directory = new StorageDirectory();
        await using SqliteRecordStorage first = await directory.OpenAsync();
        await KeepAsync(await StoreAsync(first), Record("a"));
        var error = await Assert.ThrowsAsync<RecordStorageException>(() => directory.OpenAsync());
        Assert.Contains("open", error.Message, StringComparison.Ordinal);
        await KeepAsync(await StoreAsync(first), Record("b"));
    }
}
