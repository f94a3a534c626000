using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class DirectMessageTests : IDisposable
{
    private readonly RouterBench _bench = new("direct-message { acknowledge-timeout = 10 s, retry-after = 2 s, pending = 2 }");
    private readonly EcdsaPeerKey _key = EcdsaPeerKey.Create();
    private readonly PeerId _near = Peer(1), _other = Peer(2), _far = Peer(3);

    public DirectMessageTests()
    {
        _bench.Link(_near);
        _bench.Link(_other);
        _bench.ListWithoutEncryption((_far, IsProven: false), (_key.Id, IsProven: true));
    }

    public void Dispose()
    {
        _bench.Dispose();
        _key.Dispose();
    }

    [Fact]
    public void Message_to_this_peer_is_delivered_and_acknowledged_and_not_forwarded()
    {
        _bench.Arrive(Message(_far, "one"), _near);

        Assert.Single(_bench.Delivered);
        Assert.Empty(_bench.SentTo(_other));
        GossipFrame ack = Assert.Single(_bench.SentTo(_near));
        Assert.Equal((Subtypes.Ack, _far), (ack.Subtype, ack.To));
        Assert.Contains(FrameId.FromText("m").ToString(), ack.Content.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Message_to_the_own_id_in_upper_case_is_accepted()
    {
        string json = Message(_far, "one").Replace(
            _bench.Actors.Self.ToString(), _bench.Actors.Self.ToString().ToUpperInvariant(), StringComparison.Ordinal);

        _bench.Arrive(json, _near);

        Assert.Single(_bench.Delivered);
    }

    [Fact]
    public void Message_repeated_under_another_frame_id_is_acknowledged_again_and_delivered_once()
    {
        _bench.Arrive(Message(_far, "one"), _near);
        _bench.Arrive(Message(_far, "two"), _other);

        Assert.Single(_bench.Delivered);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.DuplicateDirect));
        Assert.Equal(2, _bench.SentTo(_near).Concat(_bench.SentTo(_other)).Count(frame => frame.Subtype == Subtypes.Ack));
    }

    [Fact]
    public void Message_without_a_message_id_is_delivered_and_not_acknowledged()
    {
        _bench.Arrive(Frames.Json(_far, "\"hello\"", Subtypes.DirectMessage, "one", more: Frames.To(_bench.Actors.Self)), _near);

        Assert.Single(_bench.Delivered);
        Assert.Empty(_bench.SentTo(_near));
    }

    [Fact]
    public void Unanswered_message_is_retried_over_another_link_with_a_new_frame_id_and_the_same_message_id()
    {
        _bench.Direct(_near, "hello");
        GossipFrame first = Assert.Single(_bench.SentTo(_near));
        Assert.Empty(_bench.SentTo(_other));
        _bench.Take(_near, first);

        _bench.Advance(2.2);

        GossipFrame again = Assert.Single(_bench.SentTo(_other));
        Assert.NotEqual(first.Id, again.Id);
        Assert.Equal(first.Message, again.Message);
    }

    [Fact]
    public void At_least_four_attempts_fit_into_the_acknowledge_timeout()
    {
        _bench.Direct(_near, "hello");
        for (var i = 0; i < 40; i++)
        {
            foreach (PeerId link in (PeerId[])[_near, _other])
                _bench.TakeAll(link);
            _bench.Advance(0.25);
        }

        FrameId[] copies = [.. _bench.SentTo(_near).Concat(_bench.SentTo(_other)).Select(frame => frame.Id).Distinct()];
        Assert.InRange(copies.Length, 4, 10);
    }

    [Fact]
    public void Acknowledgement_signed_by_the_addressee_stops_the_retries()
    {
        Probe asker = _bench.Direct(_key.Id, "hello");
        FrameId message = Message();

        _bench.Arrive(Ack(_key, message), _other);
        _bench.TakeAll(_near);
        _bench.TakeAll(_other);
        _bench.Advance(5);

        var published = asker.Only<DirectPublished>();
        Assert.Equal((message, true), (published.Id, published.Acknowledged));
        Assert.Single(Messages());
    }

    [Fact]
    public void Acknowledgement_from_another_peer_is_ignored()
    {
        Probe asker = _bench.Direct(_key.Id, "hello");
        FrameId message = Message();
        using EcdsaPeerKey stranger = EcdsaPeerKey.Create();

        _bench.Arrive(Ack(stranger, message), _other);
        _bench.Arrive(Ack(stranger, message, inTheNameOf: _key.Id, id: "forged"), _other);
        _bench.Advance(5);

        Assert.DoesNotContain(asker.Messages, message => message is DirectPublished);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.ForgedSignature));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Peer_with_a_known_key_must_sign_its_acknowledgement(bool byAnnouncement)
    {
        if (byAnnouncement)
            _bench.Tell(new LearnRoute(_key.Id, _near, 1, 1));
        else
            _bench.Link(_key.Id, isNative: true, Capabilities.Signatures);
        Probe asker = _bench.Direct(_key.Id, "hello");
        FrameId message = byAnnouncement ? Message() : Assert.Single(_bench.SentTo(_key.Id)).Message!.Value;

        _bench.Arrive(Unsigned(_key.Id, message), _other);
        _bench.Advance(8);

        Assert.Empty(asker.Messages);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.SignatureMissing));
    }

    [Fact]
    public void Key_known_at_send_time_is_still_required_after_many_other_keys_were_learned()
    {
        using RouterBench small = new("router.routes = 2");
        small.Link(_near);
        small.Link(_other);
        small.ListWithoutEncryption((_key.Id, IsProven: true));
        small.Tell(new LearnRoute(_key.Id, _near, 1, 1));
        Probe asker = small.Direct(_key.Id, "hello");
        FrameId message = small.SentTo(_near).First(frame => frame.Subtype == Subtypes.DirectMessage).Message!.Value;
        for (var i = 0; i < 3; i++)
            small.Tell(new LearnRoute(Peer(200 + i), _other, 1, 1));

        small.Arrive(
            Frames.Json(_key.Id, new RouteNotice.Arrived(message).Encode().ToString(), Subtypes.Ack, "ack", more: Frames.To(small.Actors.Self)),
            _other);
        small.Advance(8);

        Assert.Empty(asker.Messages);
        Assert.Equal(1, small.Actors.Drops(DropReason.ForgedAcknowledgement));
    }

    [Fact]
    public void Neighbour_without_a_key_acknowledges_over_its_direct_link()
    {
        Probe asker = _bench.Direct(_near, "hello");

        _bench.Arrive(Unsigned(_near, Message()), _near);

        Assert.True(asker.Only<DirectPublished>().Acknowledged);
    }

    [Fact]
    public void Unsigned_acknowledgement_of_a_distant_peer_is_accepted_after_a_retry_brought_no_signed_one()
    {
        Probe asker = _bench.Direct(_far, "hello");
        _bench.Arrive(Unsigned(_far, Message()), _other);
        Assert.Empty(asker.Messages);
        Assert.Equal(2, Messages().Select(frame => frame.Id).Distinct().Count());

        _bench.Advance(2.5);
        Assert.True(asker.Only<DirectPublished>().Acknowledged);

        Probe next = _bench.Direct(_far, "again");
        _bench.Arrive(Unsigned(_far, Messages().Last(frame => frame.Content.ToString() == "\"again\"").Message!.Value, "next"), _other);
        Assert.True(next.Only<DirectPublished>().Acknowledged);
    }

    [Fact]
    public void Signed_acknowledgement_takes_precedence_over_an_unsigned_one()
    {
        Probe asker = _bench.Direct(_key.Id, "hello");
        FrameId message = Message();
        _bench.Arrive(Unsigned(_key.Id, message), _other);
        Assert.Empty(asker.Messages);

        _bench.Arrive(Ack(_key, message, id: "signed"), _near);

        Assert.True(asker.Only<DirectPublished>().Acknowledged);
        Probe next = _bench.Direct(_key.Id, "again");
        _bench.Arrive(Unsigned(_key.Id, Messages().Last(frame => frame.Content.ToString() == "\"again\"").Message!.Value, "unsigned again"), _other);
        _bench.Advance(5);
        Assert.Empty(next.Messages);
    }

    [Fact]
    public void Message_to_a_known_but_silent_peer_fails_as_not_acknowledged()
    {
        Probe asker = _bench.Direct(_near, "hello");

        _bench.Advance(11);

        Assert.Equal(MeshErrors.NotAcknowledged, asker.Only<PublishFailed>().Code);
    }

    [Fact]
    public void Unknown_peer_is_searched_for_twice_and_then_reported_as_unknown()
    {
        Probe asker = _bench.Direct(_far, "hello");

        Assert.Equal(Subtypes.Search, _bench.SentTo(_other)[^1].Subtype);
        _bench.Advance(3.4);
        Assert.Empty(asker.Messages);
        _bench.Advance(2);

        Assert.Equal(MeshErrors.UnknownPeer, asker.Only<PublishFailed>().Code);
        Assert.Equal(2, _bench.SentTo(_other).Count(frame => frame.Subtype == Subtypes.Search));
    }

    [Fact]
    public void Found_peer_is_sent_the_message_at_once_over_the_link_that_brought_the_answer()
    {
        _bench.Direct(_key.Id, "hello");
        FrameId search = _bench.SentTo(_other).Single(frame => frame.Subtype == Subtypes.Search).Id;
        int before = _bench.SentTo(_other).Count(frame => frame.Subtype == Subtypes.DirectMessage);

        _bench.Arrive(Frames.Signed(_key, Subtypes.Ack, new RouteNotice.Found(search, _key.Id).Encode(), _bench.Actors.Self, "found"), _other);

        Assert.Equal(before + 1, _bench.SentTo(_other).Count(frame => frame.Subtype == Subtypes.DirectMessage));
    }

    [Fact]
    public void Search_for_this_peer_or_its_legacy_neighbour_is_answered()
    {
        PeerId legacyPeer = Peer(6);
        _bench.Link(legacyPeer, isNative: false);

        _bench.Arrive(Frames.Json(_far, $$"""{"peer":"{{_bench.Actors.Self}}"}""", Subtypes.Search, "one"), _near);
        _bench.Arrive(Frames.Json(_far, $$"""{"peer":"{{legacyPeer}}"}""", Subtypes.Search, "two"), _near);
        _bench.Arrive(Frames.Json(_far, $$"""{"peer":"{{Peer(8)}}"}""", Subtypes.Search, "three"), _near);

        Assert.Equal(
            [new RouteNotice.Found(FrameId.FromText("one"), _bench.Actors.Self), new RouteNotice.Found(FrameId.FromText("two"), legacyPeer)],
            _bench.SentTo(_near).Select(frame => Notice(frame)));
        Assert.Equal(3, _bench.SentTo(_other).Count(frame => frame.Subtype == Subtypes.Search));
        Assert.Empty(_bench.SentTo(legacyPeer));
    }

    [Fact]
    public void Legacy_neighbour_gets_a_forwarded_message_once_and_the_sender_is_notified()
    {
        PeerId legacyPeer = Peer(6);
        _bench.Link(legacyPeer, isNative: false);

        _bench.Arrive(Message(_far, "one", legacyPeer), _near);
        Assert.DoesNotContain(_bench.SentTo(_near).Concat(_bench.SentTo(_other)), frame => frame.Subtype == Subtypes.Ack);
        _bench.Tell(new MessageReceived(legacyPeer, FrameId.FromText("m")));
        _bench.Arrive(Message(_far, "two", legacyPeer), _other);

        GossipFrame handed = Assert.Single(_bench.SentTo(legacyPeer));
        Assert.Equal(FrameId.FromText("m"), handed.Id);
        Assert.Equal(_bench.Actors.Self, handed.Path[^1]);
        RouteNotice expected = new RouteNotice.Handed(FrameId.FromText("m"), legacyPeer);
        Assert.Equal(
            [expected, expected], _bench.SentTo(_near).Concat(_bench.SentTo(_other)).Where(frame => frame.Subtype == Subtypes.Ack).Select(Notice));
    }

    [Fact]
    public void Message_is_not_reported_as_handed_over_when_the_legacy_link_closes_first()
    {
        PeerId legacyPeer = Peer(6);
        _bench.Link(legacyPeer, isNative: false);
        _bench.Arrive(Message(_far, "one", legacyPeer), _near);

        _bench.Unlink(legacyPeer);

        Assert.Contains(new LinkControl.NoWay(FrameId.FromText("one")), _bench.ControlSentTo(_near));
        Assert.DoesNotContain(_bench.SentTo(_near).Concat(_bench.SentTo(_other)), frame => frame.Subtype == Subtypes.Ack);
    }

    [Fact]
    public void Message_that_a_responsive_legacy_neighbour_does_not_receive_fails()
    {
        _bench.Link(_far, isNative: false);
        Probe first = _bench.Direct(_far, "hello");
        _bench.Tell(new MessageReceived(_far, Assert.Single(_bench.SentTo(_far)).Id));
        Assert.False(first.Only<DirectPublished>().Acknowledged);

        Probe second = _bench.Direct(_far, "again");
        _bench.Advance(11);

        Assert.Equal(MeshErrors.NotAcknowledged, second.Only<PublishFailed>().Code);
        Assert.Single(_bench.SentTo(_far).Select(frame => frame.Id).Distinct().Skip(1));
    }

    [Fact]
    public void Handover_to_a_distant_legacy_peer_succeeds_without_acknowledgement()
    {
        Probe asker = _bench.Direct(_far, "hello");

        _bench.Arrive(Frames.Signed(_key, Subtypes.Ack, new RouteNotice.Handed(Message(), _far).Encode(), _bench.Actors.Self, "handed"), _other);
        Assert.Empty(asker.Messages);
        _bench.Advance(2.5);

        Assert.False(asker.Only<DirectPublished>().Acknowledged);
    }

    [Fact]
    public void Handover_notice_is_ignored_for_a_peer_with_a_known_key()
    {
        _bench.Tell(new LearnRoute(_key.Id, _near, 1, 1));
        Probe asker = _bench.Direct(_key.Id, "hello");
        using EcdsaPeerKey liar = EcdsaPeerKey.Create();

        _bench.Arrive(Frames.Signed(liar, Subtypes.Ack, new RouteNotice.Handed(Message(), _key.Id).Encode(), _bench.Actors.Self, "handed"), _other);
        _bench.Advance(5);

        Assert.Empty(asker.Messages);
    }

    [Fact]
    public void Legacy_neighbour_that_never_answered_is_sent_one_frame_and_the_link_is_trusted()
    {
        _bench.Link(_far, isNative: false);

        Probe asker = _bench.Direct(_far, "hello");
        _bench.Advance(11);

        Assert.False(asker.Only<DirectPublished>().Acknowledged);
        Assert.Single(_bench.SentTo(_far));
    }

    [Fact]
    public void Message_is_refused_when_too_many_await_acknowledgement()
    {
        _bench.Direct(_near, "one");
        _bench.Direct(_near, "two");

        Assert.Equal(MeshErrors.Busy, _bench.Direct(_near, "three").Only<PublishFailed>().Code);
    }

    private FrameId Message() => Messages().First().Message!.Value;

    private IEnumerable<GossipFrame> Messages() =>
        _bench.SentTo(_near).Concat(_bench.SentTo(_other)).Where(frame => frame.Subtype == Subtypes.DirectMessage);

    private string Message(PeerId from, string id, PeerId? to = null) => Frames.Json(
        from, "\"hello\"", Subtypes.DirectMessage, id, more: $"{Frames.To(to ?? _bench.Actors.Self)},\"message\":\"{FrameId.FromText("m")}\"");

    private string Unsigned(PeerId from, FrameId message, string id = "ack") => Frames.Json(
        from, new RouteNotice.Arrived(message).Encode().ToString(), Subtypes.Ack, id, more: Frames.To(_bench.Actors.Self));

    private string Ack(EcdsaPeerKey key, FrameId message, PeerId? inTheNameOf = null, string id = "ack") =>
        Frames.Signed(key, Subtypes.Ack, new RouteNotice.Arrived(message).Encode(), _bench.Actors.Self, id, inTheNameOf);

    private static RouteNotice Notice(GossipFrame frame)
    {
        Assert.True(RouteNotice.TryRead(frame.Content, out RouteNotice? notice));
        return notice;
    }
}
