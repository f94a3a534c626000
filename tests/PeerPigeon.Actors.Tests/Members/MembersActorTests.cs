using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.MembersBench;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class MembersActorTests : IDisposable
{
    private readonly MembersBench _bench = new();
    private readonly PeerId _near = Peer(1), _other = Peer(2);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Nothing_is_announced_before_there_is_a_neighbour()
    {
        _bench.Advance(600);

        Assert.Empty(_bench.SentNotices);
    }

    [Fact]
    public void Member_announces_itself_twice_on_joining_and_then_only_to_renew_its_lease()
    {
        long joined = _bench.Actors.Time.Now.ToUnixTimeMilliseconds();
        _bench.Link(_near);
        _bench.Advance(1);

        MemberNotice.Alive first = Assert.IsType<MemberNotice.Alive>(Assert.Single(_bench.SentNotices));
        Assert.Equal((joined, 1L), (first.Incarnation, first.Sequence));
        Assert.Contains(Capabilities.Members, first.Capabilities);
        Assert.Equal(MeshContext.Agent, first.Agent);

        _bench.Advance(15);
        Assert.Equal([1L, 2L], _bench.SentNotices.Select(notice => notice.Sequence));
        _bench.Advance(4 * 3600);
        Assert.Equal(2, _bench.SentNotices.Count);
        _bench.Advance(20 * 3600);
        Assert.InRange(_bench.SentNotices.Count, 2 + 3, 2 + 5);
        Assert.All(_bench.SentNotices, notice => Assert.Equal(joined, notice.Incarnation));
    }

    [Fact]
    public void Member_announces_itself_soon_after_a_possible_partition_merge()
    {
        _bench.Link(_near);
        _bench.Advance(30);
        int before = _bench.SentNotices.Count;

        _bench.Tell(new MembersProtocol.MayHaveMerged { Leader = _bench.Key().Id });
        _bench.Advance(6 + 3);

        Assert.Equal(before + 1, _bench.SentNotices.Count);
    }

    [Fact]
    public void Signed_announcement_adds_the_member_and_its_route()
    {
        EcdsaPeerKey key = _bench.Key();

        _bench.Receive(key, Alive(1000, 3, Capabilities.Dht), via: _near);
        _bench.Advance(0.2);

        MemberFact member = Assert.Single(_bench.Known.Members);
        Assert.Equal((key.Id, true, false, "test/1"), (member.Id, member.IsProven, member.IsSuspected, member.Agent));
        Assert.Equal(Capabilities.Dht, Assert.Single(member.Capabilities));
        Assert.Equal((2, Team), (_bench.Known.Estimate, _bench.Known.Network));
        NetworkRouterProtocol.LearnRoute route = _bench.Router.Only<NetworkRouterProtocol.LearnRoute>();
        Assert.Equal((key.Id, _near, 1000L, 3L), (route.Origin, route.Via, route.Incarnation, route.Sequence));
    }

    [Fact]
    public void Subscriber_receives_current_members_and_later_changes()
    {
        Probe listener = _bench.Actors.NewProbe();
        _bench.Tell(new MembersProtocol.Subscribe(listener.Ref));
        Assert.Empty(listener.Only<MembersProtocol.MembersChanged>().Members);

        for (var i = 0; i < 3; i++)
            _bench.Receive(_bench.Key(), Alive(), via: _near);
        _bench.Advance(0.2);

        Assert.Equal([0, 3], listener.All<MembersProtocol.MembersChanged>().Select(changed => changed.Members.Length));
    }

    [Fact]
    public void Forged_announcement_is_dropped_and_counted_and_reported()
    {
        EcdsaPeerKey liar = _bench.Key(), victim = _bench.Key();

        _bench.Receive(_bench.Frame(liar, Alive(), from: victim.Id), _near);
        _bench.Advance(0.2);

        Assert.Empty(_bench.Application.Messages);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.MemberForged));
        Assert.Equal(new(_near, Core.Misbehaviour.ForgedSignature), _bench.Network.Only<ScoringProtocol.Misbehaved>());
        Assert.Empty(_bench.Router.All<NetworkRouterProtocol.LearnRoute>());
    }

    [Fact]
    public void Member_without_a_signature_is_marked_unverified_and_owns_no_records()
    {
        _bench.Receive(_bench.Frame(_bench.Key(), Alive(1000, 1, Capabilities.Dht, Capabilities.Members), isSigned: false, from: _other), _near);
        _bench.Advance(0.2);

        MemberFact member = Assert.Single(_bench.Known.Members);
        Assert.Equal((_other, false), (member.Id, member.IsProven));
        Assert.Equal(Capabilities.Members, Assert.Single(member.Capabilities));
        Assert.Empty(_bench.Router.All<NetworkRouterProtocol.LearnRoute>());
    }

    [Fact]
    public void Signature_checks_for_one_neighbour_are_limited_by_its_budget()
    {
        using var bench = new MembersBench("members { verifications-per-second = 1, verification-burst = 3 }");
        bench.Link(_near);
        bench.Link(_other);
        EcdsaPeerKey liar = bench.Key();

        for (var i = 0; i < 10; i++)
            bench.Receive(bench.Frame(liar, Alive(), from: Peer(50 + i)), _near);
        Assert.Equal((3, 7), (bench.Actors.Drops(DropReason.MemberForged), bench.Actors.Drops(DropReason.MemberOverBudget)));

        EcdsaPeerKey honest = bench.Key();
        bench.Receive(honest, Alive(), via: _other);
        bench.Advance(0.2);
        Assert.Equal(honest.Id, Assert.Single(bench.Known.Members).Id);
    }

    [Fact]
    public void Redundant_announcement_is_not_verified()
    {
        using var bench = new MembersBench("members { verifications-per-second = 1, verification-burst = 1 }");
        bench.Link(_near);
        EcdsaPeerKey key = bench.Key();
        GossipFrame frame = bench.Frame(key, Alive());

        for (var i = 0; i < 10; i++)
            bench.Receive(frame, _near);

        Assert.Equal(0, bench.Actors.Drops(DropReason.MemberOverBudget));
    }

    [Fact]
    public void A_peer_with_a_slow_clock_has_its_newest_signed_key_learned_without_becoming_a_member()
    {
        EcdsaPeerKey key = _bench.Key();
        string? KeyAfter(string announced, double age, bool isSigned = true)
        {
            _bench.Receive(_bench.Frame(key, Alive() with { EncryptionKey = announced }, isSigned, age: age), _near);
            return _bench.Actors.Mesh.Ports.PeerKeys.Encryption.Find(key.Id);
        }

        Assert.Null(KeyAfter("forged", age: 9000, isSigned: false));
        Assert.Equal("first", KeyAfter("first", age: 9000));
        Assert.Equal("second", KeyAfter("second", age: 8000));
        Assert.Equal("second", KeyAfter("first", age: 9000));
        _bench.Advance(0.2);
        Assert.All(_bench.Application.All<MembersProtocol.MembersChanged>(), known => Assert.Empty(known.Members));
    }

    [Fact]
    public void Replayed_old_announcement_is_ignored()
    {
        EcdsaPeerKey key = _bench.Key();

        _bench.Receive(_bench.Frame(key, Alive(), age: 3600 + 300), _near);
        Assert.Equal(1, _bench.Actors.Drops(DropReason.MemberStale));
        _bench.Receive(_bench.Frame(key, Alive(), age: 3600), _near);
        _bench.Advance(0.2);

        Assert.Single(_bench.Known.Members);
    }

    [Fact]
    public void Live_member_refutes_a_suspicion_at_once()
    {
        _bench.Link(_near);
        _bench.Advance(30);
        long said = _bench.SentNotices.Max(notice => notice.Sequence), incarnation = _bench.SentNotices[0].Incarnation;

        _bench.Receive(_bench.Key(), new MemberNotice.Suspect(_bench.Actors.Self, incarnation, said), via: _near);
        _bench.Advance(0.1);

        Assert.Equal((incarnation, said + 1), (_bench.SentNotices[^1].Incarnation, _bench.SentNotices[^1].Sequence));
    }

    [Fact]
    public void A_storm_of_suspicions_is_refuted_once_a_second()
    {
        _bench.Link(_near);
        _bench.Advance(30);
        int before = _bench.SentNotices.Count;

        for (var i = 0; i < 100; i++)
        {
            _bench.Receive(
                _bench.Key(), new MemberNotice.Suspect(_bench.Actors.Self, _bench.SentNotices[^1].Incarnation, _bench.SentNotices[^1].Sequence),
                    via: _near);
            _bench.Advance(0.05);
        }

        Assert.InRange(_bench.SentNotices.Count - before, 4, 6);
    }

    [Fact]
    public void Storm_of_suspicions_from_one_member_is_ignored()
    {
        using var bench = new MembersBench("members { suspicions-per-minute = 2 }");
        EcdsaPeerKey liar = bench.Key();
        for (var i = 0; i < 5; i++)
        {
            EcdsaPeerKey victim = bench.Key();
            bench.Receive(victim, Alive(), via: _near);
            bench.Receive(liar, new MemberNotice.Suspect(victim.Id, 1000, 1), via: _near);
        }

        bench.Advance(0.2);

        Assert.Equal(2, bench.Known.Members.Count(member => member.IsSuspected));
        Assert.Equal(3, bench.Actors.Drops(DropReason.SuspicionOverBudget));
    }

    [Fact]
    public void Member_whose_link_is_lost_is_suspected_and_removed_unless_it_refutes()
    {
        EcdsaPeerKey dead = _bench.Key(), alive = _bench.Key();
        _bench.Link(_near);
        foreach (EcdsaPeerKey key in (EcdsaPeerKey[])[dead, alive])
        {
            _bench.Link(key.Id);
            _bench.Receive(key, Alive());
            _bench.Links.Close(key.Id, isLost: true);
        }

        _bench.Advance(1.9);
        Assert.Empty(_bench.SentNotices.OfType<MemberNotice.Suspect>());
        _bench.Advance(3);
        Assert.Equal(
            [dead.Id, alive.Id],
            _bench.SentNotices.OfType<MemberNotice.Suspect>()
                .Select(notice => notice.Peer)
                .Order(Comparer<PeerId>.Create((left, _) => left == dead.Id ? -1 : 1)));
        Assert.All(_bench.Known.Members, member => Assert.True(member.IsSuspected));

        _bench.Receive(alive, Alive(1000, 2), via: _near);
        _bench.Advance(120);
        Assert.Equal(alive.Id, Assert.Single(_bench.Known.Members).Id);
        Assert.Contains(_bench.Application.All<MembersProtocol.MembersChanged>(), changed => changed.Gone.Contains(dead.Id));
    }

    [Fact]
    public void Restored_or_deliberately_closed_link_causes_no_suspicion()
    {
        EcdsaPeerKey one = _bench.Key(), two = _bench.Key();
        _bench.Link(_near);
        foreach (EcdsaPeerKey key in (EcdsaPeerKey[])[one, two])
        {
            _bench.Link(key.Id);
            _bench.Receive(key, Alive());
        }

        _bench.Links.Close(one.Id, isLost: true);
        _bench.Links.Close(two.Id);
        _bench.Advance(1);
        _bench.Link(one.Id);
        _bench.Advance(10);

        Assert.Empty(_bench.SentNotices.OfType<MemberNotice.Suspect>());
    }

    [Fact]
    public void Suspected_neighbour_is_probed_and_stays_while_its_link_is_open()
    {
        EcdsaPeerKey neighbour = _bench.Key();
        _bench.Link(neighbour.Id);
        _bench.Receive(neighbour, Alive());

        _bench.Receive(_bench.Key(), new MemberNotice.Suspect(neighbour.Id, 1000, 1), via: neighbour.Id);
        _bench.Advance(3600);

        Assert.Equal(new MembersProtocol.ProbeWanted(neighbour.Id), _bench.Network.Only<MembersProtocol.ProbeWanted>());
        Assert.Equal(neighbour.Id, Assert.Single(_bench.Known.Members).Id);
    }

    [Fact]
    public void New_neighbour_is_told_of_a_suspicion_that_it_has_not_refuted()
    {
        EcdsaPeerKey member = _bench.Key();
        _bench.Link(_near);
        _bench.Receive(member, Alive(), via: _near);
        _bench.Receive(_bench.Key(), new MemberNotice.Suspect(member.Id, 1000, 1), via: _near);

        _bench.Link(member.Id);
        _bench.Advance(5);

        Assert.Equal(new MemberNotice.Suspect(member.Id, 1000, 1), Assert.Single(_bench.SentNotices.OfType<MemberNotice.Suspect>()));
    }

    [Fact]
    public void Unresponsive_member_is_suspected()
    {
        EcdsaPeerKey silent = _bench.Key();
        _bench.Link(_near);
        _bench.Receive(silent, Alive(), via: _near);

        _bench.Tell(new MembersProtocol.Doubt(silent.Id));
        _bench.Advance(0.1);

        Assert.Equal(silent.Id, Assert.Single(_bench.SentNotices.OfType<MemberNotice.Suspect>()).Peer);
    }

    [Fact]
    public void Leaving_member_sends_a_notice_first_and_rejoins_with_a_new_incarnation()
    {
        _bench.Link(_near);
        _bench.Advance(20);
        MemberNotice last = _bench.SentNotices[^1];
        Probe asker = _bench.Actors.NewProbe();

        _bench.Actors.Tell(_bench.Members, new MembersProtocol.Depart(), asker);
        asker.Only<MembersProtocol.Departed>();
        MemberNotice.Gone gone = Assert.IsType<MemberNotice.Gone>(_bench.SentNotices[^1]);
        Assert.Equal((last.Incarnation, last.Sequence + 1), (gone.Incarnation, gone.Sequence));

        _bench.Links.Close(_near);
        _bench.Advance(300);
        Assert.IsType<MemberNotice.Gone>(_bench.SentNotices[^1]);
        _bench.Link(_near);
        _bench.Advance(1);
        Assert.True(_bench.SentNotices[^1].Incarnation > last.Incarnation);
        Assert.Equal(1, _bench.SentNotices[^1].Sequence);
    }

    [Fact]
    public void Member_that_sends_goodbye_is_removed_at_once()
    {
        EcdsaPeerKey key = _bench.Key();
        _bench.Receive(key, Alive(), via: _near);
        _bench.Advance(1);
        _bench.Receive(key, new MemberNotice.Gone(1000, 2), via: _near);
        _bench.Advance(0.2);

        Assert.Empty(_bench.Known.Members);
        Assert.Equal(key.Id, Assert.Single(_bench.Known.Gone));
    }

    [Fact]
    public void A_notice_that_is_too_large_or_malformed_is_dropped()
    {
        EcdsaPeerKey key = _bench.Key();
        _bench.Receive(
            key,
            new MemberNotice.Alive(
                1000, 1, 1000, [.. Enumerable.Range(0, 32).Select(i => new string('x', 60) + i), .. Enumerable.Repeat(new string('y', 64), 100)]),
            via: _near);
        _bench.Receive(Frames.Read(Frames.Json(_near, """{"kind":"alive"}""", Subtypes.Member)), _near);

        Assert.Equal(2, _bench.Actors.Drops(DropReason.InvalidContent));
    }
}
