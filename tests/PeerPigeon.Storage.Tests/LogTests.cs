using Microsoft.Data.Sqlite;
using static PeerPigeon.Storage.Tests.QueueStore;

namespace PeerPigeon.Storage.Tests;

/// <summary>The write-ahead log that a crash leaves behind, and checkpoints.</summary>
[Trait("Tier", "Commit")]
public sealed class LogTests : IDisposable
{
    private const int Header = 32, Frame = 24 + SqliteFileOpener.PageBytes, Count = 12;

    private readonly QueueStore _store = new();

    // The commit counts before and after the last commit of CrashAsync.
    private byte[] _countBefore = [], _count = [];

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(3, 9)]      // the page number, which can cost the nine bodies that fit into a page
    [InlineData(9, 0)]      // the salt
    [InlineData(17, 0)]      // the checksum
    [InlineData(4000, 1)]      // the content
    public async Task Flipped_bit_in_any_frame_before_the_last_commit_is_reported_and_spares_later_commits(int position, int atMostLost)
    {
        (byte[] file, byte[] log, int lastCommitAt) = await CrashAsync();
        for (int frame = Header; frame < lastCommitAt; frame += Frame)
        {
            byte[] damaged = [.. log];
            damaged[frame + position] ^= 1;
            _store.Reset(file, damaged);

            Found found = await _store.ReopenAsync();

            Assert.Single(found.Losses);
            Assert.True(found.Whole.Length >= Count - atMostLost, $"frame {frame / Frame} left {found.Whole.Length} messages");
            Assert.Equal(file, File.ReadAllBytes($"{_store.File}.damaged-1"));
            Assert.Equal(damaged, File.ReadAllBytes($"{_store.File}.damaged-1-wal"));
        }
    }

    [Theory]
    [InlineData(0, 4)]
    [InlineData(16, 4)]
    [InlineData(0, 4096)]
    public async Task Damaged_header_of_the_log_is_reported_and_costs_nothing(int start, int length)
    {
        (byte[] file, byte[] log, _) = await CrashAsync();
        Array.Clear(log, start, length);
        _store.Reset(file, log);

        Found found = await _store.ReopenAsync();

        Assert.Equal((Count, 1), (found.Whole.Length, found.Losses.Length));
    }

    [Fact]
    public async Task Torn_last_commit_is_not_a_loss()
    {
        (byte[] file, byte[] log, int lastCommitAt) = await CrashAsync();
        for (int frame = lastCommitAt; frame < log.Length; frame += Frame)
        {
            // A disk may write the blocks of one flush in any order.
            foreach (byte[] torn in (byte[][])[log[..(frame + 100)], [.. log[..frame], .. new byte[Frame], .. log[(frame + Frame)..]]])
            {
                _store.Reset(file, torn, _countBefore);

                Found found = await _store.ReopenAsync();

                Assert.Equal((Count - 1, 0), (found.Whole.Length, found.Losses.Length));
            }
        }
    }

    [Theory]
    [InlineData(3)]      // the page number
    [InlineData(7)]      // the commit mark
    [InlineData(9)]      // the salt
    [InlineData(17)]      // the checksum
    [InlineData(4000)]      // the content
    [InlineData(null)]      // the whole frame
    public async Task Damage_to_the_last_confirmed_commit_is_reported_and_spares_earlier_commits(int? position)
    {
        (byte[] file, byte[] log, int lastCommitAt) = await CrashAsync();
        var recovered = 0;
        for (int frame = lastCommitAt; frame < log.Length; frame += Frame)
        {
            byte[] damaged = [.. log];
            if (position is { } at)
                damaged[frame + at] ^= 1;
            else
                Array.Clear(damaged, frame, Frame);
            _store.Reset(file, damaged, _count);

            Found found = await _store.ReopenAsync();

            Assert.Single(found.Losses);
            Assert.Empty(Enumerable.Range(1, Count - 1).Except(found.Whole));
            recovered += found.Whole.Length - (Count - 1);
        }

        Assert.True(recovered > 0, "the intact frames of the last commit were not used");
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(50, 3)]
    [InlineData(99, Count - 1)]
    public async Task Log_that_has_lost_confirmed_commits_is_reported_once(int percent, int atLeast)
    {
        (byte[] file, byte[] log, _) = await CrashAsync();
        _store.Reset(file, percent == 0 ? null : log[..(log.Length * percent / 100)], _count);

        Found found = await _store.ReopenAsync();

        Assert.Single(found.Losses);
        Assert.InRange(found.Whole.Length, atLeast, Count);
        File.Delete(_store.File + LossReport.Extension);
        Assert.Empty((await _store.ReopenAsync()).Losses);
    }

    [Fact]
    public async Task Commit_count_is_void_if_it_is_damaged_or_another_program_has_merged_the_log()
    {
        (byte[] file, byte[] log, _) = await CrashAsync();
        _store.Reset(file, log, _count);
        using (SqliteConnection connection = new($"Data Source={_store.File};Pooling=False"))
        {
            connection.Open();
            connection.Execute("PRAGMA wal_checkpoint(TRUNCATE)");
        }

        Assert.Empty((await _store.ReopenAsync()).Losses);

        _count[8] ^= 1;
        _store.Reset(file, log, _count);
        Assert.Empty((await _store.ReopenAsync()).Losses);
    }

    [Fact]
    public async Task Writes_that_change_nothing_are_not_counted()
    {
        using QueueStore copy = new();
        await using SqliteDocumentStorage storage = _store.Open();
        await AddAsync(storage, 1);
        await RemoveAsync(storage, [2]);
        (byte[] file, byte[] log) = _store.Capture();
        copy.Reset(file, log, _store.CaptureCount());

        Assert.Empty((await copy.ReopenAsync()).Losses);
    }

    [Fact]
    public async Task Crash_during_a_checkpoint_is_not_a_loss()
    {
        (byte[] before, byte[] log, _) = await CrashAsync();
        _store.Reset(before, log);
        using (SqliteConnection connection = new($"Data Source={_store.File};Pooling=False"))
        {
            connection.Open();
            connection.Execute("PRAGMA wal_checkpoint(TRUNCATE)");
        }

        byte[] after = File.ReadAllBytes(_store.File);
        for (var written = 0; written <= after.Length; written += SqliteFileOpener.PageBytes)
        {
            _store.Reset([.. after[..written], .. before.Skip(written)], log, _count);

            Found found = await _store.ReopenAsync();

            Assert.Equal((Count, 0), (found.Whole.Length, found.Losses.Length));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Log_of_another_state_is_set_aside(bool isLogNewer)
    {
        (byte[] File, byte[] Log) old, recent;
        await using (SqliteDocumentStorage storage = _store.Open())
        {
            await AddAsync(storage, 1, 2);
            old = _store.Capture();
        }

        old.File = File.ReadAllBytes(_store.File);
        await using (SqliteDocumentStorage storage = _store.Open())
            await AddAsync(storage, 3);
        await using (SqliteDocumentStorage storage = _store.Open())
        {
            await AddAsync(storage, 4);
            recent = _store.Capture();
        }

        byte[] log = isLogNewer ? recent.Log : old.Log;
        _store.Reset(isLogNewer ? old.File : recent.File, log);

        Found found = await _store.ReopenAsync();

        Assert.Equal(isLogNewer ? [1, 2] : [1, 2, 3], found.Whole);
        Assert.Contains("another state", Assert.Single(found.Losses), StringComparison.Ordinal);
        Assert.Equal(log, File.ReadAllBytes($"{_store.File}.damaged-1-wal"));
    }

    [Fact]
    public async Task Damaged_file_is_salvaged_without_the_log_of_another_state()
    {
        byte[] log;
        await using (SqliteDocumentStorage storage = _store.Open())
        {
            await AddAsync(storage, 1, 2);
            log = _store.Capture().Log;
        }

        await using (SqliteDocumentStorage storage = _store.Open())
            await AddAsync(storage, Enumerable.Range(3, 58));
        byte[] damaged = File.ReadAllBytes(_store.File);
        Array.Clear(damaged, SqliteFileOpener.PageBytes, SqliteFileOpener.PageBytes);      // the pointer map, which has no rows
        _store.Reset(damaged, log);

        Found found = await _store.ReopenAsync();

        Assert.Equal(Enumerable.Range(1, 60), found.Whole);
        Assert.Contains("another state", Assert.Single(found.Losses), StringComparison.Ordinal);
        Assert.Equal(log, File.ReadAllBytes($"{_store.File}.damaged-1-wal"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Log_of_an_earlier_version_is_replayed_unless_it_does_not_fit(bool fits)
    {
        await using (SqliteDocumentStorage storage = _store.Open())
            await AddAsync(storage, Enumerable.Range(1, 5));
        byte[] backup = File.ReadAllBytes(_store.File);
        await using (SqliteDocumentStorage storage = _store.Open())
            await AddAsync(storage, Enumerable.Range(6, 95));
        (byte[] File, byte[] Log) crashed;
        using (SqliteConnection connection = new($"Data Source={_store.File};Pooling=False"))
        {
            connection.Open();
            connection.Execute("DELETE FROM queue_heads WHERE number > 50");
            crashed = _store.Capture();
        }

        _store.Reset(fits ? crashed.File : backup, crashed.Log);

        Found found = await _store.ReopenAsync();

        Assert.Equal(fits ? (50, 0) : (5, 1), (found.Whole.Length, found.Losses.Length));
    }

    [Fact]
    public async Task Idle_storage_empties_its_log()
    {
        (byte[] File, byte[] Log) idle;
        await using (SqliteDocumentStorage storage = _store.Open(idleDelay: TimeSpan.FromMilliseconds(1)))
        {
            await AddAsync(storage, 1, 2, 3);
            using CancellationTokenSource hang = new(TimeSpan.FromMinutes(1));
            while (new FileInfo(_store.Log).Length != Header + Frame)
                await Task.Delay(5, hang.Token);
            idle = _store.Capture();
        }

        _store.Reset(idle.File);
        Found found = await _store.ReopenAsync();
        Assert.Equal([1, 2, 3], found.Whole);
    }

    [Fact]
    public async Task Log_stays_bounded_and_every_crash_point_reopens_without_a_report()
    {
        using QueueStore copy = new();
        await using SqliteDocumentStorage storage = _store.Open();
        for (var round = 0; round < 12; round++)
        {
            await AddAsync(storage, Enumerable.Range((round * 150) + 1, 150).Select(number => number * 10));
            (byte[] file, byte[] log) = _store.Capture();
            copy.Reset(file, log, _store.CaptureCount());

            Found found = await copy.ReopenAsync();

            Assert.Equal(((round + 1) * 150, 0), (found.Whole.Length, found.Losses.Length));
            Assert.InRange(log.Length, 1, 2 * SqliteFileOpener.LogBytes);
        }
    }

    [Fact]
    public async Task Snapshots_do_not_change_while_writes_continue()
    {
        using QueueStore copy = new();
        await using SqliteDocumentStorage storage = _store.Open();
        await AddAsync(storage, 1, 2);
        await using DatabaseSnapshot first = await storage.TakeSnapshotAsync();
        await AddAsync(storage, 3);
        await using DatabaseSnapshot second = await storage.TakeSnapshotAsync();
        int[] many = [.. Enumerable.Range(1, 800).Select(number => number * 10)];
        await AddAsync(storage, many);
        await RemoveAsync(storage, [1, .. many]);

        foreach ((DatabaseSnapshot snapshot, int[] expected) in (IEnumerable<(DatabaseSnapshot, int[])>)[(first, [1, 2]), (second, [1, 2, 3])])
        {
            await snapshot.CheckAsync(storage.Losses);
            using MemoryStream bytes = new();
            await snapshot.CopyToAsync(bytes);
            copy.Reset(bytes.ToArray());
            Found found = await copy.ReopenAsync();
            Assert.Equal(expected, found.Whole);
            Assert.Empty(found.Losses.Concat(storage.Losses.Losses));
        }
    }

    [Fact]
    public async Task Snapshot_fails_when_its_storage_closes()
    {
        SqliteDocumentStorage storage = _store.Open();
        await using DatabaseSnapshot snapshot = await storage.TakeSnapshotAsync();
        await storage.DisposeAsync();

        Assert.Contains("stopping", Assert.Throws<IOException>(() => snapshot.ReadByte()).Message, StringComparison.Ordinal);
    }

    private async Task<(byte[] File, byte[] Log, int LastCommitAt)> CrashAsync()
    {
        await using (SqliteDocumentStorage first = _store.Open())
            await AddAsync(first, 1);
        await using SqliteDocumentStorage storage = _store.Open();
        for (var number = 2; number < Count; number++)
            await AddAsync(storage, number);
        int lastCommitAt = _store.Capture().Log.Length;
        _countBefore = _store.CaptureCount();
        await AddAsync(storage, Count);
        _count = _store.CaptureCount();
        (byte[] file, byte[] log) = _store.Capture();
        return (file, log, lastCommitAt);
    }
}
