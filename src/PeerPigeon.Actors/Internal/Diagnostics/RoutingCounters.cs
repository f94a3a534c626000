namespace PeerPigeon.Actors;

/// <summary>The events that routers count for direct messages and routed frames.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RoutingEvent
{
    /// <summary>A direct message was accepted and went out.</summary>
    DirectSent,

    /// <summary>Its addressee confirmed it.</summary>
    DirectAcknowledged,

    /// <summary>It was handed to a peer that acknowledges nothing.</summary>
    DirectHanded,

    /// <summary>It went out again, over another link.</summary>
    DirectRetried,

    /// <summary>It was not acknowledged in time.</summary>
    DirectNotAcknowledged,

    /// <summary>No peer with that id was found.</summary>
    DirectUnknownPeer,

    /// <summary>A direct message came for this peer, copies included.</summary>
    DirectArrived,

    /// <summary>A route hint was learned from a frame.</summary>
    HintLearned,

    /// <summary>A route was learned from a signed announcement.</summary>
    RouteVerified,

    /// <summary>A routed frame took a verified route.</summary>
    VerifiedUsed,

    /// <summary>A routed frame took a hint.</summary>
    HintUsed,

    /// <summary>A routed frame went to its addressee, a neighbour.</summary>
    NeighbourUsed,

    /// <summary>Nothing was known of the addressee of a routed frame.</summary>
    RouteMissed,

    /// <summary>A routed frame was sent to another neighbour, because the previous one had no route or did not respond.</summary>
    WayChanged,

    /// <summary>A routed frame was resent to the same neighbour, which had not acknowledged it.</summary>
    HopRepeated,

    /// <summary>A routed frame went out without being kept until the neighbour took it: <c>router.in-transit</c> was reached.</summary>
    TransitFull,

    /// <summary>A route search for a peer was sent.</summary>
    SearchSent,

    /// <summary>A route search was answered, because its target is this peer or a neighbour.</summary>
    SearchAnswered,

    /// <summary>A message of another was handed to a legacy neighbour, its addressee.</summary>
    HandedToForeign,
}

/// <summary>Counts of <see cref="RoutingEvent"/>. Written by routers, read from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RoutingCounters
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
