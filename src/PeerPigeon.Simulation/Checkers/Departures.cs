using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>When somebody last fell back or went home. It takes its links along, and they may have been all that joined two parts.</summary>
internal sealed class Departures(SimulatedWorld world) : WorldObserver
{
    private readonly Dictionary<PeerId, NetworkName> _active = [];
    private readonly Dictionary<(SimulatedHub Hub, NetworkName Network), DateTimeOffset> _last = [];

    public override void StatusChanged(SimulatedPeer peer, MeshStatusChanged change)
    {
        NetworkName before = _active.GetValueOrDefault(peer.Id, peer.Home);
        if (before == change.Status.NetworkName)
            return;
        _active[peer.Id] = change.Status.NetworkName;
        _last[(peer.Hub, before)] = world.Now;
    }

    /// <summary>Whether somebody left the network of this peer, at its hub, less than so long ago.</summary>
    public bool IsRecent(Participant peer, TimeSpan within) =>
        _last.TryGetValue((peer.Hub, peer.Active), out DateTimeOffset last) && world.Now - last < within;
}
