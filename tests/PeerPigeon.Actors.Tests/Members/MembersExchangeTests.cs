using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.MembersBench;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class MembersExchangeTests : IDisposable
{
    private readonly MembersBench _bench = new();
    private readonly PeerId _near = Peer(1);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Neighbour_with_another_hash_is_sent_a_summary_of_known_members()
    {
        EcdsaPeerKey known = _bench.Key(), gone = _bench.Key();
        _bench.Receive(known, Alive(1000, 3), via: _near);
        _bench.Receive(gone, new MemberNotice.Gone(1000, 4), via: _near);

        Probe link = _bench.Link(_near);
        _bench.Advance(1);

        LinkControl.MembersHash own = Assert.IsType<LinkControl.MembersHash>(Assert.Single(Said(link)));
        _bench.Tell(new MembersProtocol.Told(_near, own with { All = own.All + 1, IsReply = true }));
        _bench.Advance(5);

        LinkControl.KnownMembers told = Assert.Single(Said(link).OfType<LinkControl.KnownMembers>());
        Assert.Equal(new KnownMember(known.Id, 1000, 3), Assert.Single(told.Known));
        Assert.Equal(new KnownMember(gone.Id, 1000, 4), Assert.Single(told.Gone));
    }

    [Fact]
    public void Neighbour_is_sent_its_missing_announcements_unchanged_including_that_of_the_local_peer()
    {
        EcdsaPeerKey key = _bench.Key();
        GossipFrame frame = _bench.Frame(key, Alive());
        _bench.Receive(frame, _near);
        Probe link = _bench.Link(_near);
        _bench.Advance(1);
        GossipFrame own = _bench.Frame(key, Alive(), from: _bench.Actors.Self);
        _bench.Tell(new NetworkRouterProtocol.Flooded(own));

        _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.KnownMembers([], [])));

        LinkControl.Announcements handed = Assert.Single(Said(link).OfType<LinkControl.Announcements>());
        Assert.Equal([own.ToJson(), frame.ToJson()], handed.Handed.Select(one => one.Frame));
        Assert.InRange(TimeSpan.FromMilliseconds(handed.Handed[0].Left).TotalHours, 21, 22);
        Assert.InRange(handed.Handed[1].Left, 200_000, 250_000);
    }

    [Fact]
    public void Repeated_exchange_requests_of_a_neighbour_are_rate_limited()
    {
        _bench.Receive(_bench.Key(), Alive(), via: _near);
        Probe link = _bench.Link(_near);

        for (var i = 0; i < 10; i++)
            _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.KnownMembers([], [])));

        Assert.Single(Said(link).OfType<LinkControl.Announcements>());
        _bench.Advance(60);
        Assert.Equal(2, Said(link).OfType<LinkControl.Announcements>().Count());
    }

    [Fact]
    public void Forwarded_announcement_is_verified_and_keeps_only_its_remaining_lease()
    {
        EcdsaPeerKey key = _bench.Key(), liar = _bench.Key();
        _bench.Link(_near);

        _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.Announcements(
        [
            new(_bench.Frame(key, Alive()).ToJson(), 10_000),
            new(_bench.Frame(liar, Alive(), from: Peer(70)).ToJson(), 10_000),
            new(_bench.Frame(liar, Alive(), isSigned: false, from: Peer(71)).ToJson(), 10_000),
            new(_bench.Frame(liar, Alive(), network: "other").ToJson(), 10_000),
        ])));
        _bench.Advance(1);

        Assert.Equal(key.Id, Assert.Single(_bench.Known.Members).Id);
        Assert.Equal(
            [Core.Misbehaviour.ForgedSignature, Core.Misbehaviour.Malformed],
            _bench.Network.All<ScoringProtocol.Misbehaved>().Select(told => told.Kind));
        _bench.Advance(10);
        Assert.True(Assert.Single(_bench.Known.Members).IsSuspected);
    }

    [Fact]
    public void Remembered_earlier_incarnation_of_this_peer_is_superseded()
    {
        using EcdsaPeerKey self = EcdsaPeerKey.Create();
        _bench.Link(_near);
        _bench.Advance(20);
        long incarnation = _bench.SentNotices[0].Incarnation;
        GossipFrame former = _bench.Frame(self, Alive(incarnation + 5000, 9), from: _bench.Actors.Self);
        _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.Announcements([new(former.ToJson(), 10_000)])));
        _bench.Advance(2);
        Assert.Equal(incarnation, _bench.SentNotices[^1].Incarnation);

        _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.Announcements([new(Own(Alive(incarnation + 5000, 9)).ToJson(), 10_000)])));
        _bench.Advance(2);

        Assert.Equal((incarnation + 5001, 1L), (_bench.SentNotices[^1].Incarnation, _bench.SentNotices[^1].Sequence));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_neighbour_that_restarts_with_an_earlier_clock_gets_its_former_announcement_back(bool hadLeft)
    {
        EcdsaPeerKey key = _bench.Key();
        GossipFrame former = _bench.Frame(key, Alive(9000, 3));
        _bench.Receive(former, _near);
        if (hadLeft)
            _bench.Receive(key, new MemberNotice.Gone(9000, 4), via: _near);
        Probe link = _bench.Link(key.Id);

        _bench.Receive(key, Alive(1000, 1));

        Assert.Equal(former.ToJson(), Assert.Single(Assert.Single(Said(link).OfType<LinkControl.Announcements>()).Handed).Frame);
    }

    [Theory, InlineData("nobody", 1), InlineData("a neighbour", 0), InlineData("a suspicion", 0)]
    public void A_distant_member_that_restarts_with_an_earlier_clock_is_told_unless_it_was_corrected_by(string other, int suspicions)
    {
        EcdsaPeerKey key = _bench.Key();
        GossipFrame former = _bench.Frame(key, Alive(9000, 3));
        _bench.Receive(former, _near);
        _bench.Receive(key, new MemberNotice.Gone(9000, 4), via: _near);

        _bench.Receive(key, Alive(1000, 1), via: _near);
        if (other == "a neighbour")
            _bench.Receive(key, Alive(9001, 1), via: _near);
        else if (other == "a suspicion")
            _bench.Receive(_bench.Key(), new MemberNotice.Suspect(key.Id, 1000, 1) { Superseding = former.ToJson() }, via: _near);
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(15));

        Assert.Equal(
            Enumerable.Repeat(former.ToJson(), suspicions), _bench.SentNotices.OfType<MemberNotice.Suspect>().Select(sent => sent.Superseding));
    }

    [Fact]
    public void A_suspicion_of_a_member_that_restarted_with_an_earlier_clock_carries_its_former_announcement()
    {
        EcdsaPeerKey key = _bench.Key();
        GossipFrame former = _bench.Frame(key, Alive(9000, 3));
        _bench.Receive(former, _near);
        _bench.Receive(key, new MemberNotice.Gone(9000, 4), via: _near);
        _bench.Link(_near);

        _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.KnownMembers([new(key.Id, 1000, 1)], [])));

        Assert.Equal(former.ToJson(), Assert.Single(_bench.SentNotices.OfType<MemberNotice.Suspect>()).Superseding);
    }

    [Fact]
    public void A_suspicion_raises_the_incarnation_only_with_an_announcement_that_this_peer_signed()
    {
        _bench.Link(_near);
        _bench.Advance(20);
        long incarnation = _bench.SentNotices[0].Incarnation;
        MemberNotice.Alive ahead = Alive(incarnation + 5000, 9);
        long IncarnationAfter(RawJson superseding)
        {
            _bench.Receive(
                _bench.Key(), new MemberNotice.Suspect(_bench.Actors.Self, ahead.Incarnation, 9) { Superseding = superseding }, via: _near);
            _bench.Advance(10);
            return _bench.SentNotices[^1].Incarnation;
        }

        Assert.Equal(incarnation, IncarnationAfter(default));
        Assert.Equal(incarnation, IncarnationAfter(RawJson.FromString("no frame")));
        Assert.Equal(incarnation, IncarnationAfter(_bench.Frame(_bench.Key(), ahead).ToJson()));
        Assert.Equal(incarnation, IncarnationAfter(_bench.Frame(_bench.Key(), ahead, from: _bench.Actors.Self).ToJson()));
        Assert.Equal(ahead.Incarnation + 1, IncarnationAfter(Own(ahead).ToJson()));
    }

    [Fact]
    public void Failed_member_that_a_neighbour_still_lists_is_suspected()
    {
        EcdsaPeerKey gone = _bench.Key();
        _bench.Receive(gone, Alive(1000, 3), via: _near);
        _bench.Advance(300);      // its lease and the suspicion end
        _bench.Link(_near);

        _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.KnownMembers([new(gone.Id, 1000, 3)], [])));

        Assert.Equal(new MemberNotice.Suspect(gone.Id, 1000, 3), Assert.Single(_bench.SentNotices.OfType<MemberNotice.Suspect>()));
    }

    [Fact]
    public void Learning_of_two_unknown_long_running_members_triggers_an_early_announcement()
    {
        _bench.Link(_near);
        _bench.Advance(60);
        int said = _bench.SentNotices.Count;
        _bench.Receive(_bench.Key(), Alive(1000, 1), via: _near);
        _bench.Receive(_bench.Key(), Alive(1000, 9), via: _near);
        _bench.Advance(3);
        Assert.Equal(said, _bench.SentNotices.Count);

        _bench.Receive(_bench.Key(), Alive(1000, 9), via: _near);
        _bench.Advance(3);

        Assert.Equal(said + 1, _bench.SentNotices.Count);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Roll_call_expires_silent_members_only_if_it_was_flooded(bool isFlooded)
    {
        _bench.Link(_near);
        _bench.Receive(_bench.Key(), new MemberNotice.Alive(1000, 1, MemberNotice.MaxLease, [Capabilities.Quiet]), via: _near);
        _bench.Advance(60);
        int announced = _bench.SentNotices.Count;
        GossipFrame call = _bench.Frame(_bench.Key(), new MemberNotice.RollCall(Within: 30_000));

        if (isFlooded)
            _bench.Receive(call, _near);
        else
            _bench.Tell(new MembersProtocol.Told(_near, new LinkControl.Announcements([new(call.ToJson(), 0)])));
        _bench.Advance(100);

        Assert.Equal(isFlooded ? (0, announced + 1) : (1, announced), (_bench.Known.Members.Length, _bench.SentNotices.Count));
    }

    private GossipFrame Own(MemberNotice notice)
    {
        GossipFrame Create(FrameSignature? signature) => GossipFrame.Create(
            FrameId.FromText("own"), Subtypes.Member, notice.ToJson(), _bench.Actors.Self, to: null, Team,
            _bench.Actors.Time.Now.ToUnixTimeMilliseconds(), signature);
        IPeerKey key = _bench.Actors.Mesh.Ports.Key!;
        return Create(new(key.PublicKey, System.Buffers.Text.Base64Url.EncodeToString(key.Sign(Create(null).SignedBytes()))));
    }

    private static IEnumerable<LinkControl> Said(Probe link) => link.All<RemotePeerProtocol.Say>().Select(say => say.Control);
}
