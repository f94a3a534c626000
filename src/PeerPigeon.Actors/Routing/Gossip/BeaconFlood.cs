using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// Sends and forwards the leader's beacons. Beacons are flooded, because their duplicates reveal which links are redundant (decision 4).
/// They run only for a few seconds after a wake notice, which a peer floods when one of its links has opened or closed.
/// </summary>
internal sealed class BeaconFlood(MeshContext mesh, Neighbours neighbours, OwnFrames frames, IMeshClock clock, IActorRef network)
{
    private const int RememberedWakes = 64;

    private readonly LeaderWatch _leaders = new(mesh.Settings.Topology.BeaconExpiry);
    private readonly BeaconBranches _branches = new();
    private readonly Queue<FrameId> _wakes = [];
    private MonotonicTime _wokeAt = MonotonicTime.MinValue;

    /// <summary>Floods a wake notice.</summary>
    public void Wake() => Forward(new LinkControl.Wake(frames.NewId()), via: null);

    /// <summary>
    /// Handles a wake notice. One that closely follows another is ignored, which also bounds the traffic that a hostile member can cause.
    /// </summary>
    public void OnWake(LinkControl.Wake wake, Neighbour via)
    {
        if (via.Role != LinkRole.Peer || _wakes.Contains(wake.Id) || clock.Now - _wokeAt < mesh.Settings.Topology.BeaconInterval / 4)
            return;
        network.Tell(new WakeReceived());
        Forward(wake, via);
    }

    /// <summary>Floods a beacon that names this peer as the leader.</summary>
    public FrameId Send(MonotonicTime now)
    {
        _leaders.Heard(mesh.Self, now);
        GossipFrame frame = frames.Make(Subtypes.Beacon, RawJson.From(new JObject()));
        _branches.Begin(frame.Id, now);
        Flood(frame, frame.Utf8, via: null);
        return frame.Id;
    }

    /// <summary>Handles the first copy of a beacon.</summary>
    /// <returns>False if a better leader is known; the beacon must then not be forwarded.</returns>
    public bool TryAccept(GossipFrame frame, PeerId via, MonotonicTime now)
    {
        if (neighbours.Find(via) is { Role: not LinkRole.Peer } || !_leaders.Heard(frame.From, now))
            return false;
        _branches.Begin(frame.Id, now);
        network.Tell(new BeaconHeard(frame.From, frame.Id, via));
        return true;
    }

    /// <summary>Handles a duplicate beacon from another link.</summary>
    public void OnDuplicate(GossipFrame frame, PeerId via)
    {
        if (!_leaders.IsLeader(frame.From))
            return;
        _branches.CameAgain(frame.Id, neighbours.Find(via)?.Slot ?? LinkSet.None);
        network.Tell(new BeaconRepeated(frame.Id, via));
    }

    /// <summary>Forwards a beacon, or a frame of a routed subtype that has no recipient.</summary>
    public void Forward(GossipFrame frame, PeerId via)
    {
        if (frame.Ttl > 1 && neighbours.Count > (neighbours.Contains(via) ? 1 : 0))
            mesh.Counters.CountForwarded(Flood(frame, frame.EncodeForward(mesh.Self), via));
    }

    /// <summary>The links that are not needed to reach every member.</summary>
    public LinkSet Redundant(MonotonicTime now) => _branches.Redundant(now);

    /// <summary>Clears the state of a closed link's slot.</summary>
    public void Forget(int slot) => _branches.Forget(slot);

    private void Forward(LinkControl.Wake wake, Neighbour? via)
    {
        _wokeAt = clock.Now;
        _wakes.Enqueue(wake.Id);
        if (_wakes.Count > RememberedWakes)
            _wakes.Dequeue();
        foreach (Neighbour link in neighbours.All)
        {
            if (link != via && link.Role == LinkRole.Peer && link.Features.IsNative)
                link.SendControl(wake);
        }
    }

    private int Flood(GossipFrame frame, ReadOnlyMemory<byte> utf8, PeerId? via)
    {
        var send = new RemotePeerProtocol.SendFrame(utf8);
        var count = 0;
        string? capability = Subtypes.CapabilityFor(frame.Subtype);
        foreach (Neighbour link in neighbours.All)
        {
            bool hasFrame = link.Peer == via || link.Peer == frame.From;
            if (hasFrame || link.Role != LinkRole.Peer || !link.Supports(capability))
                continue;
            link.Send(send);
            count++;
        }

        return count;
    }
}
