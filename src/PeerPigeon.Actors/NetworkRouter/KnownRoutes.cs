using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The ways to other members, and who has a key: both are learnt from what they say.</summary>
internal sealed class KnownRoutes(MeshContext mesh, Neighbours neighbours, IActorClock clock)
{
    private readonly LearnedRoutes _routes = new(mesh.Settings.Router.Routes, mesh.Settings.Router.RouteAge, mesh.Settings.Router.VerifiedRouteAge);
    private readonly RateLimit _verifications = new(mesh.Settings.Router.VerificationsPerSecond, mesh.Settings.Router.VerificationsPerSecond);

    /// <summary>Neighbours by which the peer is reached, the best first.</summary>
    public ImmutableArray<PeerId> WaysTo(PeerId peer) => _routes.WaysTo(peer, clock.Now, out _);

    /// <summary>What is known of this way to the peer.</summary>
    public RoutingEvent KindOf(PeerId peer, PeerId hop)
    {
        int index = _routes.WaysTo(peer, clock.Now, out int verified).IndexOf(hop);
        return hop.SameBytes(peer) ? RoutingEvent.NeighbourUsed
            : index < 0 ? RoutingEvent.RouteMissed
            : index < verified ? RoutingEvent.VerifiedUsed : RoutingEvent.HintUsed;
    }

    /// <summary>Whether anything was ever heard of the peer.</summary>
    public bool Knows(PeerId peer) => _routes.Knows(peer);

    /// <summary>Whether the peer has a key, or says so.</summary>
    public bool IsKeyed(PeerId peer) => _routes.IsProven(peer) || _routes.ClaimsKey(peer);

    /// <summary>Whether the peer signs whatever it says: without a signature it was said by somebody else.</summary>
    public bool MustSign(PeerId peer) => _routes.IsProven(peer) || mesh.Ports.PeerKeys.IsProven(peer) || neighbours.Find(peer.ToLowerCase()) is { Signs: true };

    /// <summary>A new frame came.</summary>
    public void Learn(GossipFrame frame, SignatureCheck signature, PeerId via, DateTimeOffset now)
    {
        // What answers a search comes back on the way that its flood found, so it is news; and somebody may answer for a neighbour.
        var found = frame.Subtype == Subtypes.Ack && RouteNotice.TryRead(frame.Content, out RouteNotice? notice) ? notice as RouteNotice.Found : null;
        // Whoever has a key signs what it says: this was said by somebody else.
        bool isPretended = signature.Known == FrameStanding.NotSigned && IsKeyed(frame.From);
        if (signature.Known == FrameStanding.Verified && _routes.IsProven(frame.From) && neighbours.Tells(via))
            LearnFromSigned(frame, via, now);
        else if (!isPretended && _routes.Learn(frame.From, frame.Id, via, now, frame.IsSigned,
            mayDetour: found is null && Subtypes.IsRouted(frame.Subtype), LinksTo(frame)))
            Count(RoutingEvent.HintLearned);
        if (found is null)
            return;
        if (!found.Peer.SameBytes(frame.From))
            _routes.Learn(found.Peer, frame.Id, via, now, claimsKey: false, links: LinksTo(frame) + 1);
        else if (frame.IsSigned && _verifications.TryTake(now) && signature.IsVerified)
            Confirm(frame, via, now);
    }

    /// <summary>A broadcast came once more, by another neighbour.</summary>
    public void LearnAgain(GossipFrame frame, PeerId via) => LearnAgain(frame.From, frame.Id, via, LinksTo(frame));

    /// <summary>Another neighbour has the broadcast too.</summary>
    public void LearnAgain(PeerId origin, FrameId frame, PeerId neighbour, int links) => _routes.LearnAgain(origin, frame, neighbour, links);

    /// <summary>An announcement was verified.</summary>
    public void Learn(NetworkRouterProtocol.LearnRoute route)
    {
        if (_routes.Verify(route.Origin, route.Via, route.Incarnation, route.Sequence, route.Frame, clock.Now))
            Count(RoutingEvent.RouteVerified);
    }

    /// <summary>A signature was verified outside of the router.</summary>
    public void Learn(NetworkRouterProtocol.ConfirmRoute route)
    {
        // Anybody may make a key and send us something: that alone makes nobody known.
        if (_routes.IsProven(route.Frame.From) && neighbours.Tells(route.Via))
            LearnFromSigned(route.Frame, route.Via, clock.Now);
    }

    /// <summary>The way by which something came that its origin signed and sent to us.</summary>
    public void Confirm(GossipFrame frame, PeerId via, DateTimeOffset now, bool mayDetour = false)
    {
        // Who does not tell what becomes of a routed frame may swallow it, however true the broadcasts are that it brings.
        if (neighbours.Tells(via) && _routes.Confirm(frame.From, via, frame.Id, SignedAt(frame, now), now, LinksTo(frame), mayDetour))
            Count(RoutingEvent.RouteVerified);
    }

    /// <summary>No way leads to the peer from this neighbour.</summary>
    public void Fail(PeerId peer, PeerId neighbour) => _routes.Fail(peer, neighbour);

    public void ForgetNeighbour(PeerId neighbour) => _routes.ForgetNeighbour(neighbour);

    private void LearnFromSigned(GossipFrame frame, PeerId via, DateTimeOffset now)
    {
        if (Subtypes.IsRouted(frame.Subtype))
            Confirm(frame, via, now, mayDetour: true);
        else if (_routes.Renew(frame.From, via, frame.Id, SignedAt(frame, now), now, LinksTo(frame)))
            Count(RoutingEvent.RouteVerified);
    }

    // An origin whose clock was ahead and is set back goes on showing the way.
    private long SignedAt(GossipFrame frame, DateTimeOffset now) => Math.Min(frame.Timestamp, mesh.Stamp(now));

    private static int LinksTo(GossipFrame frame) => frame.Hops + 1;

    private void Count(RoutingEvent what) => mesh.Counters.Routing.Count(what);
}
