using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Records when a peer last left each network by falling back or returning. Its links may have been the only path between two parts.
/// </summary>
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

    /// <summary>Whether any peer has left this peer's active network, at the same hub, within the given time.</summary>
    public bool IsRecent(Participant peer, TimeSpan within) =>
        _last.TryGetValue((peer.Hub, peer.Active), out DateTimeOffset last) && world.Now - last < within;
}
