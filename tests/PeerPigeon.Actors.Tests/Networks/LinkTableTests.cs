using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class LinkTableTests
{
    private static readonly LinkTable One = LinkTable.Empty.Set(Link(1));

    [Fact]
    public void Unchanged_links_yield_no_change()
    {
        LinkTable identified = One.Identify(Peer(1), [Capabilities.Dht]);

        Assert.Empty(identified.ChangesSince(identified));
        Assert.Equal([("Opened", Peer(2))], Changes(identified.Set(Link(2)), identified));
    }

    [Fact]
    public void Restarted_consumer_sees_every_link_open_and_known_peers_identified()
    {
        LinkTable links = One.Set(Link(2)).Identify(Peer(1), [Capabilities.Dht]);

        Assert.Equal([("Opened", Peer(1)), ("Identified", Peer(1)), ("Opened", Peer(2))], Changes(links, LinkTable.Empty));
    }

    [Fact]
    public void Repeated_hello_identifies_the_peer_again_without_opening_the_link()
    {
        LinkTable first = One.Identify(Peer(1), [Capabilities.Dht]);

        Assert.Equal([("Identified", Peer(1))], Changes(first.Identify(Peer(1), [Capabilities.Dht]), first));
    }

    [Fact]
    public void New_link_to_the_same_peer_is_opened_when_the_close_was_missed() =>
        Assert.Equal([("Opened", Peer(1))], Changes(One.Close(new(Peer(1), LinkReasons.Replaced)).Set(Link(1)), One));

    [Fact]
    public void Only_the_last_closed_link_has_its_reason()
    {
        LinkTable both = One.Set(Link(2));
        LinkTable none = both.Close(new(Peer(1), "evicted")).Close(new(Peer(2), LinkReasons.LeftNetwork));

        Assert.Equal(
            [LinkReasons.InternalFault, LinkReasons.LeftNetwork],
            none.ChangesSince(both).Cast<LinkChange.Closed>().Select(closed => closed.Closure.Reason));
    }

    private static LinkEntry Link(int number) => new(Peer(number), ActorRefs.Nobody);

    private static IEnumerable<(string, PeerId)> Changes(LinkTable links, LinkTable earlier) =>
        links.ChangesSince(earlier).Select(change => (change.GetType().Name, change.Entry.Peer));
}
