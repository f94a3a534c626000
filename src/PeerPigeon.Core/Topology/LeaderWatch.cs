using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// Filters the beacons to forward: only those of the smallest id received recently, since it is the leader of all peers it reaches.
/// </summary>
/// <remarks>Without this, every peer's first beacon would flood the whole network while it forms, and again after the leader has left.</remarks>
/// <param name="expiry">The time without a beacon after which a leader is considered lost (<see cref="TopologyRules.BeaconExpiry"/>).</param>
internal sealed class LeaderWatch(TimeSpan expiry)
{
    private PeerId? _leader;
    private MonotonicTime _receivedAt;

    /// <summary>Records a received or sent beacon. Returns true if it is the leader's.</summary>
    public bool Heard(PeerId sender, MonotonicTime now)
    {
        if (_leader is { } leader && sender > leader && now - _receivedAt < expiry)
            return false;
        _leader = sender;
        _receivedAt = now;
        return true;
    }

    /// <summary>Whether the last beacon that counted came from this peer.</summary>
    public bool IsLeader(PeerId sender) => _leader == sender;
}
