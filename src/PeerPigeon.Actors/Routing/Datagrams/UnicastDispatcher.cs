using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Passes each datagram for this peer to the actor of its protocol.</summary>
/// <remarks>Documents and signals are authenticated here. Sessions and records have cheaper checks of their own, which they apply first.</remarks>
internal sealed class UnicastDispatcher(
    MeshContext mesh, NetworkName network, Neighbours neighbours, IActorRef networkActor, IActorClock clock, PairEncryption? pairs)
{
    // In signature checks, as for records.
    private const double FrameCost = 1.1, LinkCost = 0.1;

    private readonly RequestRateLimiter _rateLimiter = new(mesh.Settings.Dht, clock);

    /// <summary>The command by which an actor registers for records.</summary>
    public static Serve ServeRecords(IActorRef actor) => new(Unicast.Subtype, actor);

    public IActorRef? Records { get; set; }

    public ImmutableArray<MemberFact> Members { get; set; } = [];

    /// <summary>Dispatches a routed frame.</summary>
    public void Dispatch(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        UnicastKind kind = Unicast.KindOf(frame.Content);
        if (mesh.Outdated.Contains(frame.From))
        {
            mesh.Counters.Drop(DropReason.Forbidden);
            route.Inbound.Release();
            return;
        }

        if (kind == UnicastKind.Session && mesh.ReceiverOf(UnicastKind.Session) is { } sessions)
        {
            DeliverPacket(route, signature, sessions);
            return;
        }

        if (kind == UnicastKind.Record && Records is { } records)
            records.Tell(new Heard(frame, route.Via) { Standing = signature.Status });
        else if (kind is UnicastKind.Record or UnicastKind.Session)
            mesh.Counters.Drop(DropReason.UnknownType);
        else if (IsWithinRate(route.Via, FrameCost) && IsAuthentic(frame, signature))
            Deliver(frame.From, frame.Content, isRouted: true);
        route.Inbound.Release();
    }

    /// <summary>Dispatches a datagram from a sealed link, which authenticates its sender.</summary>
    public void Dispatch(LinkDatagramReceived received)
    {
        if (received.Kind == UnicastKind.Record && Records is { } records)
        {
            records.Tell(received);
            return;
        }

        if (received.Kind != UnicastKind.Record && IsWithinRate(received.From, LinkCost))
            Deliver(received.From, received.Content, isRouted: false);
        received.Inbound.Release();
    }

    /// <inheritdoc cref="Dispatch(LinkDatagramReceived)" />
    public void Dispatch(LinkPacketReceived received)
    {
        if (mesh.ReceiverOf(UnicastKind.Session) is { } sessions)
            sessions.Tell(SessionPacketReceived.OnLink(network, received));
        else
            received.Inbound.Release();
    }

    private void DeliverPacket(RouteFrame route, SignatureCheck signature, IActorRef sessions)
    {
        if (!SessionPacket.TryRead(route.Frame.Content, out SessionPacket packet))
        {
            mesh.Counters.Drop(DropReason.InvalidContent);
            route.Inbound.Release();
            return;
        }

        GossipFrame? unverified = signature.Status == FrameStanding.Verified ? null : route.Frame;
        sessions.Tell(new SessionPacketReceived(network, route.Frame.From, packet) { Unverified = unverified, Inbound = route.Inbound });
    }

    private void Deliver(PeerId from, RawJson content, bool isRouted)
    {
        _ = RecordMessage.TryRead(content, out RecordMessage? message, out _);
        if (message is RecordMessage.Documents documents)
            DeliverDocuments(from, documents.Said, isRouted);
        else if (message is RecordMessage.Signal signal)
            networkActor.Tell(new NetworkProtocol.MeshSignalReceived(from, signal.Said), ActorRefs.NoSender);
        else
            mesh.Counters.Drop(DropReason.DhtMalformed);
    }

    private void DeliverDocuments(PeerId from, RawJson payload, bool isRouted)
    {
        if (isRouted && pairs?.TryOpen(from, payload, out payload) == false)
            mesh.Counters.Drop(DropReason.NotOpened);
        else
            mesh.ReceiverOf(UnicastKind.Document)?.Tell(new DocumentDatagramReceived(network, from, payload), ActorRefs.NoSender);
    }

    private bool IsWithinRate(PeerId via, double cost)
    {
        if (_rateLimiter.TryTake(via, cost, out _))
            return true;
        mesh.Counters.Drop(DropReason.DhtBusy);
        return false;
    }

    private bool IsAuthentic(GossipFrame frame, SignatureCheck signature)
    {
        if (frame.IsSigned ? signature.IsVerified : IsKnownToHaveNoKey(frame.From))
            return true;
        mesh.Counters.Drop(DropReason.DhtForged);
        return false;
    }

    // An unsigned frame from an unknown sender may impersonate a member that signs.
    private bool IsKnownToHaveNoKey(PeerId peer) => neighbours.Find(peer) is { IsNative: true } neighbour
        ? !neighbour.Signs
        : Members.FirstOrDefault(member => member.Id.SameBytes(peer)) is { IsSuspected: false } known
            && !known.Capabilities.Contains(Capabilities.Signatures);
}
