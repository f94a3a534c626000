using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Extreme values in frames, concurrent writers, and many timers that are due at once.</summary>
[Trait("Tier", "Commit")]
public sealed class DhtLimitTests : IDisposable
{
    private readonly DhtBench _bench = new();
    private readonly PeerId[] _members = [.. Enumerable.Range(1, 3).Select(Peer)];

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Watch_with_an_extreme_lease_loses_no_records()
    {
        _bench.Know(_members);
        _bench.Receive(_members[0], new RecordMessage.Store(1, [_bench.Record("team:a", "one", _members[0]).Encode()]));
        _bench.Receive(_members[1], new RecordMessage.Watch(2, "team:a", (1L << 53) - 1));
        _bench.Requests();

        _bench.Receive(_members[2], new RecordMessage.Find(3, "team:a"));

        Assert.False(_bench.Requests().Select(sent => sent.Message).OfType<RecordMessage.Found>().Single().Record.IsAbsent);
    }

    [Theory]
    [InlineData((1L << 53) - 1)]
    [InlineData((1L << 52) - 1)]
    [InlineData(1L << 52)]
    public void A_key_can_be_written_and_deleted_whatever_version_it_has(long version)
    {
        DhtRecord first = _bench.Record("team:a", "one", _members[0]);
        DhtRecord highest = DhtRecord.Create(first.Key, first.Value, first.Publisher, first.Timestamp, version);
        _bench.Receive(_members[0], new RecordMessage.Store(1, [highest.Encode()]));

        Assert.Equal("a", _bench.Put("a", "two").Only<DhtProtocol.PutDone>().Key.Name);
        Assert.Equal("two", _bench.Get("a").Only<DhtProtocol.Got>().Record!.Record.Value.ToToken());
        Assert.Equal("a", _bench.Ask(new DhtProtocol.Delete("a", DhtGetOptions.Default)).Only<DhtProtocol.PutDone>().Key.Name);
        Assert.Null(_bench.Get("a").Only<DhtProtocol.Got>().Record);
    }

    [Theory]
    [InlineData(600)]                       // the local clock is ten minutes slow
    [InlineData(-25 * 3600)]                // the local clock is so far ahead that the record seems to have expired an hour ago
    public void Read_blames_the_local_clock_only_if_it_disagrees_with_more_than_one_holder(int secondsAhead)
    {
        _bench.Know(_members);
        RawJson record = _bench.Record("team:a", "theirs", _members[0], secondsAhead).Encode();

        MeshProtocol.Refused refused = Read(holders: 2).Only<MeshProtocol.Refused>();
        Assert.Equal(MeshErrors.Conflict, refused.Code);
        Assert.Contains("synchronize the clocks", refused.Message, StringComparison.Ordinal);
        Assert.Null(Read(holders: 1).Only<DhtProtocol.Got>().Record);

        Probe Read(int holders)
        {
            Probe asker = _bench.Get("a");
            _bench.AnswerAll((_, request) =>
                request is RecordMessage.Find find ? new RecordMessage.Found(find.Request, holders-- > 0 ? record : default, []) : null);
            return asker;
        }
    }

    [Theory]
    [InlineData(1, "write won")]            // another writer, a moment later
    [InlineData(420, "synchronize the clocks")]     // another writer, whose clock is seven minutes ahead
    public void Write_that_loses_to_another_is_not_reported_as_successful(int secondsAhead, string reason)
    {
        _bench.Know(_members);
        DhtRecord other = _bench.Record("team:a", "theirs", _members[0], secondsAhead);

        MeshProtocol.Refused refused = Write(_bench.Put("a", "ours"), other).Only<MeshProtocol.Refused>();
        Assert.Equal(MeshErrors.Conflict, refused.Code);
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);

        DhtRecord next = _bench.Record("team:a", "theirs", _members[0], secondsAhead + 1);
        Assert.Equal(
            MeshErrors.Conflict, Write(_bench.Ask(new DhtProtocol.Delete("a", DhtGetOptions.Default)), next).Only<MeshProtocol.Refused>().Code);
    }

    [Fact]
    public void Future_timestamp_from_one_member_does_not_fail_a_write()
    {
        _bench.Know(_members);
        DhtRecord ahead = _bench.Record("team:a", "lie", _members[0], secondsAhead: 3600);
        Probe writer = _bench.Put("a", "ours");
        _bench.AnswerAll((peer, request) => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
            RecordMessage.Store store when peer == _members[0] => new RecordMessage.Stored(store.Request, [], [0], [ahead.Encode()]),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [0], [], []),
            _ => null,
        });

        Assert.Equal(2, writer.Only<DhtProtocol.PutDone>().Owners);
    }

    // Within one millisecond the order of two records is random, so several are tried.
    [Theory]
    [InlineData("two")]
    [InlineData("three")]
    [InlineData("four")]
    [InlineData("five")]
    [InlineData("six")]
    public void Two_concurrent_writes_of_one_application_both_succeed_and_the_second_wins(string value)
    {
        _bench.Know(_members);
        Probe first = _bench.Put("a", "one"), second = _bench.Put("a", value);
        Dictionary<PeerId, DhtRecord> held = [];
        _bench.AnswerAll((peer, request) =>
        {
            if (request is not RecordMessage.Store store)
                return request is RecordMessage.Find find ? new RecordMessage.Found(find.Request, default, []) : null;
            Assert.True(DhtRecord.TryRead(store.Records[0], out DhtRecord? record, out _));
            if (held.TryGetValue(peer, out DhtRecord? other) && other.Timestamp > record.Timestamp)
                return new RecordMessage.Stored(store.Request, [], [0], [other.Encode()]);
            held[peer] = record;
            return new RecordMessage.Stored(store.Request, [0], [], []);
        });

        Assert.NotNull(first.Only<DhtProtocol.PutDone>());
        Assert.NotNull(second.Only<DhtProtocol.PutDone>());
        Probe reader = _bench.Get("a");
        _bench.AnswerAll((_, request) => request is RecordMessage.Find find ? new RecordMessage.Found(find.Request, default, []) : null);
        Assert.Equal(value, reader.Only<DhtProtocol.Got>().Record!.Record.Value.ToToken());
    }

    [Fact]
    public void Watches_that_are_all_due_do_not_starve_application_lookups()
    {
        using var bench = new DhtBench("dht.lookup.at-once = 32");
        bench.Know(_members);
        for (var i = 0; i < 1024; i++)
            Assert.NotNull(bench.Ask(new DhtProtocol.Subscribe(i, $"{i}", DhtGetOptions.Default, static _ => { })).Only<MeshProtocol.Done>());

        Probe[] readers = [.. Enumerable.Range(0, 32).Select(i => bench.Get($"{i}"))];
        HashSet<string> watched = [];
        bench.AnswerAll((peer, request) =>
        {
            if (request is RecordMessage.Watch watch)
                watched.Add(watch.Key);
            return new RecordMessage.Found(request.Request, default, []);
        });

        Assert.All(readers, reader => Assert.NotNull(reader.Only<DhtProtocol.Got>()));
        Assert.Equal(1024, watched.Count);      // each was renewed
    }

    [Fact]
    public void Records_that_are_all_due_are_renewed_without_starving_application_lookups()
    {
        using var bench = new DhtBench("dht.lookup.at-once = 32");
        for (var i = 0; i < 200; i++)
            bench.Put($"{i}", "one");
        bench.Know(_members);
        bench.Advance(TimeSpan.FromHours(8.1).TotalSeconds);
        HashSet<string> renewed = [];
        RecordMessage? Answer(PeerId peer, RecordMessage request)
        {
            foreach (RawJson json in request is RecordMessage.Store store ? store.Records : [])
            {
                Assert.True(DhtRecord.TryRead(json, out DhtRecord? record, out _));
                if (record.IsRenewal)
                    renewed.Add(record.StoredKey);
            }

            return request switch
            {
                RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
                RecordMessage.Store all => new RecordMessage.Stored(all.Request, [.. Enumerable.Range(0, all.Records.Length)], [], []),
                RecordMessage.Digest digest => new RecordMessage.Lacking(digest.Request, [.. Enumerable.Range(0, digest.Entries.Length)], [], []),
                _ => null,
            };
        }

        Probe[] readers = [.. Enumerable.Range(0, 32).Select(i => bench.Get($"{i}"))];
        for (var i = 0; i < 1500; i++)
        {
            bench.AnswerAll(Answer);
            bench.Advance(0.5);
        }

        Assert.All(readers, reader => Assert.NotNull(reader.Only<DhtProtocol.Got>().Record));
        Assert.Equal(200, renewed.Count);
    }

    [Fact]
    public void Many_stores_from_a_legacy_neighbour_do_not_starve_application_lookups()
    {
        using var bench = new DhtBench("dht.lookup.at-once = 32");
        bench.Know(_members);
        for (var i = 0; i < 32; i++)
            bench.ReceiveFromLegacy(Peer(9), new DhtMessage.Store(bench.Record($"team:{i}", "one", Peer(9))));

        Probe[] readers = [.. Enumerable.Range(100, 32).Select(i => bench.Get($"{i}"))];
        bench.AnswerAll((_, request) => request is RecordMessage.Find find
            ? new RecordMessage.Found(find.Request, default, [])
            : new RecordMessage.Stored(request.Request, [0], [], []));

        Assert.All(readers, reader => Assert.NotNull(reader.Only<DhtProtocol.Got>()));
        Assert.Equal(32, bench.Counters.Adopted);
    }

    // Every member that is asked to store a record has a different one, which the lookup did not find.
    private Probe Write(Probe writer, DhtRecord other)
    {
        _bench.AnswerAll((_, request) => request switch
        {
            RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
            RecordMessage.Store store => new RecordMessage.Stored(store.Request, [], [0], [other.Encode()]),
            _ => null,
        });
        return writer;
    }
}
