using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class LazyGossipTests : IDisposable
{
    private readonly RouterBench _bench = new("gossip { history-frames = 8, serve-bytes = 2 KiB }");
    private readonly PeerId _one = Peer(1), _two = Peer(2), _origin = Peer(3), _javaScript = Peer(6);

    public LazyGossipTests()
    {
        _bench.LinkGossip(_one);
        _bench.LinkGossip(_two);
        _bench.Link(_javaScript, isNative: false);
        _bench.Advance(10);
        Forget();
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Neighbour_that_sends_a_duplicate_is_pruned_for_that_origin()
    {
        Arrive(1, _one);
        Arrive(1, _two);

        Assert.Equal(_origin, Assert.IsType<LinkControl.Prune>(Assert.Single(_bench.ControlSentTo(_two))).Origin);
        Assert.DoesNotContain(_bench.ControlSentTo(_one), notice => notice is LinkControl.Prune);
    }

    [Fact]
    public void Shorter_path_replaces_the_longer_one()
    {
        Arrive(1, _one, ttl: 37);
        Arrive(1, _two, ttl: 39);

        Assert.Equal(_origin, Assert.IsType<LinkControl.Prune>(Assert.Single(_bench.ControlSentTo(_one))).Origin);
        Assert.Empty(_bench.ControlSentTo(_two));
    }

    [Fact]
    public void Pruned_neighbour_gets_only_the_id_and_a_legacy_neighbour_gets_every_frame()
    {
        _bench.Notice(_two, new LinkControl.Prune(_origin));

        Arrive(1, _one);
        _bench.Advance(0.1);

        Assert.Empty(_bench.SentTo(_two));
        Assert.Equal(Frame(1), Assert.Single(Assert.IsType<LinkControl.Have>(Assert.Single(_bench.ControlSentTo(_two))).Ids));
        Assert.Single(_bench.SentTo(_javaScript));
        Assert.Empty(_bench.ControlSentTo(_javaScript));
    }

    [Fact]
    public void Own_broadcasts_are_sent_in_full_even_to_pruned_neighbours()
    {
        _bench.Unlink(_javaScript);
        _bench.Notice(_one, new LinkControl.Prune(_bench.Actors.Self));
        _bench.Broadcast("one of them wants it in full");
        Assert.Empty(_bench.SentTo(_one));
        Assert.Single(_bench.SentTo(_two));

        _bench.Notice(_two, new LinkControl.Prune(_bench.Actors.Self));
        _bench.Broadcast("nobody does");

        Assert.Single(_bench.SentTo(_one));
        Assert.Equal(2, _bench.SentTo(_two).Count);
    }

    [Fact]
    public void Prune_applies_only_to_its_origin()
    {
        _bench.Notice(_two, new LinkControl.Prune(_origin));

        _bench.Arrive(Frames.Json(Peer(4)), _one);

        Assert.Single(_bench.SentTo(_two));
    }

    [Fact]
    public void Want_returns_the_frame_and_with_graft_also_the_next_one()
    {
        _bench.Notice(_two, new LinkControl.Prune(_origin));
        Arrive(1, _one);

        _bench.Notice(_two, new LinkControl.Want([Frame(1)], Grafts: true));
        Arrive(2, _one);

        Assert.Equal([Text(1), Text(2)], _bench.SentTo(_two).Select(frame => frame.IdText));
        Assert.Equal(1, _bench.Actors.Mesh.Counters.Gossip.Served);
    }

    [Fact]
    public void Announced_frame_that_does_not_arrive_is_requested_from_each_announcer_in_turn()
    {
        _bench.Notice(_one, Have(1));
        _bench.Notice(_two, Have(1));
        _bench.Advance(0.15);
        Assert.Empty(_bench.ControlSentTo(_one));

        _bench.Advance(0.6);

        Assert.Equal((1, 1), (Wants(_one), Wants(_two)));
        Arrive(1, _two);
        _bench.Advance(5);
        Assert.Equal((1, 1), (Wants(_one), Wants(_two)));
        Assert.Equal(1, _bench.Actors.Mesh.Counters.Gossip.Repairs);
        Assert.Single(_bench.Delivered);
    }

    [Fact]
    public void Neighbour_that_announces_a_frame_and_does_not_send_it_counts_as_a_broken_promise()
    {
        _bench.Notice(_one, Have(1));

        _bench.Advance(10);

        Assert.Equal(8, Wants(_one));
        Assert.Equal(1, _bench.Actors.Mesh.Counters.Gossip.BrokenPromises);
    }

    [Fact]
    public void Old_frame_that_was_requested_late_is_no_broken_promise()
    {
        _bench.Advance(120);
        _bench.Notice(_one, new LinkControl.Have([Frame(1)], [2], [2_000]));
        Arrive(1, _two);

        _bench.Notice(_one, new LinkControl.Have([Frame(2)], [2], [110_000]));
        _bench.Advance(15);

        Assert.Equal(1, _bench.Actors.Mesh.Counters.Gossip.BrokenPromises);
        Assert.Empty(_bench.Network.All<ScoringProtocol.Misbehaved>());
    }

    [Fact]
    public void Id_is_announced_a_few_more_times_to_a_silent_neighbour_but_not_to_one_that_has_the_frame()
    {
        _bench.Broadcast("hello");
        FrameId id = _bench.SentTo(_one)[0].Id;
        _bench.Notice(_one, new LinkControl.Have([id], [1], []));

        _bench.Advance(20);

        Assert.Empty(_bench.ControlSentTo(_one));
        Assert.Equal(4, _bench.ControlSentTo(_two).OfType<LinkControl.Have>().Count(have => have.Ids.Contains(id)));
    }

    [Fact]
    public void Peer_that_was_present_at_publication_is_sent_the_id_when_a_link_opens()
    {
        Arrive(1, _one);
        _bench.Advance(20);
        PeerId late = Peer(7), old = Peer(8);
        _bench.LinkGossip(late);
        _bench.LinkGossip(old);

        _bench.Notice(late, new LinkControl.Sync(19_000));
        _bench.Notice(old, new LinkControl.Sync(21_000));
        _bench.Advance(0.1);

        Assert.DoesNotContain(_bench.ControlSentTo(late), notice => notice is LinkControl.Have);
        LinkControl.Have have = Assert.Single(_bench.ControlSentTo(old).OfType<LinkControl.Have>());
        Assert.Equal(Frame(1), Assert.Single(have.Ids));
        Assert.InRange(Assert.Single(have.Ages), 20_000, 20_100);
    }

    [Fact]
    public void Requests_for_missed_frames_are_rate_limited_per_neighbour()
    {
        Arrive(1, _one);
        for (var i = 0; i < 20; i++)
            _bench.Notice(_two, new LinkControl.Sync(0));

        Assert.Equal(12, _bench.Actors.Drops(DropReason.Flood));
        _bench.Advance(1.1);
        _bench.Notice(_two, new LinkControl.Sync(0));
        Assert.Equal(12, _bench.Actors.Drops(DropReason.Flood));
    }

    [Fact]
    public void Peer_that_joined_later_does_not_get_the_frame_even_on_request()
    {
        Arrive(1, _one);
        _bench.Advance(20);
        PeerId late = Peer(7);
        _bench.LinkGossip(late);
        _bench.Notice(late, new LinkControl.Sync(1000));

        _bench.Notice(late, new LinkControl.Want([Frame(1)], Grafts: false));

        Assert.Empty(_bench.SentTo(late));
        Assert.Equal(1, _bench.Actors.Mesh.Counters.Gossip.PullsRefused);
    }

    [Fact]
    public void Old_frame_is_announced_only_by_id_and_age_and_not_to_later_joiners()
    {
        PeerId late = Peer(7);
        _bench.LinkGossip(late);
        _bench.Notice(late, new LinkControl.Sync(1000));
        _bench.Notice(_two, new LinkControl.Sync(9000));
        _bench.Notice(_one, new LinkControl.Have([Frame(1)], [3], [8000]));
        _bench.Advance(0.3);

        Arrive(1, _one);
        _bench.Advance(0.1);

        Assert.Single(_bench.Delivered);
        Assert.Empty(_bench.SentTo(_two));
        Assert.InRange(Assert.Single(Assert.Single(_bench.ControlSentTo(_two).OfType<LinkControl.Have>()).Ages), 8300, 8500);
        Assert.Empty(_bench.SentTo(late));
        Assert.DoesNotContain(_bench.ControlSentTo(late), notice => notice is LinkControl.Have);
    }

    [Fact]
    public void Frame_published_before_joining_or_rejoining_is_not_requested()
    {
        _bench.Notice(_one, new LinkControl.Have([Frame(1)], [], [11_000]));
        _bench.Tell(new NetworkRouterProtocol.Wake());
        _bench.Notice(_one, new LinkControl.Have([Frame(2)], [], [2000]));

        _bench.Advance(5);

        Assert.Equal(0, Wants(_one));
    }

    [Fact]
    public void Large_frame_triggers_DontWant_at_once_and_is_not_sent_to_peers_that_have_it()
    {
        string content = $"\"{new string('x', 10_000)}\"";
        _bench.Notice(_two, new LinkControl.DontWant([Frame(2)]));

        Arrive(1, _one, content: content);
        Arrive(2, _one, content: content);

        Assert.Equal([Text(1)], _bench.SentTo(_two).Select(frame => frame.IdText));
        Assert.Equal([Frame(1), Frame(2)], _bench.ControlSentTo(_two).OfType<LinkControl.DontWant>().Select(notice => notice.Ids.Single()));
    }

    [Fact]
    public void Bytes_pulled_by_a_neighbour_are_rate_limited()
    {
        string content = $"\"{new string('x', 900)}\"";
        for (var frame = 1; frame <= 4; frame++)
            Arrive(frame, _one, content: content);
        _bench.Forget(_two);

        _bench.Notice(_two, new LinkControl.Want([Frame(1), Frame(2), Frame(3), Frame(4)], Grafts: false));

        Assert.Single(_bench.SentTo(_two));
        Assert.Equal(3, _bench.Actors.Mesh.Counters.Gossip.PullsRefused);
    }

    [Fact]
    public void Graft_takes_effect_even_when_the_pull_budget_is_exhausted()
    {
        string content = $"\"{new string('x', 900)}\"";
        _bench.Notice(_two, new LinkControl.Prune(_origin));
        for (var frame = 1; frame <= 3; frame++)
            Arrive(frame, _one, content: content);
        _bench.Notice(_two, new LinkControl.Want([Frame(1), Frame(2)], Grafts: false));
        _bench.Forget(_two);

        _bench.Notice(_two, new LinkControl.Want([Frame(3)], Grafts: true));
        Arrive(4, _one);

        Assert.Equal([Text(4)], _bench.SentTo(_two).Select(frame => frame.IdText));
    }

    [Fact]
    public void Request_delay_grows_when_frames_arrive_late()
    {
        _bench.Notice(_one, Have(1));
        _bench.Advance(0.18);
        Arrive(1, _two);
        Forget();

        _bench.Notice(_one, Have(2));
        _bench.Advance(0.33);
        Assert.Equal(0, Wants(_one));

        _bench.Advance(0.1);
        Assert.Equal(1, Wants(_one));
    }

    [Fact]
    public void Request_delay_resets_some_seconds_after_the_last_late_frame()
    {
        _bench.Notice(_one, new LinkControl.Have([Frame(1)], [2], [9_000]));
        Arrive(1, _two);
        _bench.Advance(6);
        Forget();

        _bench.Notice(_one, Have(2));
        _bench.Advance(0.26);

        Assert.Equal(1, Wants(_one));
    }

    [Fact]
    public void Late_announcement_does_not_delay_requests_for_messages()
    {
        _bench.Notice(_two, new LinkControl.Have([Frame(1)], [2], [2_000]));
        Announce(1);
        Forget();

        _bench.Notice(_one, Have(2));
        _bench.Advance(0.26);

        Assert.Equal(1, Wants(_one));
    }

    [Fact]
    public void History_is_bounded_and_counted()
    {
        for (var frame = 1; frame <= 20; frame++)
            Arrive(frame, _one);

        Assert.Equal(12, _bench.Actors.Mesh.Counters.Gossip.Forgotten);
    }

    [Fact]
    public void Replacement_link_gets_full_frames_again()
    {
        _bench.Notice(_two, new LinkControl.Prune(_origin));
        _bench.Unlink(_two);
        _bench.LinkGossip(_two);

        Arrive(1, _one);

        Assert.Single(_bench.SentTo(_two));
    }

    [Fact]
    public void Notice_from_a_peer_without_the_lazy_gossip_capability_is_dropped()
    {
        _bench.Notice(_javaScript, Have(1));
        _bench.Advance(5);

        Assert.Equal(0, Wants(_javaScript));
        Assert.Equal(1, _bench.Actors.Drops(DropReason.UnknownType));
    }

    private static string Text(int frame) => $"{frame:x32}";

    private static FrameId Frame(int frame) => FrameId.FromText(Text(frame));

    private static LinkControl.Have Have(int frame) => new([Frame(frame)], [2], []);

    private int Wants(PeerId peer) => _bench.ControlSentTo(peer).OfType<LinkControl.Want>().Count();

    [Fact]
    public void Announcement_ids_are_delayed_and_not_sent_to_peers_that_have_them()
    {
        _bench.Notice(_two, new LinkControl.Prune(_origin));
        Announce(1);
        Announce(2);
        _bench.Notice(_two, new LinkControl.Have([Frame(1)], [], []));
        _bench.Advance(1.9);
        Assert.Empty(_bench.ControlSentTo(_two));

        _bench.Advance(0.2);

        Assert.Equal(Frame(2), Assert.Single(Assert.IsType<LinkControl.Have>(Assert.Single(_bench.ControlSentTo(_two))).Ids));
        Assert.Empty(_bench.ControlSentTo(_one));
        _bench.Advance(10);
        Assert.Single(_bench.ControlSentTo(_two));
    }

    [Fact]
    public void A_new_neighbour_gets_announcements_of_known_members_by_id_and_in_full_once_it_asks()
    {
        Announce(1);
        _bench.LinkGossip(Peer(7));
        Announce(2);
        Assert.Single(_bench.SentTo(_two), frame => frame.Id == Frame(2));
        Assert.Empty(_bench.SentTo(Peer(7)));

        _bench.Notice(Peer(7), new LinkControl.Want([Frame(2)], Grafts: true));
        Announce(3);

        Assert.Equal([Frame(2), Frame(3)], _bench.SentTo(Peer(7)).Select(frame => frame.Id));
    }

    [Fact]
    public void Announcement_of_a_newcomer_follows_the_beacon_tree()
    {
        PeerId leader = Peer(0);
        _bench.Arrive(Frames.Json(leader, "{}", Subtypes.Beacon, Text(9)), _one);
        _bench.Arrive(Frames.Json(leader, "{}", Subtypes.Beacon, Text(9)), _two);
        _bench.Advance(1);
        Forget();

        Announce(1);

        Assert.Empty(_bench.SentTo(_two));
        _bench.Advance(2.1);
        Assert.Equal(Frame(1), Assert.Single(Assert.Single(_bench.ControlSentTo(_two).OfType<LinkControl.Have>()).Ids));
    }

    [Theory]
    [InlineData(32, """{"kind":"alive","incarnation":2,"sequence":1,"lease":60000,"capabilities":[]}""", true)]
    [InlineData(32, """{"kind":"gone","incarnation":1,"sequence":2}""", true)]
    [InlineData(32, """{"kind":"alive","incarnation":1,"sequence":2,"lease":60000,"capabilities":[]}""", false)]
    [InlineData(33, """{"kind":"alive","incarnation":2,"sequence":1,"lease":60000,"capabilities":[]}""", false)]
    public void Small_network_pushes_a_join_or_leave_on_pruned_and_new_links(int members, string notice, bool isPushed)
    {
        _bench.Actors.Tell(_bench.Router, new MembersProtocol.MembersChanged([], members));
        Announce(1);
        _bench.Notice(_two, new LinkControl.Prune(_origin));
        _bench.LinkGossip(Peer(7));

        _bench.Arrive(Frames.Json(_origin, notice, Subtypes.Member, Text(2)), _one);

        Assert.Equal(isPushed, _bench.SentTo(_two).Any(frame => frame.Id == Frame(2)));
        Assert.Equal(isPushed, _bench.SentTo(Peer(7)).Any(frame => frame.Id == Frame(2)));
    }

    private void Announce(int frame) =>
        _bench.Arrive(
            Frames.Json(_origin, """{"kind":"alive","incarnation":1,"sequence":1,"lease":60000,"capabilities":[]}""", Subtypes.Member, Text(frame)),
            _one);

    private void Arrive(int frame, PeerId via, int ttl = 40, string content = "\"hello\"") =>
        _bench.Arrive(Frames.Json(_origin, content, id: Text(frame), ttl: ttl), via);

    private void Forget()
    {
        _bench.Forget(_one);
        _bench.Forget(_two);
    }
}
