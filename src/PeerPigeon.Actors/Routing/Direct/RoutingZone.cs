using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using Zone = PeerPigeon.Protocol.LinkControl.Zone;

namespace PeerPigeon.Actors.Routing;

/// <summary>Shortest paths to nearby peers: a distance vector with split horizon and a bounded radius, as in the Zone Routing Protocol.</summary>
/// <remarks>
/// A reverse-path route breaks when a link on it closes, and an idle member sends nothing that would repair it. Zones follow every change of links.
/// Their bounds keep the cost independent of the network's size, and end the count to infinity after a peer has left.
/// </remarks>
internal sealed class RoutingZone(PeerId self, LinkQueues queues, IActorClock clock)
{
    private const string Timer = "zone";
    private const int MaxNextHops = 2;

    // Links change in bursts, which then share one update.
    private static readonly TimeSpan UpdateDelay = TimeSpan.FromSeconds(2);

    private readonly List<Link> _links = [];

    /// <summary>The neighbours whose zones contain the peer, nearest first.</summary>
    public IEnumerable<PeerId> NextHopsTo(PeerId peer) => _links
        .Select(link => (link.Neighbour, Distance: link.Received.DistanceTo(peer)))
        .Where(hop => hop is { Distance: not null, Neighbour.IsGraylisted: false })
        .OrderBy(hop => hop.Distance)
        .Take(MaxNextHops)
        .Select(hop => hop.Neighbour.Peer);

    /// <summary>A neighbour has declared its capabilities.</summary>
    public void Add(Neighbour neighbour)
    {
        if (neighbour is not { Role: LinkRole.Peer, AcksHops: true } || _links.Exists(link => link.Neighbour == neighbour))
            return;
        _links.Add(new Link(neighbour));
        ScheduleUpdate();
    }

    public void Remove(Neighbour neighbour)
    {
        if (_links.RemoveAll(link => link.Neighbour == neighbour) > 0)
            ScheduleUpdate();
    }

    public void Receive(PeerId from, Zone zone)
    {
        if (_links.Find(link => link.Neighbour.Peer == from) is not { } sender)
            return;
        sender.Received = zone;
        ScheduleUpdate();
    }

    private void ScheduleUpdate()
    {
        if (!clock.IsRunning(Timer))
            clock.Once(Timer, UpdateDelay, Update);
    }

    private void Update()
    {
        if (queues.IsLineQueued)
        {
            clock.Once(Timer, UpdateDelay, Update);
            return;
        }

        foreach (Link link in _links.Where(link => link.Neighbour.Features.IsNative))
        {
            Zone zone = ZoneFor(link);
            if (!zone.HasSameRings(link.Sent))
            {
                link.Sent = zone;
                link.Neighbour.SendControl(zone);
            }
        }
    }

    private Zone ZoneFor(Link receiver)
    {
        List<Link> others = _links.FindAll(link => link != receiver);
        HashSet<uint> listed = [self.Prefix, receiver.Neighbour.Peer.Prefix];
        var rings = ImmutableArray.CreateBuilder<ImmutableArray<uint>>();
        for (int room = Zone.MaxPeers; room > 0 && rings.Count < Zone.MaxRings; room -= rings[^1].Length)
        {
            ImmutableArray<uint> ring = [.. others.SelectMany(link => link.PeersAt(rings.Count + 1)).Where(listed.Add).Order().Take(room)];
            if (ring.IsEmpty)
                break;
            rings.Add(ring);
        }

        return new(rings.DrainToImmutable());
    }

    private sealed class Link(Neighbour neighbour)
    {
        public Neighbour Neighbour => neighbour;

        public Zone Received { get; set; } = Zone.Empty;

        public Zone Sent { get; set; } = Zone.Empty;

        /// <summary>The peers that are this many links away through the neighbour.</summary>
        public ImmutableArray<uint> PeersAt(int distance) =>
            distance == 1 ? [neighbour.Peer.Prefix] : distance - 2 < Received.Rings.Length ? Received.Rings[distance - 2] : [];
    }
}
