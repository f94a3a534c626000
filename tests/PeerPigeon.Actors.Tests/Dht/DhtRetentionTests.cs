using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>When a peer erases its copy of a record.</summary>
public sealed class DhtRetentionTests : IDisposable
{
    private const double Day = 86_400;

    private readonly MemoryRecordStorage _disk = new();
    private readonly DhtBench _bench;

    public DhtRetentionTests() => _bench = new("dht.shards = 1, dht.store.records = 16", _disk);

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public async Task Start_after_a_write_with_a_clock_that_is_ahead_erases_nothing(int daysAhead)
    {
        await StartWithAsync(Stored("before", secondsAgo: (daysAhead * Day) + 60), Stored("wrong", secondsAgo: 10));

        _bench.Advance(3600);

        Assert.Equal(["before", "wrong"], await LabelsAsync());
    }

    [Theory]
    [InlineData(null)]
    [InlineData(30)]
    [InlineData(0)]
    public async Task Full_shard_erases_by_its_clock_only_if_the_members_agree(int? memberDaysBehind)
    {
        await StartWithAsync([.. Enumerable.Range(0, 16).Select(number => Stored($"k{number}", secondsAgo: 30 * Day))]);
        var clock = _bench.Actors.Time.Scheduler;
        if (memberDaysBehind is { } days)
            _bench.Actors.Mesh.Clocks.Add(Peer(1), clock.Now.AddDays(-days).ToUnixTimeMilliseconds(), _bench.Actors.Clock);

        Probe put = _bench.Put("new", "v");

        Assert.Equal(memberDaysBehind == 0 ? null : MeshErrors.StoreFull, put.All<MeshProtocol.Refused>().SingleOrDefault()?.Code);
        Assert.Equal(memberDaysBehind == 0 ? 1 : 16, (await LabelsAsync()).Length);
    }

    [Fact]
    public async Task Full_shard_that_knows_no_other_clock_believes_that_of_a_publisher()
    {
        await StartWithAsync([.. Enumerable.Range(0, 16).Select(number => Stored($"k{number}", secondsAgo: 30 * Day))]);

        _bench.Receive(Peer(1), new RecordMessage.Store(2, [_bench.Record("team:new", "v", Peer(1)).Encode()]));

        Assert.Equal(["new"], await LabelsAsync());
    }

    [Fact]
    public void Full_shard_makes_room_as_soon_as_its_running_time_confirms_an_expiry()
    {
        for (var number = 0; number < 16; number++)
            _bench.Ask(new DhtProtocol.Put($"k{number}", RawJson.From(1), new() { TimeToLive = TimeSpan.FromMinutes(1) }));
        _bench.Actors.Time.Scheduler.WallClockStep = TimeSpan.FromDays(30);
        _bench.Put("new", "v").Only<MeshProtocol.Refused>();
        _bench.Actors.Time.Scheduler.WallClockStep = TimeSpan.Zero;

        _bench.Advance(61);

        _bench.Put("new", "v").Only<DhtProtocol.PutDone>();
    }

    [Fact]
    public async Task Peer_that_never_runs_for_a_day_still_erases_old_records()
    {
        await StartWithAsync([.. Enumerable.Range(0, 5).Select(days => Stored($"day-{days}", secondsAgo: days * Day))]);

        Assert.Equal(["day-0", "day-1"], await LabelsAsync());
    }

    [Fact]
    public async Task Record_that_is_written_after_the_start_is_erased_when_its_time_has_passed()
    {
        await StartWithAsync(Stored("before", secondsAgo: Day / 2));
        _bench.Ask(new DhtProtocol.Put("brief", RawJson.From(1), new() { TimeToLive = TimeSpan.FromMinutes(1) })).Only<DhtProtocol.PutDone>();

        _bench.Advance(600);

        Assert.Equal(["before"], await LabelsAsync());
    }

    [Fact]
    public async Task Publisher_fetches_its_damaged_record_again_instead_of_renewing_it()
    {
        DhtRecord intact = _bench.Actors.Mesh.Ports.Key!.Sign(Stored("a", secondsAgo: Day / 2).Record);
        DhtRecord damaged = DhtRecord.Create(intact.Key, RawJson.FromString("w"), intact.Publisher, intact.Timestamp).With(intact.Signature);
        await StartWithAsync(new ProvenRecord(damaged, new(ProofLevel.Verified, intact.Publisher)) { NeedsCheck = true });
        List<string> warnings = _bench.Actors.Warnings();
        _bench.Know(Peer(1));

        Pass(request => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, intact.Encode(), []),
            RecordMessage.Digest digest => new RecordMessage.Lacking(digest.Request, [0], [], []),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [0], [], []),
            _ => null,
        });

        DhtRecord held = Assert.Single((await OpenAsync()).Records()).Record;
        Assert.Equal((intact.Value, true), (held.Value, held.IsRenewal));
        Assert.Contains("damaged", Assert.Single(warnings), StringComparison.Ordinal);
    }

    // A member that sends a record may be a reader that repairs it, or may be handing it over itself.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Record_is_handed_over_only_to_members_that_have_acknowledged_it(bool sendsDigest)
    {
        PeerId[] members = [.. Enumerable.Range(1, 12).Select(Peer)];
        Holders holders = new(_bench.Actors.Self, members);
        PeerId publisher = Peer(0x20);
        DhtRecord record = Enumerable.Range(0, 100).Select(number => _bench.Record($"team:k{number}", "v", publisher))
            .First(one => !holders.Responsible(one.Key.Position, DhtSettings.Replicas, publisher).Contains(holders.Self));
        RecordEntry entry = new(record.StoredKey, record.Timestamp, publisher, new ProvenRecord(record, RecordProof.Unsigned).Mark);
        _bench.Know(members);
        _bench.Receive(publisher, new RecordMessage.Store(1, [record.Encode()]));
        foreach (PeerId holder in holders.Responsible(record.Key.Position, DhtSettings.Replicas, publisher))
            _bench.Receive(holder, sendsDigest ? new RecordMessage.Digest(2, [entry]) : new RecordMessage.Store(2, [record.Encode()]));

        Pass(request => request switch
        {
            RecordMessage.Digest digest => new RecordMessage.Lacking(digest.Request, [], [0], []),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [], [0], []),
            _ => null,
        });
        Assert.True(IsStored());

        Pass(request => request is RecordMessage.Digest digest ? new RecordMessage.Lacking(digest.Request, [0], [], []) : null);
        Assert.False(IsStored());

        bool IsStored()
        {
            _bench.Receive(members[0], new RecordMessage.Find(3, record.StoredKey));
            return !_bench.Requests().Select(sent => sent.Message).OfType<RecordMessage.Found>().Single().Record.IsAbsent;
        }
    }

    private void Pass(Func<RecordMessage, RecordMessage?> answer)
    {
        for (var second = 0; second < 700; second++)
        {
            _bench.Advance(1);
            _bench.AnswerAll((_, request) => answer(request));
        }
    }

    private ProvenRecord Stored(string label, double secondsAgo) =>
        new(_bench.Record(DhtBench.Plain(label), "v", _bench.Actors.Self, -secondsAgo), RecordProof.Unsigned);

    private async Task StartWithAsync(params ProvenRecord[] records)
    {
        Array.ForEach(records, (await OpenAsync()).Restore);
        _bench.Receive(Peer(1), new RecordMessage.Store(1, [Stored("expired", secondsAgo: 2 * Day).Record.Encode()]));      // opens the shard
    }

    private async Task<string[]> LabelsAsync() =>
        [.. (await OpenAsync()).Records().Select(held => held.Record.Key.Label).Order(StringComparer.Ordinal)];

    private async Task<MemoryRecordStore> OpenAsync() => (MemoryRecordStore)await _disk.OpenAsync(new(Team), new(), DateTimeOffset.UnixEpoch);
}
