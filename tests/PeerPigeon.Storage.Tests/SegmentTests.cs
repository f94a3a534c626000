using System.Buffers.Binary;
using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using SQLitePCL;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

[Trait("Tier", "Commit")]
public sealed class SegmentTests : IDisposable
{
    private const int Page = SqliteFileOpener.PageBytes;

    private readonly QueueStore _store = new();
    private readonly SortedDictionary<long, QueueRow> _model = [];
    private readonly List<string> _warnings = [];
    private Random _random = new(1);
    private long _lastRow;

    public void Dispose() => _store.Dispose();

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Random_changes_match_a_dictionary_also_after_a_restart(int seed)
    {
        _random = new(seed);
        using (DocumentFile file = Open())
        {
            for (var commit = 0; commit < 40; commit++)
            {
                QueueRow[] changes = [.. _model.Keys.Where(_ => _random.Next(3) == 0).Select(RandomChange), .. NewMessages(_random.Next(100))];
                _random.Shuffle(changes);
                Commit(file, changes);
                AssertMatches(file);
            }

            Assert.Equal(4, file.Database.Connection.Pragma("user_version"));
        }

        using DocumentFile reopened = Open();
        AssertMatches(reopened);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void First_message_raises_the_layout()
    {
        using DocumentFile file = Open();
        Assert.Equal(2, file.Database.Connection.Pragma("user_version"));

        Commit(file, NewMessages(1));

        Assert.Equal(4, file.Database.Connection.Pragma("user_version"));
    }

    [Fact]
    public void Failed_commit_changes_neither_a_segment_nor_the_layout()
    {
        using DocumentFile file = Open(maxBytes: 1 << 17);
        foreach (int layout in (int[])[2, 4])
        {
            QueueRow[] tooLarge = [.. _model.Keys.Take(3).Select(Deletion), .. NewMessages(2000)];
            Assert.Throws<SqliteException>(() => file.Queue.Commit(Work, tooLarge));
            AssertMatches(file);
            Assert.Equal(layout, file.Database.Connection.Pragma("user_version"));
            Commit(file, NewMessages(10));
        }
    }

    [Fact]
    public void Damaged_page_costs_only_its_segments_and_no_head_is_lost_silently()
    {
        using (DocumentFile file = Open())
            Commit(file, NewMessages(300));
        byte[] sound = File.ReadAllBytes(_store.File);

        for (var page = 0; page < sound.Length / Page; page++)
        {
            byte[] damaged = [.. sound];
            Array.Clear(damaged, page * Page, Page);
            _store.Reset(damaged);
            _warnings.Clear();

            using DocumentFile file = Open();
            IReadOnlyList<QueueRow> heads = file.Queue.Load(Work, after: 0);
            long[] withBody = [.. _model.Keys.Where(number => file.Queue.ReadBody(Work, number) is not null)];
            Assert.All(heads, row => Assert.Equal(_model[row.Number].Head, row.Head));
            Assert.All(withBody, number => Assert.Equal(_model[number].Body, file.Queue.ReadBody(Work, number)));
            Assert.True(heads.Count == _model.Count || _warnings.Count > 0, $"page {page + 1} was lost silently");
            Assert.InRange(_model.Count - heads.Count, 0, 4 * DeltaEncoding.MaxEntries);
            Assert.InRange(_model.Count - withBody.Length, 0, DeltaEncoding.MaxEntries);
        }
    }

    [Fact]
    public void Damaged_network_name_of_a_segment_is_corrected()
    {
        using (DocumentFile file = Open())
        {
            Commit(file, NewMessages(100));
            file.Database.Connection.Execute("UPDATE queue_heads SET network = 'worj' WHERE number = (SELECT min(number) FROM queue_heads)");
        }

        using DocumentFile reopened = Open();

        AssertMatches(reopened);
        Assert.Contains("corrected", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Write_over_a_damaged_segment_succeeds_and_reports_the_loss()
    {
        using DocumentFile file = Open();
        Commit(file, NewMessages(5));
        file.Database.Connection.Execute($"UPDATE {QueueTables.Heads} SET checksum = 0");
        file.Queue.ClearCaches();

        Commit(file, [new QueueRow(2, Similar(2, 200, 8)), Deletion(5)]);

        Assert.Equal(2, Assert.Single(file.Queue.Load(Work, after: 0)).Number);
        Assert.Contains("may be lost", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Message_in_a_burst_takes_less_than_half_a_statement_from_its_insertion_to_its_deletion()
    {
        using DocumentFile file = Open();
        Commit(file, NewMessages(2));
        var statements = 0;
        raw.sqlite3_trace(file.Database.Connection.Handle, (object _, string _) => statements++, null);

        QueueRow[] burst = NewMessages(64);
        Commit(file, burst);
        Commit(file, [.. burst.Select(row => row with { Body = [] })]);
        Commit(file, [.. burst.Select(row => Deletion(row.Number))]);

        Assert.InRange(statements, 1, burst.Length / 2);
    }

    private static QueueRow Deletion(long number) => new(number, Head: null, Body: []);

    private DocumentFile Open(long maxBytes = 1 << 30) => DocumentFile.Open(
        _store.File, new SqliteRecordOptions { Sync = DiskSync.Normal, MaxFileBytes = maxBytes }, new LossReport(_store.File, _warnings.Add));

    // Like the rows of real messages: an id near the start, equal fields, and a random end.
    private byte[] Similar(long number, int length, int randomBytes)
    {
        var bytes = new byte[length];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        _random.NextBytes(bytes.AsSpan(^randomBytes));
        return bytes;
    }

    private QueueRow[] NewMessages(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => ++_lastRow).Select(row => new QueueRow(row, Similar(row, 200, 8), Similar(row, 320, 170)))];

    private QueueRow RandomChange(long number) => _random.Next(8) switch
    {
        0 => new QueueRow(number, Similar(number, 200, _random.Next(201))),
        1 => new QueueRow(number, Similar(number, _random.Next(8, 1200), 8), Body: []),
        2 => new QueueRow(number, _model[number].Head, Similar(number, _random.Next(170, 6000), 170)),
        _ => Deletion(number),
    };

    private void Commit(DocumentFile file, QueueRow[] changes)
    {
        file.Queue.Commit(Work, changes);
        foreach (QueueRow change in changes)
        {
            byte[]? body = change.Body ?? _model.GetValueOrDefault(change.Number)?.Body;
            if (change.Head is null)
                _model.Remove(change.Number);
            else
                _model[change.Number] = change with { Body = body is [] ? null : body };
        }
    }

    private void AssertMatches(DocumentFile file)
    {
        long after = _random.NextInt64(_lastRow);
        Assert.Equal(_model.Keys, file.Queue.Load(Work, after: 0).Select(row => row.Number));
        Assert.Equal(_model.Keys.Where(number => number > after), file.Queue.Load(Work, after).Select(row => row.Number));
        foreach (long number in _model.Keys.SelectMany(number => new[] { number, number + 1 }))
        {
            QueueRow? expected = _model.GetValueOrDefault(number);
            Assert.True(file.Queue.ReadHead(Work, number).AsSpan().SequenceEqual(expected?.Head), $"head {number}");
            Assert.True(file.Queue.ReadBody(Work, number).AsSpan().SequenceEqual(expected?.Body), $"body {number}");
        }
    }
}
