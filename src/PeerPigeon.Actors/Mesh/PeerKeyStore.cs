using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>At least the last 16,384 peers that proved their id. Thread-safe.</summary>
internal sealed class ProvenPeers
{
    // A proof never expires, so the time stands still.
    private readonly RecentPeers _peers = new(16_384, TimeSpan.MaxValue, now: default);
    private readonly Lock _gate = new();

    public void Add(PeerIdentity peer)
    {
        lock (_gate)
            _peers.Add(peer.Id, now: default);
    }

    public bool Contains(PeerIdentity peer)
    {
        lock (_gate)
            return _peers.Contains(peer.Id, now: default);
    }
}
