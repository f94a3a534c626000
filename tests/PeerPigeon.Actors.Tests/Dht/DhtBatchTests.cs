using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Batching of several DHT messages in one frame, between members that both support it.</summary>
public sealed class DhtBatchTests : IDisposable
{
    private static readonly PeerId Member = Peer(1);

    private readonly DhtBench _bench = new("dht.requests { per-second = 10, burst = 10 }");

    public DhtBatchTests() => _bench.LinkMember(Member);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Requests_to_a_member_that_has_not_answered_yet_wait_and_share_a_frame()
    {
        _bench.Get("a");
        Assert.IsType<RecordMessage.Find>(Assert.Single(_bench.Sent()).Message);
        _bench.Get("b");
        _bench.Get("c");
        Assert.Empty(_bench.Sent());

        _bench.Advance(0.02);

        var batch = Assert.IsType<RecordMessage.Batch>(Assert.Single(_bench.Sent()).Message);
        Assert.Equal(["team:b", "team:c"], batch.Messages.Select(message => Assert.IsType<RecordMessage.Find>(Read(message)).Key));
    }

    [Fact]
    public void Requests_to_a_member_with_many_pending_requests_wait_for_earlier_answers()
    {
        PeerId other = Peer(2);
        _bench.LinkMember(other);
        _bench.Get("a");
        _bench.Get("b");
        _bench.Get("c");
        foreach ((PeerId to, RecordMessage request) in _bench.Sent())
            Answer(to, request);
        ILookup<PeerId, RecordMessage> asked = _bench.Sent().ToLookup(request => request.To, request => request.Message);
        _bench.Get("d");

        Answer(Member, Assert.Single(asked[Member]));
        Assert.Empty(_bench.Sent());
        Answer(other, Assert.Single(asked[other]));

        Assert.Equal([Member, other], _bench.Sent().Select(request => request.To));
    }

    [Fact]
    public void Requests_sent_over_a_closed_link_are_retried_at_once()
    {
        _bench.Get("a");
        RecordMessage asked = Assert.Single(_bench.Sent()).Message;

        _bench.Links.Close(Peer(2));
        Assert.Empty(_bench.Sent());
        _bench.Links.Close(Member);

        (PeerId to, RecordMessage again) = Assert.Single(_bench.Sent());
        Assert.Equal((Member, asked), (to, again));
    }

    [Fact]
    public void A_request_over_a_sealed_link_is_answered_without_a_frame()
    {
        _bench.Actors.Tell(_bench.Dht, new NetworkRouterProtocol.LinkDatagramReceived(
            Member, UnicastKind.Record, new RecordMessage.Find(7, "team:a").Encode(), new(default, isBinary: false, owner: null)));

        (PeerId to, RecordMessage answer) = Assert.Single(_bench.Sent());
        Assert.Equal((Member, 7L), (to, Assert.IsType<RecordMessage.Found>(answer).Request));
    }

    [Fact]
    public void Requests_do_not_wait_behind_an_old_unanswered_request()
    {
        PeerId gone = Peer(2);
        _bench.LinkMember(gone);
        _bench.Get("a");
        _bench.Get("b");
        _bench.Get("c");
        Answer(Member, _bench.Sent().Single(request => request.To == Member).Message);
        RecordMessage asked = Assert.Single(_bench.Sent()).Message;
        _bench.Advance(0.05);
        Answer(Member, asked);
        _bench.Sent();

        _bench.Get("d");

        Assert.Equal(Member, Assert.Single(_bench.Sent()).To);
    }

    [Fact]
    public void A_batch_of_requests_is_answered_in_one_frame()
    {
        _bench.Receive(Member, new RecordMessage.Batch([new RecordMessage.Find(1, "team:a").Encode(), new RecordMessage.Find(2, "team:b").Encode()]));

        var batch = Assert.IsType<RecordMessage.Batch>(Assert.Single(_bench.Sent()).Message);
        Assert.Equal([1, 2], batch.Messages.Select(message => Assert.IsType<RecordMessage.Found>(Read(message)).Request));
    }

    [Fact]
    public void Batch_with_a_malformed_message_drops_only_that_message()
    {
        _bench.Receive(
            Member, new RecordMessage.Batch([FakeTransport.Json("""{"kind":"find","request":1}"""), new RecordMessage.Find(2, "team:b").Encode()]));

        Assert.Equal(2, Assert.IsType<RecordMessage.Found>(Assert.Single(_bench.Sent()).Message).Request);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.DhtMalformed));
    }

    [Fact]
    public void Request_beyond_the_quota_of_its_link_is_answered_with_busy_and_uses_no_quota()
    {
        RawJson[] records = [.. Enumerable.Range(0, 8).Select(i => _bench.Record($"team:{i}", "one", Member).Encode())];
        Say(new RecordMessage.Store(1, [.. records]));
        _bench.Sent();

        Say(new RecordMessage.Store(2, [.. records]));

        var busy = Assert.IsType<RecordMessage.Busy>(Assert.Single(_bench.Sent()).Message);
        Assert.Equal((2, 800), (busy.Request, busy.After));
        Say(new RecordMessage.Find(3, "team:0"));
        Assert.IsType<RecordMessage.Busy>(Assert.Single(_bench.Sent()).Message);
        _bench.Advance(0.8);
        Say(new RecordMessage.Store(4, [.. records]));
        Assert.IsType<RecordMessage.Stored>(Assert.Single(_bench.Sent()).Message);
    }

    [Fact]
    public void Busy_member_is_retried_and_not_considered_gone()
    {
        Probe reader = _bench.Get("a");
        long first = Assert.Single(_bench.Sent()).Message.Request;
        _bench.Receive(Member, new RecordMessage.Busy(first, 500));
        _bench.Advance(0.4);
        Assert.Empty(_bench.Sent());

        _bench.Advance(0.4);
        _bench.Receive(
            Member, new RecordMessage.Found(Assert.Single(_bench.Sent()).Message.Request, _bench.Record("team:a", "one", Member).Encode(), []));

        Assert.Equal("one", reader.Only<DhtProtocol.Got>().Record!.Record.Value.ToToken());
        Assert.Empty(_bench.Members.All<MembersProtocol.Doubt>());
    }

    // No member has a record.
    private void Answer(PeerId from, RecordMessage asked)
    {
        IEnumerable<RecordMessage> requests = asked is RecordMessage.Batch batch ? batch.Messages.Select(Read) : [asked];
        _bench.Receive(
            from, new RecordMessage.Batch([.. requests.Select(request => new RecordMessage.Found(request.Request, default, []).Encode())]));
    }

    private static RecordMessage Read(RawJson content)
    {
        Assert.True(RecordMessage.TryRead(content, out RecordMessage? message, out _));
        return message;
    }

    // As the router delivers it after checking the signature.
    private void Say(RecordMessage message) => _bench.Actors.Tell(_bench.Dht, new NetworkRouterProtocol.Heard(
        Frames.Read(Frames.Json(Member, message.Encode().ToString(), Subtypes.Dht, more: Frames.To(_bench.Actors.Self))), Member)
        {
            Standing = FrameStanding.Verified
        });
}
