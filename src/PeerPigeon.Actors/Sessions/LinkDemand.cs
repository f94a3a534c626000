using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Decides when a routed session is busy enough for a link of its own.</summary>
/// <remarks>That is when routing it has cost about as much as a handshake, within the time for which an idle link is kept.</remarks>
internal sealed class LinkDemand(TimeSpan period)
{
    // A routed segment also costs a signed frame and an acknowledgement on every hop.
    private const int SegmentCost = 2 * 1024, LinkCost = 16 * 1024;
    private static readonly TimeSpan RequestInterval = TimeSpan.FromSeconds(1);

    private MonotonicTime _periodEnd, _nextRequestAt;
    private long _cost;

    /// <summary>Counts a data segment in either direction.</summary>
    /// <param name="isUrgent">Whether the session needs a link whatever its volume.</param>
    /// <returns>Whether to request a link now.</returns>
    public bool Add(int bytes, bool isUrgent, MonotonicTime now)
    {
        if (now >= _periodEnd)
        {
            _periodEnd = now + period;
            _cost = 0;
        }

        _cost += bytes + SegmentCost;
        bool isWorthALink = isUrgent || _cost >= LinkCost;
        if (!isWorthALink || now < _nextRequestAt)
            return false;
        _nextRequestAt = now + RequestInterval;
        return true;
    }
}
