using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>An office and enough shops that most of them are not its neighbours.</summary>
public abstract class FleetSpec : MessagingSpec
{
    protected FleetSpec(int shops = 9, string settings = "", ulong seed = 52) : base(settings, seed)
    {
        Office = Add("office");
        Shops = [.. Enumerable.Range(1, shops).Select(number => Add($"shop-{number}"))];
        Pass(30);
    }

    protected TestPeer Office { get; }

    protected TestPeer[] Shops { get; }

    protected TestPeer[] DistantShops => [.. Shops.Where(shop => Office.Mesh.GetPeers().All(link => link.PeerId != shop.Id))];

    protected long Retransmissions => Total(counters => counters.Messaging[MessagingEvent.Retransmitted]);

    /// <summary>The hops of all routed frames.</summary>
    protected long Forwarded =>
        new[] { RoutingEvent.NeighbourUsed, RoutingEvent.VerifiedUsed, RoutingEvent.HintUsed, RoutingEvent.RouteMissed }.Sum(Total);

    private protected long Total(RoutingEvent what) => Total(counters => counters.Routing.Of(what));

    protected static int LinksOf(TestPeer peer) => peer.Mesh.GetOnDemandLinks().Count;

    private protected static MeshCounters CountersOf(TestPeer peer) => ((PeerPigeonMesh)peer.Mesh).View.Runtime.Counters!;

    private long Total(Func<MeshCounters, long> count) => World.Peers.Sum(peer => count(CountersOf(peer)));
}
