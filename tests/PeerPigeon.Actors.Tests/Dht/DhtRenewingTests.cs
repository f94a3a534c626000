using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A publisher renews its records before they expire, and never overwrites later writes or deletions of other peers.</summary>
public sealed class DhtRenewingTests : IDisposable
{
    private readonly DhtBench _bench = new();
    private readonly PeerId[] _members = [.. Enumerable.Range(1, 3).Select(Peer)];

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Isolated_publisher_renews_its_record_only_just_before_it_expires()
    {
        _bench.Put("a", "one");
        DhtRecord first = Held();

        _bench.Advance(TimeSpan.FromHours(23.5).TotalSeconds);
        Assert.Equal(first.Timestamp, Held().Timestamp);

        _bench.Advance(TimeSpan.FromHours(30).TotalSeconds);
        DhtRecord renewed = Held();
        Assert.Equal((true, first.Timestamp, first.Value), (renewed.IsRenewal, renewed.Written, renewed.Value));
        Assert.True(renewed.Timestamp > first.Timestamp);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Publisher_returning_after_days_does_not_resurrect_overwritten_or_deleted_records(bool isDeleted)
    {
        _bench.Put("a", "one");
        _bench.Advance(TimeSpan.FromHours(20).TotalSeconds);
        DhtRecord later = isDeleted ? DhtRecord.Tombstone(Held().Key, _members[0], Clock()) : _bench.Record("team:a", "two", _members[0]);
        _bench.Advance(TimeSpan.FromHours(10).TotalSeconds);
        Assert.True(Held().IsRenewal);

        _bench.Know(_members);
        Probe reader = _bench.Get("a");
        _bench.AnswerAll((_, request) => request is RecordMessage.Find find ? new RecordMessage.Found(find.Request, later.Encode(), []) : null);

        Assert.Equal(isDeleted ? null : "two", (string?)reader.Only<DhtProtocol.Got>().Record?.Record.Value.ToToken());
        _bench.Receive(_members[0], new RecordMessage.Find(1, "team:a"));
        RecordMessage.Found kept = _bench.Requests().Select(sent => sent.Message).OfType<RecordMessage.Found>().Single();
        Assert.Equal(later.Encode().ToString(), kept.Record.ToString());
    }

    [Fact]
    public void Record_is_not_renewed_while_a_member_that_may_have_a_newer_one_is_excluded()
    {
        _bench.Know(_members);
        _bench.Put("a", "one");
        _bench.AnswerAll(Agree);
        DhtRecord first = Held(Agree);
        Pass(TimeSpan.FromHours(8), TimeSpan.FromMinutes(1), (peer, request) => peer == _members[2] ? null : Agree(peer, request));
        Pass(TimeSpan.FromMinutes(20), TimeSpan.FromSeconds(0.5), (peer, request) => peer == _members[2] ? null : Agree(peer, request));

        Assert.Equal(first.Timestamp, Held(Agree).Timestamp);
    }

    [Fact]
    public void Write_over_a_future_dated_renewal_supersedes_it_and_keeps_its_own_write_time()
    {
        _bench.Know(_members);
        DhtRecord renewal = _bench.Record("team:a", "one", _members[0], secondsAhead: -60).Renew(Clock() + 240_000);
        _bench.Receive(_members[0], new RecordMessage.Store(1, [renewal.Encode()]));
        _bench.Requests();

        _bench.Put("a", "two");
        _bench.AnswerAll(Agree);

        DhtRecord now = Held(Agree);
        Assert.Equal(("two", renewal.Timestamp + 1), ((string?)now.Value.ToToken(), now.Timestamp));
        Assert.InRange(now.Written, Clock() - 10_000, Clock());
    }

    [Fact]
    public void Full_record_is_requested_when_its_digest_is_older_only_than_a_renewal_timestamp()
    {
        _bench.Know(_members);
        DhtRecord first = _bench.Record("team:a", "one", _members[0]);
        _bench.Advance(60);
        DhtRecord second = _bench.Record("team:a", "two", _members[1]);
        _bench.Advance(60);
        _bench.Receive(_members[0], new RecordMessage.Store(1, [first.Renew(Clock()).Encode()]));
        _bench.Requests();

        var proven = new ProvenRecord(second, RecordProof.Unsigned);
        _bench.Receive(_members[1], new RecordMessage.Digest(2, [new("team:a", second.Timestamp, second.Publisher, proven.Mark)]));

        RecordMessage.Lacking answer = _bench.Requests().Select(sent => sent.Message).OfType<RecordMessage.Lacking>().Single();
        Assert.Equal((0, 1, 0), (answer.Kept.Length, answer.Wanted.Length, answer.Records.Length));
    }

    private long Clock() => _bench.Actors.Time.Now.ToUnixTimeMilliseconds();

    private DhtRecord Held(Func<PeerId, RecordMessage, RecordMessage?>? answer = null)
    {
        Probe reader = _bench.Get("a");
        _bench.AnswerAll(answer ?? ((_, _) => null));
        return reader.Only<DhtProtocol.Got>().Record!.Record;
    }

    private void Pass(TimeSpan time, TimeSpan step, Func<PeerId, RecordMessage, RecordMessage?> answer)
    {
        for (DateTimeOffset end = _bench.Actors.Time.Now + time; _bench.Actors.Time.Now < end;)
        {
            _bench.Advance(step.TotalSeconds);
            _bench.AnswerAll(answer);
        }
    }

    private static RecordMessage? Agree(PeerId peer, RecordMessage request) => request switch
    {
        RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
        RecordMessage.Store store => new RecordMessage.Stored(store.Request, [.. Enumerable.Range(0, store.Records.Length)], [], []),
        RecordMessage.Digest digest => new RecordMessage.Lacking(digest.Request, [.. Enumerable.Range(0, digest.Entries.Length)], [], []),
        _ => null,
    };
}
