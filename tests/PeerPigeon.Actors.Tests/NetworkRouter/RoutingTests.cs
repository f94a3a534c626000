using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class RoutingTests : IDisposable
{
    private const string Text = "00112233445566778899aabbccddeeff";
    private const string Message = $",\"message\":\"{Text}\"";
    private const string Answer = $$"""{"message":"{{Text}}"}""";

    private readonly RouterBench _bench = new();
    private readonly PeerId _via = Peer(1), _one = Peer(0x20), _two = Peer(0x21), _legacyPeer = Peer(0x22), _origin = Peer(0x40), _far = Peer(0x23);

    public RoutingTests()
    {
        _bench.Link(_via);
        _bench.Link(_one);
        _bench.Link(_two);
        _bench.Link(_legacyPeer, isNative: false);
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Frame_addressed_to_a_neighbour_is_sent_only_to_it()
    {
        Arrive("dm", to: _two);

        Assert.Equal("dm", Assert.Single(_bench.SentTo(_two)).IdText);
        AssertSilent(_via, _one, _legacyPeer);
    }

    [Fact]
    public void Frame_follows_the_route_learned_from_its_addressee()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);

        Arrive("dm", to: _far);

        Assert.Contains(_bench.SentTo(_one), frame => frame.IdText == "dm");
        Assert.DoesNotContain(_bench.SentTo(_two), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Verified_route_is_preferred_over_any_number_of_hints()
    {
        _bench.Tell(new LearnRoute(_far, _one, 1, 1));
        for (var i = 0; i < 10; i++)
            _bench.Arrive(Frames.Json(_far, id: $"forged {i}"), _two);

        Arrive("dm", to: _far);

        Assert.Contains(_bench.SentTo(_one), frame => frame.IdText == "dm");
        Assert.DoesNotContain(_bench.SentTo(_two), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Signed_search_answer_gives_forwarders_a_verified_route()
    {
        using EcdsaPeerKey key = EcdsaPeerKey.Create();
        _bench.Tell(new LearnRoute(key.Id, _one, 1, 1));
        string answer = Frames.Signed(key, Subtypes.Ack, new RouteNotice.Found(FrameId.FromText("search"), key.Id).Encode(), _via, "found");
        using EcdsaPeerKey liar = EcdsaPeerKey.Create();
        string lie = Frames.Signed(liar, Subtypes.Ack, new RouteNotice.Found(FrameId.FromText("search"), key.Id).Encode(), _via, "lie", from: key.Id);

        _bench.Arrive(lie, _two);
        Arrive("before", to: key.Id);
        _bench.Arrive(answer, _two);
        Arrive("after", to: key.Id);

        Assert.Equal(["before"], _bench.SentTo(_one).Select(frame => frame.IdText));
        Assert.Equal(["after"], _bench.SentTo(_two).Select(frame => frame.IdText));
    }

    [Fact]
    public void Unsigned_frame_in_the_name_of_a_peer_with_a_known_key_creates_no_route()
    {
        _bench.Tell(new LearnRoute(_far, _one, 1, 1));
        _bench.Unlink(_one);
        _bench.Arrive(Frames.Json(_far, id: "pretended"), _via);

        _bench.Arrive(DirectMessage("dm", _far), _legacyPeer);

        Assert.Contains(_bench.SentTo(_two), frame => frame.IdText == "dm");
        Assert.DoesNotContain(_bench.SentTo(_via), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Answer_follows_the_reverse_path_of_its_message_despite_other_routes()
    {
        _bench.Arrive(Frames.Json(_far, "1", Subtypes.DirectMessage, "dm", more: Frames.To(_two) + Message), _one);
        _bench.Arrive(Frames.Json(_far, id: "poison"), _via);
        _bench.Forget(_one);

        _bench.Arrive(Frames.Json(_origin, Answer, Subtypes.Ack, "ack", more: Frames.To(_far)), _two);

        Assert.Equal("ack", Assert.Single(_bench.SentTo(_one)).IdText);
        Assert.DoesNotContain(_bench.SentTo(_via), frame => frame.IdText == "ack");
    }

    [Fact]
    public void Answer_to_a_frame_from_a_legacy_neighbour_goes_through_a_native_one()
    {
        _bench.Arrive(Frames.Json(_far, "1", Subtypes.DirectMessage, "dm", more: Frames.To(_two) + Message), _legacyPeer);

        _bench.Arrive(Frames.Json(_origin, Answer, Subtypes.Ack, "ack", more: Frames.To(_far)), _two);

        Assert.Empty(_bench.SentTo(_legacyPeer));
        Assert.Equal("ack", Assert.Single(_bench.SentTo(_one)).IdText);
    }

    [Fact]
    public void Frame_without_a_route_goes_only_to_the_nearest_native_neighbour()
    {
        Arrive("dm", to: _far);

        Assert.Single(_bench.SentTo(_two));
        AssertSilent(_via, _one, _legacyPeer);
    }

    [Fact]
    public void Neighbours_without_a_route_are_skipped_and_the_previous_hop_is_notified_after_the_last()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        Arrive("dm", to: _far);
        FrameId frame = FrameId.FromText("dm");

        _bench.Tell(new FrameRefused(_one, frame));
        Assert.Contains(_bench.SentTo(_two), sent => sent.IdText == "dm");
        Assert.DoesNotContain(new LinkControl.NoWay(frame), _bench.ControlSentTo(_via));
        _bench.Tell(new FrameRefused(_two, frame));

        Assert.Contains(new LinkControl.NoWay(frame), _bench.ControlSentTo(_via));
        Assert.Equal(1, _bench.Actors.Drops(DropReason.NoRoute));
    }

    [Fact]
    public void Neighbour_without_a_route_is_tried_last_the_next_time()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        _bench.Arrive(Frames.Json(_far, id: "chat"), _two);
        Arrive("dm", to: _far);
        _bench.Tell(new FrameRefused(_one, FrameId.FromText("dm")));

        Arrive("next", to: _far);

        Assert.DoesNotContain(_bench.SentTo(_one), frame => frame.IdText == "next");
        Assert.Contains(_bench.SentTo(_two), frame => frame.IdText == "next");
    }

    [Theory]
    [InlineData(24, true)]
    [InlineData(23, false)]
    public void Frame_with_a_low_ttl_is_not_rerouted(int ttl, bool hasAnother)
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        _bench.Arrive(Frames.Json(_origin, "1", Subtypes.DirectMessage, "dm", ttl: ttl, more: Frames.To(_far)), _via);
        FrameId frame = FrameId.FromText("dm");

        _bench.Tell(new FrameRefused(_one, frame));

        Assert.Equal(hasAnother, _bench.SentTo(_two).Any(sent => sent.IdText == "dm"));
        Assert.Equal(!hasAnother, _bench.ControlSentTo(_via).Contains(new LinkControl.NoWay(frame)));
    }

    [Fact]
    public void Signed_broadcast_of_a_proven_peer_refreshes_its_route()
    {
        using EcdsaPeerKey key = EcdsaPeerKey.Create();
        _bench.Tell(new LearnRoute(key.Id, _one, 1, 1));

        _bench.Arrive(Frames.Signed(key, Subtypes.Chat, RawJson.FromString("hello"), to: null, "chat"), _two);
        Arrive("dm", to: key.Id);

        Assert.Contains(_bench.SentTo(_two), frame => frame.IdText == "dm");
        Assert.DoesNotContain(_bench.SentTo(_one), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Frame_arriving_while_an_older_one_is_pending_is_retried_in_time()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        Arrive("held", to: _far);
        _bench.Tell(new FrameTaken(_one, FrameId.FromText("held")));
        _bench.Advance(1);

        Arrive("dm", to: _far);
        _bench.Advance(0.6);

        Assert.Equal(2, _bench.SentTo(_one).Count(frame => frame.IdText == "dm"));
    }

    [Fact]
    public void Frame_is_sent_twice_to_a_silent_neighbour_and_then_to_another()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        Arrive("dm", to: _far);

        Assert.Empty(_bench.Network.All<MembersProtocol.ProbeWanted>());
        _bench.Advance(0.6);
        Assert.Equal(2, _bench.SentTo(_one).Count(frame => frame.IdText == "dm"));
        Assert.Equal(_one, _bench.Network.Only<MembersProtocol.ProbeWanted>().Peer);
        _bench.Advance(0.6);

        Assert.Equal(2, _bench.SentTo(_one).Count(frame => frame.IdText == "dm"));
        Assert.Single(_bench.SentTo(_two), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Frame_accepted_by_a_neighbour_is_not_rerouted()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        Arrive("dm", to: _far);
        _bench.Tell(new FrameTaken(_one, FrameId.FromText("dm")));

        _bench.Advance(20);

        Assert.Single(_bench.SentTo(_one), frame => frame.IdText == "dm");
        Assert.DoesNotContain(_bench.SentTo(_two), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Unconfirmed_frame_is_rerouted_when_its_link_closes()
    {
        _bench.Arrive(Frames.Json(_far, id: "chat"), _one);
        Arrive("dm", to: _far);

        _bench.Unlink(_one);

        Assert.Contains(_bench.SentTo(_two), frame => frame.IdText == "dm");
    }

    [Fact]
    public void Previous_hop_is_notified_that_the_frame_was_accepted_or_is_a_duplicate()
    {
        FrameId frame = FrameId.FromText("dm");
        Arrive("dm", to: _far);
        Arrive("dm", to: _far);
        Assert.Equal([new LinkControl.Taken(frame), new LinkControl.Taken(frame)], _bench.ControlSentTo(_via));

        _bench.Arrive(DirectMessage("dm", _far), _one);

        Assert.Equal([new LinkControl.NoWay(frame)], _bench.ControlSentTo(_one));
    }

    [Fact]
    public void Frame_on_its_last_hop_is_not_forwarded()
    {
        _bench.Arrive(Frames.Json(_origin, "1", Subtypes.DirectMessage, "dm", ttl: 1, more: Frames.To(_two)), _via);

        Assert.Empty(_bench.SentTo(_two));
        Assert.Contains(new LinkControl.NoWay(FrameId.FromText("dm")), _bench.ControlSentTo(_via));
    }

    [Fact]
    public void Frame_from_a_legacy_neighbour_is_forwarded_without_a_confirmation()
    {
        _bench.Arrive(DirectMessage("dm", _far), _legacyPeer);

        Assert.Single(_bench.SentTo(_two));
        Assert.Empty(_bench.SentTo(_legacyPeer));
        Assert.Empty(_bench.ControlSentTo(_legacyPeer));
    }

    [Fact]
    public void Previous_hop_gets_NoWay_when_only_a_legacy_neighbour_is_left_for_a_native_target()
    {
        _bench.Tell(new LearnRoute(_far, _one, 1, 1));
        _bench.Unlink(_one);
        _bench.Unlink(_two);

        Arrive("dm", to: _far);

        Assert.Single(_bench.SentTo(_legacyPeer));
        Assert.Contains(new LinkControl.NoWay(FrameId.FromText("dm")), _bench.ControlSentTo(_via));
    }

    [Fact]
    public void Frame_is_not_sent_to_peers_on_its_path()
    {
        _bench.Arrive(Frames.Json(_origin, "1", Subtypes.DirectMessage, "dm", path: $"\"{_origin}\",\"{_two}\"", more: Frames.To(_far)), _via);

        Assert.Single(_bench.SentTo(_one));
        Assert.Empty(_bench.SentTo(_two));
    }

    [Fact]
    public void Frame_goes_to_a_legacy_neighbour_when_no_native_one_is_left()
    {
        _bench.Unlink(_one);
        _bench.Unlink(_two);

        Arrive("dm", to: _far);

        Assert.Single(_bench.SentTo(_legacyPeer));
    }

    [Fact]
    public void Retry_uses_a_different_first_hop()
    {
        for (var way = 0; way < 3; way++)
            _bench.Tell(new SendRouted(_far, Subtypes.Dht, RawJson.FromString($"{way}"), way));

        Assert.Equal(["\"0\""], _bench.SentTo(_two).Select(frame => frame.Content.ToString()));
        Assert.Equal(["\"1\""], _bench.SentTo(_one).Select(frame => frame.Content.ToString()));
        Assert.Equal(["\"2\""], _bench.SentTo(_via).Select(frame => frame.Content.ToString()));
        Assert.Empty(_bench.SentTo(_legacyPeer));
    }

    private void Arrive(string id, PeerId to) => _bench.Arrive(DirectMessage(id, to), _via);

    private string DirectMessage(string id, PeerId to) => Frames.Json(_origin, "1", Subtypes.DirectMessage, id, more: Frames.To(to));

    private void AssertSilent(params PeerId[] links) => Assert.All(links, link => Assert.Empty(_bench.SentTo(link)));
}
