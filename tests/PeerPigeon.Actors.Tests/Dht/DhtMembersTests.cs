using Akka.Actor;
using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class DhtMembersTests
{
    private readonly DhtMembers _members;
    private readonly List<PeerId> _begun = [];
    private readonly FakeLinks _links;

    public DhtMembersTests()
    {
        _links = new(_ => _members!.RecomputeHolders());
        _members = new(Peer(0xff), () => _links.Table);
        _members.MemberStarted += _begun.Add;
    }

    [Fact]
    public void Linked_member_owns_records_even_while_suspected()
    {
        _members.OnMembers([Member(1, isSuspected: true), Member(2, isSuspected: true), Member(3)]);
        _links.OpenNative(Peer(1), ActorRefs.Nobody, Capabilities.Dht);

        Assert.Equal([Peer(1), Peer(3)], _members.Holders.Others);

        _links.Close(Peer(1));

        Assert.Equal([Peer(3)], _members.Holders.Others);
    }

    [Fact]
    public void Member_start_is_reported_on_join_and_on_each_new_incarnation()
    {
        _members.OnMembers([Member(1), Member(2)]);
        _members.OnMembers([Member(1), Member(2, incarnation: 2)]);

        Assert.Equal([Peer(1), Peer(2), Peer(2)], _begun);
    }

    private static MemberFact Member(int number, bool isSuspected = false, long incarnation = 1) => new(
        Peer(number), RingPosition.OfPeer(Peer(number)), [Capabilities.Dht], Agent: null, isSuspected, IsProven: true, incarnation);
}
