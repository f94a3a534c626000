using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>DHT lookups that continue at linked legacy peers.</summary>
public sealed class DhtLegacyTests : IDisposable
{
    private readonly DhtBench _bench = new();
    private readonly PeerId _legacyPeer = Peer(200), _other = Peer(201);
    private readonly PeerId[] _members = [.. Enumerable.Range(1, 4).Select(Peer)];

    public DhtLegacyTests()
    {
        _bench.LinkLegacyPeer(_legacyPeer);
        _bench.LinkLegacyPeer(_other);
        _bench.Know(_members);
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Record_missing_at_native_peers_is_read_from_legacy_peers_and_the_latest_is_sent_to_its_owners()
    {
        Probe asker = _bench.Get("a");
        FindNothing();
        Assert.Equal(2, _bench.Queries().Count);
        Assert.All(_bench.Queries(), query => Assert.Equal("team:a", query.Key));

        Respond(_legacyPeer, _bench.Record("team:a", "late", _legacyPeer, secondsAhead: 1));
        Assert.Empty(asker.Messages);
        Respond(_other, _bench.Record("team:a", "early", _other));

        Assert.Equal("late", asker.Only<DhtProtocol.Got>().Record!.Record.Value.ToToken());
        Assert.Equal((1, 1), (_bench.Counters.Adopted, _bench.Counters.NeighboursAsked));
        Assert.Equal(DhtSettings.Replicas, _bench.Requests().Count(sent => sent.Message is RecordMessage.Store));
    }

    [Fact]
    public void Record_found_at_native_peers_is_not_requested_from_legacy_peers()
    {
        _bench.Get("a");
        _bench.AnswerAll(
            (_, request) => request is RecordMessage.Find find
                ? new RecordMessage.Found(find.Request, _bench.Record("team:a", "one", _members[0]).Encode(), [])
                : null);

        Assert.Empty(_bench.Queries());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_legacy_peer_is_asked_for_a_key_that_has_an_owner(bool frozen)
    {
        Probe asker = _bench.Ask(new DhtProtocol.Get("a", new() { Owner = _bench.Actors.Self, Frozen = frozen }));
        FindNothing();

        Assert.Null(asker.Only<DhtProtocol.Got>().Record);
        Assert.Empty(_bench.Queries());
    }

    [Fact]
    public void Invalid_records_from_legacy_peers_are_rejected()
    {
        Probe asker = _bench.Get("a");
        FindNothing();
        Respond(_legacyPeer, _bench.Record("team:a", "ahead", _legacyPeer, secondsAhead: 3600));
        Respond(_legacyPeer, _bench.Record("team:a", "twice", _legacyPeer));
        Respond(_members[0], _bench.Record("team:a", "unasked", _legacyPeer));
        Respond(_other, _bench.Record("team:b", "of another key", _legacyPeer));

        Assert.Null(asker.Only<DhtProtocol.Got>().Record);
        Assert.Equal(
            (1, 2, 1),
            (
                _bench.Counters.Refused(RecordVerdict.TooFarAhead), _bench.Actors.Drops(DropReason.DhtUnasked),
                _bench.Actors.Drops(DropReason.DhtMalformed)));
        Assert.Equal((0, 0), (_bench.Counters.Adopted, _bench.Counters.Held));
    }

    [Fact]
    public void Forged_record_from_a_legacy_peer_is_refused_without_penalizing_the_forwarder()
    {
        using EcdsaPeerKey key = EcdsaPeerKey.Create();
        DhtRecord signed = key.Sign(_bench.Record("team:a", "true", key.Id));
        Assert.True(DhtRecord.TryRead(
            FakeTransport.Json(signed.Encode().ToString().Replace("\"true\"", "\"false\"", StringComparison.Ordinal)), out DhtRecord? forged, out _));
        Probe asker = _bench.Get("a");
        FindNothing();
        Respond(_legacyPeer, forged);
        Respond(_other, null);

        Assert.Null(asker.Only<DhtProtocol.Got>().Record);
        Assert.Equal(1, _bench.Counters.Refused(RecordVerdict.Forged));
        Assert.Empty(_bench.Parent.All<ScoringProtocol.Misbehaved>());
    }

    [Fact]
    public void Silent_or_departing_legacy_peer_does_not_delay_the_answer_beyond_the_lookup_timeout()
    {
        Probe silent = _bench.Get("a");
        FindNothing();
        _bench.Advance(2.5);
        Assert.Empty(silent.Messages);
        _bench.Advance(1);
        Assert.Null(silent.Only<DhtProtocol.Got>().Record);

        Probe gone = _bench.Get("b");
        FindNothing();
        _bench.Links.Close(_legacyPeer);
        Assert.Empty(gone.Messages);
        _bench.Links.Identify(_other);
        Assert.Null(gone.Only<DhtProtocol.Got>().Record);
    }

    private void FindNothing() =>
        _bench.AnswerAll((_, request) => request is RecordMessage.Find find ? new RecordMessage.Found(find.Request, default, []) : null);

    private void Respond(PeerId legacyPeer, DhtRecord? record) =>
        _bench.ReceiveFromLegacy(legacyPeer, new DhtMessage.Response(_bench.Queries()[^1].Request, record));
}
