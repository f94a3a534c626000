using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Drops the incoming frames that a router must neither forward nor deliver, and reports the neighbours that send them.</summary>
internal sealed class FrameFilter(RouterContext context, Broadcasts broadcasts, RoutedMessages routed)
{
    private readonly FrameChecks _checks = new(context.Mesh, context.Memory, context.Routes, context.Clock);

    /// <summary>Drops a frame of another network. A link belongs to one network, so the neighbour has broken the protocol.</summary>
    /// <remarks>Unlike <see cref="RouterContext.Drop"/>, this says nothing about this network's key.</remarks>
    public void DropForeign(RouteFrame route)
    {
        context.Mesh.Counters.Drop(DropReason.WrongNetwork);
        Penalize(route.Via, Misbehaviour.WrongNetwork);
        context.Log.Debug(
            "Frame {Frame} for {Foreign} on a link of {Network} from {Peer} dropped",
            route.Frame.Id, route.Frame.Network, context.Network, route.Via);
        route.Inbound.Release();
    }

    /// <summary>Accepts the first valid copy of a frame of this network, and learns the route to its origin. It drops any other frame.</summary>
    public bool TryAccept(RouteFrame route, [NotNullWhen(true)] out SignatureCheck? signature)
    {
        signature = null;
        GossipFrame frame = route.Frame;
        if (context.Managed is { } managed && !IsAmongMembers(frame, managed.Roster))
        {
            context.Drop(DropReason.Forbidden, route.Inbound);
            return false;
        }

        Neighbour? link = context.Neighbours.Find(route.Via);
        if (link is { IsGraylisted: true })
        {
            DropGraylisted(route);
            return false;
        }

        MonotonicTime now = context.Clock.Now;
        link?.CountReceived(frame.Utf8.Length, now);
        signature = BeginSignatureCheck(route, link);
        if (_checks.Validate(frame, signature, route.Via, now) is { } reason)
        {
            OnInvalid(frame, route.Via, reason);
            context.Drop(reason, route.Inbound);
            return false;
        }

        broadcasts.Credit.RecordFirstDelivery(route.Via, frame, now);
        _checks.Remember(frame, signature.Status, now);
        context.Routes.Learn(frame, signature, route.Via, now);
        return true;
    }

    /// <summary>Releases the signature budget of a peer that has no link any more.</summary>
    public void Forget(PeerId peer) => _checks.Forget(peer);

    // A flood of documents, which version 0.7.0 can send, would reach members that may not read them.
    private static bool IsAmongMembers(GossipFrame frame, Roster roster)
    {
        if (!frame.IsSigned || frame.Subtype == Subtypes.Document)
            return false;
        return roster.IsMember(frame.From) && (frame.To is not { } to || roster.IsMember(to));
    }

    // A graylisted neighbour is still penalized for forgeries. Otherwise it would keep its link for as long as it is graylisted.
    private void DropGraylisted(RouteFrame route)
    {
        if (_checks.IsForged(route.Frame, route.Via, context.Clock.Now))
            Penalize(route.Via, Misbehaviour.ForgedSignature);
        context.Drop(DropReason.Silenced, route.Inbound);
    }

    // A sealed link proves the origin of the neighbour's own frames, so their signatures matter only if they travel further.
    private SignatureCheck BeginSignatureCheck(RouteFrame route, Neighbour? link)
    {
        GossipFrame frame = route.Frame;
        SignatureCheck signature = new(frame, context.Mesh.Ports.Verifier);

        // Only in the neighbour's own spelling, because another one is not the id that the link has proven.
        if (link is { IsSealed: true } && frame.From == route.Via && EndsHere(frame))
            signature.Trust();
        return signature;
    }

    private bool EndsHere(GossipFrame frame) => RoutedMessages.IsRouted(frame) ? routed.IsForThisPeer(frame) : broadcasts.EndsHere(frame);

    // A replay is not penalized: the forwarding neighbour may never have seen the original.
    private void OnInvalid(GossipFrame frame, PeerId via, DropReason reason)
    {
        switch (reason)
        {
            case DropReason.Duplicate:
                OnDuplicate(frame, via);
                break;
            case DropReason.TtlSpent or DropReason.PathLoop when RoutedMessages.IsRouted(frame):
                routed.Refuse(frame, via);
                break;
            case DropReason.ForgedSignature:
                Penalize(via, Misbehaviour.ForgedSignature);
                break;
            case DropReason.SignatureMissing:
                NotifyKeyMissing(frame.From, via);
                break;
        }
    }

    private void OnDuplicate(GossipFrame frame, PeerId via)
    {
        broadcasts.Credit.RecordRelaying(via, frame.From, frame.Subtype);
        if (RoutedMessages.IsRouted(frame))
            routed.OnDuplicate(frame, via);
        else
            broadcasts.OnDuplicate(frame, via);
    }

    // Without this notice, a neighbour that no longer has its key would never learn that its frames are dropped.
    private void NotifyKeyMissing(PeerId origin, PeerId via)
    {
        if (origin == via && context.Neighbours.Find(via) is { AcksHops: true, IsNotifiedOfMissingKey: false } link)
        {
            link.IsNotifiedOfMissingKey = true;
            link.SendControl(new LinkControl.KeyMissing());
        }
    }

    private void Penalize(PeerId neighbour, Misbehaviour kind) => context.NetworkActor.Tell(new ScoringProtocol.Misbehaved(neighbour, kind));
}
