using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Tracks which of a router's links are outside the spanning tree formed by the leader's last beacon. Beacons are flooded, so such a link carries the
/// beacon in both directions, and both ends learn that all peers are reachable without it.
/// </summary>
internal sealed class BeaconBranches
{
    // The time by which duplicates of a beacon have arrived.
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(1);

    private FrameId? _beacon;
    private MonotonicTime _since;
    private LinkSet _redundant;
    private LinkSet _before;

    /// <summary>Records the first arrival of a leader beacon.</summary>
    public void Begin(FrameId beacon, MonotonicTime now)
    {
        _before = Redundant(now);
        _redundant = default;
        _beacon = beacon;
        _since = now;
    }

    /// <summary>Records a duplicate of the beacon on this link.</summary>
    public void CameAgain(FrameId beacon, int slot)
    {
        if (beacon == _beacon)
            _redundant = _redundant.With(slot);
    }

    /// <summary>The links that are not part of the tree.</summary>
    public LinkSet Redundant(MonotonicTime now) => now - _since < Settled ? _before : _redundant;

    /// <summary>Clears a closed link's slot so that it can be reused.</summary>
    public void Forget(int slot)
    {
        _redundant = _redundant.Without(slot);
        _before = _before.Without(slot);
    }
}
