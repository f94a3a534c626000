using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>
/// One router's part in the tree by which the leader's last beacon reached everybody. Beacons flood, so that each link that is no branch carries them
/// both ways: both of its ends know that everybody is reached without it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BeaconBranches
{
    // By then the copies have come as well.
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(1);

    private FrameId? _beacon;
    private DateTimeOffset _since;
    private LinkSet _redundant;
    private LinkSet _before;

    /// <summary>A beacon of the leader came for the first time.</summary>
    public void Begin(FrameId beacon, DateTimeOffset now)
    {
        _before = Redundant(now);
        _redundant = default;
        (_beacon, _since) = (beacon, now);
    }

    /// <summary>It came again, by this link.</summary>
    public void CameAgain(FrameId beacon, int slot)
    {
        if (beacon == _beacon)
            _redundant = _redundant.With(slot);
    }

    /// <summary>The links that are no branches.</summary>
    public LinkSet Redundant(DateTimeOffset now) => now - _since < Settled ? _before : _redundant;

    /// <summary>A link is gone; its slot will be another's.</summary>
    public void Forget(int slot)
    {
        _redundant = _redundant.Without(slot);
        _before = _before.Without(slot);
    }
}
