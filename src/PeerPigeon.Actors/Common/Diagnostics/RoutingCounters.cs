using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>The events that routers count for direct messages and routed frames.</summary>
internal enum RoutingEvent
{
    /// <summary>A direct message was accepted and sent.</summary>
    DirectSent,

    /// <summary>A direct message was acknowledged.</summary>
    DirectAcknowledged,

    /// <summary>A direct message was delivered to a legacy peer, which cannot acknowledge it.</summary>
    DirectHanded,

    /// <summary>A direct message was resent over another link.</summary>
    DirectRetried,

    /// <summary>A direct message was not acknowledged in time.</summary>
    DirectNotAcknowledged,

    /// <summary>No peer with that id was found.</summary>
    DirectUnknownPeer,

    /// <summary>A direct message arrived for this peer, including duplicates.</summary>
    DirectArrived,

    /// <summary>A route hint was learned from a frame.</summary>
    HintLearned,

    /// <summary>A route was learned from a signed announcement.</summary>
    RouteVerified,

    /// <summary>A routed frame took a verified route.</summary>
    VerifiedUsed,

    /// <summary>A routed frame was sent along an unverified route (a hint).</summary>
    HintUsed,

    /// <summary>A routed frame went to its addressee, a neighbour.</summary>
    NeighbourUsed,

    /// <summary>No route was known to the addressee of a routed frame.</summary>
    RouteMissed,

    /// <summary>A routed frame was sent to another neighbour, because the previous one had no route or did not respond.</summary>
    WayChanged,

    /// <summary>A routed frame was resent to the same neighbour, which had not acknowledged it.</summary>
    HopRepeated,

    /// <summary>A routed frame was sent without being kept for retransmission, because <c>router.in-transit</c> was reached.</summary>
    TransitFull,

    /// <summary>A route search for a peer was sent.</summary>
    SearchSent,

    /// <summary>A route search was answered, because its target is this peer or a neighbour.</summary>
    SearchAnswered,

    /// <summary>A direct message was delivered to a legacy neighbour, its addressee.</summary>
    HandedToForeign,
}

/// <summary>Counts of <see cref="RoutingEvent"/>. Written by routers, read from any thread.</summary>
internal sealed class RoutingCounters
{
    private readonly long[] _counts = new long[Enum.GetValues<RoutingEvent>().Length];

    /// <summary>How often it happened.</summary>
    public long Of(RoutingEvent what) => Interlocked.Read(ref _counts[(int)what]);

    internal void Count(RoutingEvent what)
    {
        Interlocked.Increment(ref _counts[(int)what]);
    }

    internal void Arrived(int hops)
    {
        Count(RoutingEvent.DirectArrived);
        MeshHistograms.DirectHops.Record(hops);
    }
}
