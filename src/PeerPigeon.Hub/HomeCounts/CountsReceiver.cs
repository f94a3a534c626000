using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A session that gets the counts of its home network.</summary>
/// <param name="isCoarse">Whether it declared <see cref="Capabilities.CoarseCounts"/>.</param>
internal sealed class CountsReceiver(HubSession session, bool isCoarse)
{
    // Well above the fallback thresholds of such a peer plus the members that it knows by id and may find unreachable.
    private const int ExactUpTo = 48;

    // Beyond that, it is notified when a count has changed by this fraction of the total.
    private const int DriftDivisor = 8;

    public HubSession Session => session;

    /// <summary>The counts that it was sent last; null before the first.</summary>
    public NetworkCountsData? Sent { get; set; }

    public bool Needs(NetworkCountsData counts) =>
        !isCoarse || Sent is null || Math.Min(Sent.Active, counts.Active) <= ExactUpTo
        || Math.Max(Math.Abs(counts.Active - Sent.Active), Math.Abs(counts.Away - Sent.Away)) * DriftDivisor >= Sent.Active + Sent.Away;
}
