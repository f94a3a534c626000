using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Keeps the members that have a LAN session known to the topology, whatever the hub reports about them.</summary>
internal sealed class LanNeighbours(NetworkName network, NetworkTopology topology, HubSignals signals, Newcomers newcomers, IActorRef lan)
{
    private readonly SortedDictionary<PeerId, Neighbour> _neighbours = [];
    private bool _hasHub = true;
    private bool _isLanOnly;

    public void OnFound(LanProtocol.Found found)
    {
        // Without a hub, an offer that is pending has gone nowhere. The peer's absence makes its introduction replace that offer.
        if (!_hasHub && !_neighbours.ContainsKey(found.Peer))
            topology.Vanished(found.Peer);
        bool isAtHub = _neighbours.GetValueOrDefault(found.Peer)?.IsAtHub ?? (_hasHub && topology.IsKnown(found.Peer));
        _neighbours[found.Peer] = new(found.Capabilities, isAtHub);
        signals.OnLanSession(found.Peer, lan);
        topology.OnLan(found.Peer, isPresent: true);
        signals.Introduce(found.Peer, found.Capabilities);
        newcomers.Add(found.Peer);
    }

    public void OnLost(PeerId peer)
    {
        signals.OnLanSession(peer, lan: null);
        topology.OnLan(peer, isPresent: false);
        newcomers.Remove(peer);
        if (_neighbours.Remove(peer, out Neighbour? lost) && !lost.IsAtHub)
            signals.OnSessionEnded(peer);
    }

    public void OnHub(NetworkProtocol.HubAvailability hub)
    {
        _hasHub = !hub.IsGone;
        _isLanOnly = hub.IsNone;
        foreach (Neighbour neighbour in _neighbours.Values)
            neighbour.IsAtHub &= _hasHub;
        Reintroduce();
    }

    /// <summary>Handles a signal of the regular hub, after the topology has.</summary>
    public void OnHubSignal(SignalMessage message)
    {
        PeerId? subject = message.Kind switch
        {
            SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _) => found.PeerId,
            SignalKind.PeerDisconnected when PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _) => gone.PeerId,
            _ => message.From,
        };
        if (subject is not { } peer || !_neighbours.TryGetValue(peer, out Neighbour? neighbour))
            return;
        neighbour.IsAtHub = message.Kind is not (SignalKind.PeerDisconnected or SignalKind.Goodbye);
        Reintroduce();
    }

    /// <summary>A leaf that has a server refuses links, and forwards no signals to that server either.</summary>
    public void OnHandshakeFailed(RemotePeerProtocol.HandshakeFailed failed)
    {
        if (!_isLanOnly || failed.Reason != LinkReasons.Leaf)
            return;
        bool isIsolated = !topology.Links.Any() && !failed.Try.Any(_neighbours.ContainsKey);
        if (isIsolated)
        {
            lan.Tell(new LanCallbacks.Trouble(
                "this peer has no hub, and the members in its LAN are leaves, which carry nothing for others; give it the hub's URL"));
        }
    }

    /// <summary>A neighbour that is no longer a member may be in another component now, or have lost power.</summary>
    public void OnMembers(MembersProtocol.MembersChanged changed)
    {
        foreach (PeerId peer in changed.Gone.Where(_neighbours.ContainsKey))
        {
            newcomers.Add(peer);
            lan.Tell(new SignalingProtocol.SendSignal(peer, network, SignalKind.Ping, default));
        }
    }

    /// <summary>Introduces the neighbours that the topology has forgotten. Those that it knows keep their backoff.</summary>
    public void Reintroduce()
    {
        foreach ((PeerId peer, Neighbour neighbour) in _neighbours)
        {
            if (topology.State.Known.GetValueOrDefault(peer)?.IsAbsent ?? !topology.HasLinkOrHandshake(peer))
                signals.Discover(peer, neighbour.Capabilities);
        }
    }

    private sealed class Neighbour(ImmutableArray<string> capabilities, bool isAtHub)
    {
        public ImmutableArray<string> Capabilities => capabilities;

        /// <summary>Whether the hub can reach the peer too, as far as this peer knows.</summary>
        public bool IsAtHub { get; set; } = isAtHub;
    }
}
