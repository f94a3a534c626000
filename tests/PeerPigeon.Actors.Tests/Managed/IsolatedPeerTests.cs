using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a peer costs while it cannot have links.</summary>
public sealed class IsolatedPeerTests : ManagedSpec
{
    [Theory, InlineData(NodeType.Leaf), InlineData(NodeType.Member)]
    public void Removed_peer_backs_off_to_one_offer_an_hour(NodeType type)
    {
        TestPeer shop = Admit("shop", configure: mesh => mesh.NodeType = type);
        Remove(shop);
        Pass(3 * 3600);
        long before = World.Hub.Connections.Counters.MessagesToHubs;

        Pass(10 * 3600);

        // An offer and its two answers. A leaf that nobody serves offers both kinds of link, and its pauses are 30 to 60 minutes.
        Assert.InRange(World.Hub.Connections.Counters.MessagesToHubs - before, 1, 10 * 3 * 3);
    }

    [Theory, InlineData(NodeType.Leaf), InlineData(NodeType.Member)]
    public void Peer_without_a_line_makes_no_offers_and_links_as_soon_as_it_has_its_hub_again(NodeType type)
    {
        TestPeer shop = Admit("shop", configure: mesh => mesh.NodeType = type);
        using (World.Disconnect(shop))
        {
            Pass(120);
            long blocked = World.Links.Counters.HandshakesBlocked;
            Assert.False(World.Runtime.RunUntil(() => World.Links.Counters.HandshakesBlocked > blocked, TimeSpan.FromHours(1)));
        }

        World.WaitUntil(() => shop.Mesh.GetStatus().Connected);
        World.WaitUntil(() => shop.Mesh.GetPeers().Count == 1, TimeSpan.FromSeconds(5));
    }
}
