using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class DhtMembersTests
{
    private readonly DhtMembers _members;
    private readonly List<PeerId> _begun = [];
    private LinkTable _links = LinkTable.Empty;

    public DhtMembersTests()
    {
        _members = new(Peer(0xff), () => _links);
        _members.Begun += _begun.Add;
    }

    [Fact]
    public void Who_is_linked_holds_records_even_if_the_membership_suspects_it()
    {
        _members.OnMembers([Member(1, isSuspected: true), Member(2, isSuspected: true), Member(3)]);
        Apply(new DhtProtocol.NeighbourLinked(Peer(1), [Capabilities.Dht]));

        Assert.Equal([Peer(1), Peer(3)], _members.Holders.Others);

        Apply(new DhtProtocol.NeighbourGone(Peer(1)));

        Assert.Equal([Peer(3)], _members.Holders.Others);
    }

    [Fact]
    public void A_member_begins_when_it_comes_and_with_each_incarnation()
    {
        _members.OnMembers([Member(1), Member(2)]);
        _members.OnMembers([Member(1), Member(2, incarnation: 2)]);

        Assert.Equal([Peer(1), Peer(2), Peer(2)], _begun);
    }

    [Fact]
    public void A_legacy_neighbour_that_turns_out_to_be_native_is_gone_as_such()
    {
        Apply(new DhtProtocol.TabLinked(Peer(1), new Listener()));
        Assert.Equal(Peer(1), Assert.Single(_links.Legacy).Peer);

        Apply(new DhtProtocol.NeighbourLinked(Peer(1), [Capabilities.Dht]));
        Apply(new DhtProtocol.TabLinked(Peer(1), new Listener()));

        Assert.Empty(_links.Legacy);
    }

    private void Apply(object message)
    {
        _links = _links.Apply(message);
        _members.Reckon();
    }

    private static MemberFact Member(int number, bool isSuspected = false, long incarnation = 1) => new(
        Peer(number), RingPosition.OfPeer(Peer(number)), [Capabilities.Dht], Agent: null, isSuspected, IsProven: true, incarnation);
}
