using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Chooses the next hops of every routed frame, in the order in which to try them.</summary>
internal sealed class NextHops(Neighbours neighbours, KnownRoutes routes)
{
    public ImmutableDictionary<PeerIdentity, LinkEntry> OnDemandLinks { get; set; } = [];

    /// <summary>An on-demand link to a member that is not a neighbour. A member in fallback accepts only streams and sessions on one.</summary>
    public LinkEntry? OnDemandLinkTo(PeerId member) =>
        OnDemandLinks.GetValueOrDefault(member) is { Capabilities: { } capabilities } link
        && capabilities.Contains(Capabilities.SessionLinks) && !neighbours.Contains(member)
            ? link
            : null;

    /// <summary>The first hops of one of this peer's frames. A higher index starts with another one.</summary>
    public ImmutableArray<PeerId> ForOwn(GossipFrame frame, int index)
    {
        PeerId to = frame.To!.Value;
        return Ways.Out(to, routes.NextHopsTo(to), routes.IsKeyed(to), Candidates(frame), index);
    }

    /// <summary>The next hops of another member's frame. A leaf has none.</summary>
    public ImmutableArray<PeerId> ForForwarded(GossipFrame frame, PeerId via)
    {
        PeerId to = frame.To!.Value;
        return frame.CanForward && neighbours.Find(via)?.Role != LinkRole.Uplink
            ? Ways.On(to, routes.NextHopsTo(to), routes.IsKeyed(to), Candidates(frame), frame.Path, via)
            : [];
    }

    // The addressee is a candidate even if it forwards nothing for others.
    private WayNeighbour[] Candidates(GossipFrame frame)
    {
        WayNeighbour[] forwarders = neighbours.NextHopCandidates(frame.Subtype);
        return neighbours.Find(frame.To!.Value) is { } addressee && addressee.Supports(Subtypes.CapabilityFor(frame.Subtype))
            && !Array.Exists(forwarders, hop => hop.Peer == addressee.Peer)
            ? [new(addressee.Peer, addressee.AcksHops), .. forwarders]
            : forwarders;
    }
}
