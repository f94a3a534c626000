using PeerPigeon.Actors.Compatibility.Api;
using PeerPigeon.Actors.Internal.Features.Dht;
using PeerPigeon.Actors.Internal.Overlay.Networks;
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
        _members.MemberStarted += _begun.Add;
    }

    [Fact]
    public void Linked_member_owns_records_even_while_suspected()
    {
        _members.OnMembers([Member(1, isSuspected: true), Member(2, isSuspected: true), Member(3)]);
        Apply(new DhtProtocol.NeighbourLinked(Peer(1), [Capabilities.Dht]));

        Assert.Equal([Peer(1), Peer(3)], _members.Holders.Others);

        Apply(new DhtProtocol.NeighbourGone(Peer(1)));

        Assert.Equal([Peer(3)], _members.Holders.Others);
    }

    [Fact]
    public void Member_start_is_reported_on_join_and_on_each_new_incarnation()
    {
        _members.OnMembers([Member(1), Member(2)]);
        _members.OnMembers([Member(1), Member(2, incarnation: 2)]);

        Assert.Equal([Peer(1), Peer(2), Peer(2)], _begun);
    }

    [Fact]
    public void Neighbour_leaves_the_legacy_list_when_it_identifies_as_native()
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
        _members.RecomputeHolders();
    }

    private static MemberFact Member(int number, bool isSuspected = false, long incarnation = 1) => new(
        Peer(number), RingPosition.OfPeer(Peer(number)), [Capabilities.Dht], Agent: null, isSuspected, IsProven: true, incarnation);
}
