using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The routing table: the next hops to other members, and which members have a key. Both are learned from incoming frames.</summary>
internal sealed class KnownRoutes(MeshContext mesh, Neighbours neighbours, RoutingZone zone, IActorClock clock)
{
    private readonly LearnedRoutes _routes = new(mesh.Settings.Router.Routes, mesh.Settings.Router.RouteAge, mesh.Settings.Router.VerifiedRouteAge);
    private readonly RateLimit _verifications = new(mesh.Settings.Router.VerificationsPerSecond, mesh.Settings.Router.VerificationsPerSecond);

    /// <summary>The next hops to the peer, best first.</summary>
    /// <remarks>An idle member sends nothing that would refresh its route, so an expired one remains the best guess until its links close.</remarks>
    public ImmutableArray<PeerId> NextHopsTo(PeerId peer)
    {
        ImmutableArray<PeerId> valid = _routes.WaysTo(peer, clock.Now, out int verified);
        IEnumerable<PeerId> learned = verified > 0 ? valid : valid.Concat(_routes.LastVerifiedHops(peer));

        // A zone is only a neighbour's claim, so a route that has just worked goes first. A search thereby leads around a neighbour that lies.
        return [.. valid.Take(_routes.IsFresh(peer, clock.Now) ? 1 : 0).Union(zone.NextHopsTo(peer)).Union(learned)];
    }

    /// <summary>Classifies the route through this hop for the routing counters.</summary>
    public RoutingEvent KindOf(PeerId peer, PeerId hop)
    {
        int index = _routes.WaysTo(peer, clock.Now, out int verified).IndexOf(hop);
        return hop.SameBytes(peer) ? RoutingEvent.NeighbourUsed
            : index >= 0 && index < verified ? RoutingEvent.VerifiedUsed
            : index >= 0 || zone.NextHopsTo(peer).Contains(hop) ? RoutingEvent.HintUsed
            : RoutingEvent.RouteMissed;
    }

    /// <summary>Whether the table has an entry for the peer.</summary>
    public bool Knows(PeerId peer) => _routes.Knows(peer);

    /// <summary>Whether the peer has proved or claims to have a key.</summary>
    public bool IsKeyed(PeerId peer) => _routes.IsProven(peer) || _routes.ClaimsKey(peer);

    /// <summary>Whether the peer is known to sign all its frames, so that an unsigned frame in its name is forged.</summary>
    public bool MustSign(PeerId peer) =>
        _routes.IsProven(peer) || mesh.Ports.PeerKeys.IsProven(peer) || neighbours.Find(peer.ToLowerCase()) is { Signs: true };

    /// <summary>Learns routes from a new frame.</summary>
    public void Learn(GossipFrame frame, SignatureCheck signature, PeerId via, MonotonicTime now)
    {
        // A search response returns on the path that the search just found, so its route is fresh. A peer may also respond for its neighbour.
        var found = frame.Subtype == Subtypes.Ack && RouteNotice.TryRead(frame.Content, out RouteNotice? notice) ? notice as RouteNotice.Found : null;
        // A peer with a key signs its frames, so an unsigned one is spoofed.
        bool isSpoofed = signature.Status == FrameStanding.NotSigned && IsKeyed(frame.From);
        if (signature.Status == FrameStanding.Verified && _routes.IsProven(frame.From) && neighbours.AcksHops(via))
            LearnFromSigned(frame, via, now);
        else if (!isSpoofed && _routes.Learn(frame.From, frame.Id, via, now, frame.IsSigned,
            mayDetour: found is null && Subtypes.IsRouted(frame.Subtype), LinksTo(frame)))
            Count(RoutingEvent.HintLearned);
        if (found is null)
            return;
        if (!found.Peer.SameBytes(frame.From))
            _routes.Learn(found.Peer, frame.Id, via, now, claimsKey: found.HasKey, links: LinksTo(frame) + 1);
        else if (frame.IsSigned && _verifications.TryTake(now) && signature.IsVerified)
            Confirm(frame, via, now);
    }

    /// <summary>Learns an alternative route from a duplicate broadcast.</summary>
    public void LearnAlternative(GossipFrame frame, PeerId via) => LearnAlternative(frame.From, frame.Id, via, LinksTo(frame));

    /// <summary>Learns an alternative route from another neighbour that has the broadcast.</summary>
    public void LearnAlternative(PeerId origin, FrameId frame, PeerId neighbour, int links) => _routes.LearnAgain(origin, frame, neighbour, links);

    /// <summary>Learns a route from a verified announcement.</summary>
    public void Learn(NetworkRouterProtocol.LearnRoute route)
    {
        if (_routes.Verify(route.Origin, route.Via, route.Incarnation, route.Sequence, route.Frame, clock.Now))
            Count(RoutingEvent.RouteVerified);
    }

    /// <summary>Learns a route from a frame whose signature was verified outside the router.</summary>
    public void Learn(NetworkRouterProtocol.ConfirmRoute route)
    {
        // Anyone can generate a key and send a frame, so that is not enough to enter the table.
        if (_routes.IsProven(route.Frame.From) && neighbours.AcksHops(route.Via))
            LearnFromSigned(route.Frame, route.Via, clock.Now);
    }

    /// <summary>Confirms the route of a signed frame that was addressed to this peer.</summary>
    public void Confirm(GossipFrame frame, PeerId via, MonotonicTime now, bool mayDetour = false)
    {
        // A neighbour without hop acknowledgements may silently drop routed frames, even if it forwards broadcasts correctly.
        if (neighbours.AcksHops(via) && _routes.Confirm(frame.From, via, frame.Id, SignedAt(frame), now, LinksTo(frame), mayDetour))
            Count(RoutingEvent.RouteVerified);
    }

    /// <summary>Records that this neighbour has no route to the peer.</summary>
    public void Fail(PeerId peer, PeerId neighbour) => _routes.Fail(peer, neighbour);

    public void ForgetNeighbour(PeerId neighbour) => _routes.ForgetNeighbour(neighbour);

    private void LearnFromSigned(GossipFrame frame, PeerId via, MonotonicTime now)
    {
        if (Subtypes.IsRouted(frame.Subtype))
            Confirm(frame, via, now, mayDetour: true);
        else if (_routes.Renew(frame.From, via, frame.Id, SignedAt(frame), now, LinksTo(frame)))
            Count(RoutingEvent.RouteVerified);
    }

    // Capped at the local time, so that routes still update after an origin's fast clock is set back.
    private long SignedAt(GossipFrame frame) => Math.Min(frame.Timestamp, clock.UnixTime);

    private static int LinksTo(GossipFrame frame) => frame.Hops + 1;

    private void Count(RoutingEvent what) => mesh.Counters.Routing.Count(what);
}
