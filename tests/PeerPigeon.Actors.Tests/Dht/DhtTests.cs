using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class DhtTests : IDisposable
{
    private readonly DhtBench _bench = new();
    private readonly PeerId[] _members = [.. Enumerable.Range(1, 6).Select(Peer)];

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Write_reports_how_many_owners_acknowledged_it()
    {
        _bench.Know(_members);
        Probe asker = _bench.Put("a", "one");
        var refusing = 0;
        _bench.AnswerAll((_, request) => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
            RecordMessage.Store store => ++refusing <= 4
                ? new RecordMessage.Stored(store.Request, [], [0], [])
                : new RecordMessage.Stored(store.Request, [0], [], []),
            _ => null,
        });

        Assert.Equal(("a", 1), (asker.Only<DhtProtocol.PutDone>().Key.Name, asker.Only<DhtProtocol.PutDone>().Owners));
    }

    [Fact]
    public void Write_that_no_member_accepted_reports_the_reason()
    {
        _bench.Know(_members);
        Probe asker = _bench.Put("a", "one");
        var asked = 0;
        _bench.AnswerAll((_, request) => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [], [0], [])
            {
                Causes = ++asked switch { 1 => [], 2 => ["full"], 3 => ["of a later version"], _ => ["ahead"] }
            },
            _ => null,
        });

        DhtProtocol.PutDone done = asker.Only<DhtProtocol.PutDone>();
        Assert.Equal(0, done.Owners);
        Assert.Equal(
            "2 members refused it because its timestamp is ahead of their clocks; check this machine's clock and theirs; 1 member had no room for it; 2 members refused it",
            done.Shortfall);
    }

    [Fact]
    public void Refusal_of_a_record_includes_the_reason()
    {
        _bench.Know(_members);
        _bench.Receive(_members[0], new RecordMessage.Store(7, [_bench.Record("team:a", "ahead", _members[0], secondsAhead: 3600).Encode()]));

        RecordMessage.Stored answer = Assert.Single(_bench.Requests().Select(request => request.Message).OfType<RecordMessage.Stored>());
        Assert.Equal("0 ahead", $"{Assert.Single(answer.Refused)} {Assert.Single(answer.Causes)}");
    }

    [Fact]
    public void Write_without_other_members_reports_that()
    {
        DhtProtocol.PutDone done = _bench.Put("a", "one").Only<DhtProtocol.PutDone>();

        Assert.Equal((0, "no other member is available to store it"), (done.Owners, done.Shortfall));
    }

    [Fact]
    public void Read_returns_the_newest_record_and_repairs_members_with_an_older_one()
    {
        _bench.Know(_members);
        DhtRecord old = _bench.Record("team:a", "old", _members[0]), young = _bench.Record("team:a", "young", _members[1], secondsAhead: 1);
        Probe asker = _bench.Get("a");
        List<PeerId> repaired = [];
        PeerId? holder = null;
        _bench.AnswerAll((peer, request) =>
        {
            if (request is RecordMessage.Find find)
            {
                holder ??= peer;
                return new RecordMessage.Found(find.Request, (peer == holder ? young : old).Encode(), []);
            }

            if (request is RecordMessage.Store)
                repaired.Add(peer);
            return null;
        });

        Assert.Equal("young", asker.Only<DhtProtocol.Got>().Record!.Record.Value.ToToken());
        Assert.NotEmpty(repaired);
        Assert.DoesNotContain(holder!.Value, repaired);
    }

    [Fact]
    public void Invalid_records_are_rejected_from_any_sender()
    {
        _bench.Know(_members);
        DhtRecord ahead = _bench.Record("team:a", "ahead", _members[0], secondsAhead: 3600);
        DhtRecord foreign = _bench.Record("other:a", "foreign", _members[0]);
        Probe asker = _bench.Get("a");
        var count = 0;
        _bench.AnswerAll((_, request) => request is RecordMessage.Find find
            ? new RecordMessage.Found(find.Request, (++count % 2 == 0 ? ahead : foreign).Encode(), [])
            : null);

        Assert.Equal(MeshErrors.Conflict, asker.Only<MeshProtocol.Refused>().Code);
        Assert.True(_bench.Counters.Refused(RecordVerdict.TooFarAhead) > 0);
    }

    [Fact]
    public void Answer_from_a_member_that_was_not_asked_is_ignored()
    {
        _bench.Know(_members[0]);
        Probe asker = _bench.Get("a");
        var find = (RecordMessage.Find)_bench.Requests().Single().Message;

        _bench.Receive(_members[5], new RecordMessage.Found(find.Request, _bench.Record("team:a", "no", _members[5]).Encode(), []));

        Assert.Empty(asker.Messages);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.DhtUnasked));
    }

    [Fact]
    public void Unanswered_request_is_retried_over_other_routes_and_then_abandoned()
    {
        _bench.Know(_members[0]);
        Probe asker = _bench.Put("a", "one");
        _bench.Advance(5);

        Assert.Equal(
            [0, 1, 2],
            _bench.Router.All<Unicast>()
                .Where(sent => sent.Payload.ToString().Contains("\"find\"", StringComparison.Ordinal))
                .Select(sent => sent.Attempt));
        Assert.Equal(0, asker.Only<DhtProtocol.PutDone>().Owners);
    }

    [Fact]
    public void Silent_member_is_suspected_once_and_a_late_member_is_not()
    {
        _bench.Know(_members[0], _members[1]);
        _bench.Get("a");
        _bench.Get("b");
        _bench.Advance(2.5);
        foreach ((PeerId to, RecordMessage message) in _bench.Requests().DistinctBy(sent => sent.Message))
        {
            if (to == _members[1] && message is RecordMessage.Find find)
                _bench.Receive(to, new RecordMessage.Found(find.Request, default, []));
        }

        Assert.Empty(_bench.Members.All<MembersProtocol.Doubt>());
        _bench.Advance(2);

        Assert.Equal(_members[0], _bench.Members.Only<MembersProtocol.Doubt>().Peer);
    }

    [Fact]
    public void Read_that_finds_nothing_also_asks_recently_silent_members()
    {
        _bench.Know(_members[0]);
        _bench.Get("a");
        _bench.Advance(12);
        _bench.Requests();

        Probe asker = _bench.Get("b");
        _bench.Advance(2);
        _bench.AnswerAll(
            (peer, request) => new RecordMessage.Found(((RecordMessage.Find)request).Request, _bench.Record("team:b", "two", peer).Encode(), []));

        Assert.NotNull(asker.Only<DhtProtocol.Got>().Record);
    }

    [Fact]
    public void Write_that_finds_too_few_owners_also_asks_recently_silent_members()
    {
        _bench.Know(_members[0], _members[1]);
        _bench.Get("a");
        _bench.Advance(12);
        _bench.Requests();

        Probe asker = _bench.Put("b", "one");
        _bench.AnswerAll((_, request) => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [0], [], []),
            _ => null,
        });

        Assert.Equal(2, asker.Only<DhtProtocol.PutDone>().Owners);
    }

    [Fact]
    public void Requests_beyond_the_concurrency_limit_wait_for_answers()
    {
        using var bench = new DhtBench("dht.request.at-once = 16");
        bench.Know(_members[0]);
        Probe[] askers = [.. Enumerable.Range(0, 20).Select(i => bench.Get($"{i}"))];

        IReadOnlyList<(PeerId To, RecordMessage Message)> first = bench.Requests();
        Assert.Equal((16, 4), (first.Count, bench.Counters.PutOff));
        foreach ((PeerId to, RecordMessage request) in first)
            bench.Receive(to, new RecordMessage.Found(request.Request, default, []));
        Assert.Equal(4, bench.Requests().Count);

        Assert.Equal(16, askers.Count(asker => asker.All<DhtProtocol.Got>().Count == 1));
    }

    [Fact]
    public void Silent_member_does_not_delay_requests_to_other_members()
    {
        using var bench = new DhtBench("dht.request.at-once = 16");
        bench.Know(_members[0], _members[1]);
        Probe[] askers = [.. Enumerable.Range(0, 40).Select(i => bench.Get($"{i}"))];
        for (var tenth = 0; tenth < 80; tenth++)
        {
            bench.AnswerAll((peer, request) => peer == _members[0] || request is not RecordMessage.Find find
                ? null
                : new RecordMessage.Found(find.Request, bench.Record(find.Key, "here", peer).Encode(), []));
            bench.Advance(0.1);
        }

        Assert.All(askers, asker => Assert.NotNull(asker.Only<DhtProtocol.Got>().Record));
    }

    [Fact]
    public void Lookup_is_answered_with_the_record_and_with_members_nearer_to_the_key()
    {
        _bench.Know(_members);
        _bench.Receive(_members[0], new RecordMessage.Store(1, [_bench.Record("team:a", "one", _members[0]).Encode()]));
        _bench.Receive(_members[1], new RecordMessage.Find(2, "team:a"));

        IReadOnlyList<(PeerId To, RecordMessage Message)> answers = _bench.Requests();
        Assert.Equal(0, Assert.Single(((RecordMessage.Stored)answers[0].Message).Kept));
        var found = (RecordMessage.Found)answers[1].Message;
        Assert.Equal(_members[1], answers[1].To);
        Assert.Contains("\"one\"", found.Record.ToString(), StringComparison.Ordinal);
        Assert.Equal(_members.Where(peer => peer != _members[1]).Order(), found.Nearer.Order());
    }

    [Fact]
    public void A_key_of_another_network_is_neither_looked_up_nor_kept_nor_answered()
    {
        _bench.Know(_members);

        _bench.Receive(_members[0], new RecordMessage.Find(1, "other:a"));
        _bench.Receive(_members[0], new RecordMessage.Store(2, [_bench.Record("other:a", "one", _members[0]).Encode()]));

        var stored = (RecordMessage.Stored)_bench.Requests().Single().Message;
        Assert.Empty(stored.Kept);
        Assert.Equal(0, _bench.Counters.Held);
        Assert.Equal(2, _bench.Counters.Refused(RecordVerdict.ForeignNetwork));
    }

    [Fact]
    public void Copy_older_than_its_tombstone_is_not_resurrected()
    {
        DhtRecord old = _bench.Record("team:a", "old", _members[0]);
        _bench.Advance(1);
        _bench.Ask(new DhtProtocol.Delete("a", DhtGetOptions.Default));

        _bench.Receive(_members[0], new RecordMessage.Store(1, [old.Encode()]));

        Assert.Null(_bench.Get("a").Only<DhtProtocol.Got>().Record);
        Assert.Equal(1, _bench.Counters.Refused(RecordVerdict.Tombstoned));
    }

    [Fact]
    public void Oversized_value_is_refused_with_the_limit_in_the_error()
    {
        MeshProtocol.Refused refused = _bench.Put("a", new string('x', 70_000)).Only<MeshProtocol.Refused>();

        Assert.Equal(MeshErrors.TooLarge, refused.Code);
        Assert.Contains("dht.value-bytes", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Key_owned_by_another_peer_cannot_be_written()
    {
        MeshProtocol.Refused refused = _bench.Put($"@{_members[0]}/a", "mine").Only<MeshProtocol.Refused>();

        Assert.Equal(MeshErrors.NotOwner, refused.Code);
    }

    [Fact]
    public void A_frozen_key_keeps_its_first_value()
    {
        var frozen = new DhtPutOptions { Space = RecordSpace.Frozen };
        Assert.StartsWith(
            "!", _bench.Ask(new DhtProtocol.Put("a", RawJson.FromString("one"), frozen)).Only<DhtProtocol.PutDone>().Key.Name,
            StringComparison.Ordinal);

        Assert.Equal(MeshErrors.Frozen, _bench.Ask(new DhtProtocol.Put("a", RawJson.FromString("two"), frozen)).Only<MeshProtocol.Refused>().Code);
    }

    [Fact]
    public void Write_to_a_deleted_frozen_key_names_the_deletion_as_the_cause()
    {
        var put = new DhtProtocol.Put("a", RawJson.FromString("one"), new() { Space = RecordSpace.Frozen });
        string key = _bench.Ask(put).Only<DhtProtocol.PutDone>().Key.Name;
        _bench.Ask(new DhtProtocol.Delete(key, DhtGetOptions.Default)).Only<DhtProtocol.PutDone>();

        MeshProtocol.Refused refused = _bench.Ask(put).Only<MeshProtocol.Refused>();

        Assert.Equal(MeshErrors.Conflict, refused.Code);
        Assert.Contains("is frozen and was deleted", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "00:00:00")]
    [InlineData(25, "1.01:00:00")]
    public void Invalid_time_to_live_is_refused_with_its_value_and_range(int hours, string shown)
    {
        var put = new DhtProtocol.Put("a", RawJson.FromString("one"), new() { TimeToLive = TimeSpan.FromHours(hours) });

        MeshProtocol.Refused refused = _bench.Ask(put).Only<MeshProtocol.Refused>();

        Assert.Equal(MeshErrors.BadContent, refused.Code);
        Assert.StartsWith($"time to live {shown} must be from 1 ms to 24 hours", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Subscriber_receives_each_remote_change_once()
    {
        List<string?> values = [];
        _bench.Know(_members);
        _bench.Ask(new DhtProtocol.Subscribe(1, "a", DhtGetOptions.Default, change => values.Add((string?)change.Value?.Value)));
        DhtRecord one = _bench.Record("team:a", "one", _members[0]), two = _bench.Record("team:a", "two", _members[0], secondsAhead: 1);

        _bench.Receive(_members[0], new RecordMessage.Store(1, [one.Encode()]));
        _bench.Receive(_members[1], new RecordMessage.Changed([two.Encode()]));
        _bench.Receive(_members[2], new RecordMessage.Changed([two.Encode()]));
        _bench.Receive(_members[2], new RecordMessage.Changed([one.Encode()]));

        Assert.Equal(["one", "two"], values);
    }

    [Fact]
    public void Owner_notifies_a_watcher_until_its_lease_expires()
    {
        _bench.Know(_members);
        _bench.Receive(_members[0], new RecordMessage.Watch(1, "team:a", 60_000));
        _bench.Requests();

        _bench.Receive(_members[1], new RecordMessage.Store(2, [_bench.Record("team:a", "one", _members[1]).Encode()]));
        Assert.Contains(_bench.Requests(), sent => sent.To == _members[0] && sent.Message is RecordMessage.Changed);

        _bench.Advance(120);
        _bench.Requests();
        _bench.Receive(_members[1], new RecordMessage.Store(3, [_bench.Record("team:a", "two", _members[1]).Encode()]));
        Assert.DoesNotContain(_bench.Requests(), sent => sent.Message is RecordMessage.Changed);
    }

    [Fact]
    public void Owner_limits_the_watchers_of_a_key_and_ignores_unknown_unsigned_ones()
    {
        using DhtBench bench = new("dht.watchers = 2");
        bench.Know(_members[0], _members[1], _members[2]);
        foreach (PeerId watcher in _members.Take(4))
            bench.Receive(watcher, new RecordMessage.Watch(1, "team:a", 60_000));
        bench.Requests();

        bench.Receive(_members[5], new RecordMessage.Store(2, [bench.Record("team:a", "one", _members[5]).Encode()]));

        Assert.Equal(
            [_members[0], _members[1]], bench.Requests().Where(sent => sent.Message is RecordMessage.Changed).Select(sent => sent.To).Order());
        Assert.Equal((1, 1), (bench.Actors.Drops(DropReason.DhtBusy), bench.Actors.Drops(DropReason.DhtForged)));
    }

    [Fact]
    public void Only_eight_of_the_members_listed_in_an_answer_are_queried()
    {
        PeerId[] invented = [.. Enumerable.Range(100, RecordMessage.MaxNearer).Select(Peer)];
        _bench.Know(_members[0]);
        _bench.Get("a");
        var find = (RecordMessage.Find)_bench.Requests().Single().Message;

        _bench.Receive(_members[0], new RecordMessage.Found(find.Request, default, [.. invented]));
        _bench.Advance(60);

        Assert.Equal(invented[..8].Order(), _bench.Requests().Select(sent => sent.To).Where(invented.Contains).Distinct().Order());
    }

    [Fact]
    public void Unsigned_answer_from_an_unknown_peer_is_ignored()
    {
        PeerId named = Peer(77);
        _bench.Know(_members[0]);
        Probe asker = _bench.Get("a");
        var find = (RecordMessage.Find)_bench.Requests().Single().Message;
        _bench.Receive(_members[0], new RecordMessage.Found(find.Request, default, [named]));
        (PeerId to, RecordMessage message) = _bench.Requests().Single();
        Assert.Equal(named, to);

        _bench.Receive(named, new RecordMessage.Found(message.Request, _bench.Record("team:a", "forged", named).Encode(), []));
        _bench.Advance(12);

        // A missing answer does not prove that there is no record.
        Assert.Equal(MeshErrors.Busy, asker.Only<MeshProtocol.Refused>().Code);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.DhtForged));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Own_record_is_renewed_unless_a_member_that_may_have_a_newer_one_is_silent(bool answers)
    {
        _bench.Know(_members[0]);
        RecordMessage? Answer(PeerId peer, RecordMessage request) => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [0], [], []),
            RecordMessage.Digest digest => new RecordMessage.Lacking(digest.Request, [.. Enumerable.Range(0, digest.Entries.Length)], [], []),
            _ => null,
        };
        _bench.Put("a", "one");
        _bench.AnswerAll(Answer);
        DateTimeOffset written = _bench.Actors.Time.Now;

        _bench.Advance(TimeSpan.FromHours(8).TotalSeconds);
        while (_bench.Actors.Time.Now - written < TimeSpan.FromHours(8.2))
        {
            _bench.Advance(0.5);
            _bench.AnswerAll((peer, request) => answers ? Answer(peer, request) : null);
        }

        Probe asker = _bench.Get("a");
        _bench.AnswerAll(Answer);
        DhtRecord held = asker.Only<DhtProtocol.Got>().Record!.Record;
        Assert.Equal(answers, held.Timestamp > written.ToUnixTimeMilliseconds());
    }
}
