using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The frames that travel hop by hop to one member: direct messages, datagrams, acknowledgements and confirmations.</summary>
internal sealed class RoutedMessages
{
    private readonly RouterContext _context;
    private readonly TrackedBroadcasts _tracked;
    private readonly NextHops _nextHops;
    private readonly RoutedFrames _frames;
    private readonly RouteSearches _searches;
    private readonly UnicastSender _unicast;
    private readonly UnicastDispatcher _dispatcher;
    private readonly DirectMessages _direct;
    private readonly ReceivedMessages _received;
    private readonly Confirmations _confirmations;

    /// <param name="broadcasts">Floods the route searches, and collects the confirmations of this peer's broadcasts.</param>
    public RoutedMessages(RouterContext context, Broadcasts broadcasts)
    {
        MeshContext mesh = context.Mesh;
        Neighbours neighbours = context.Neighbours;
        IActorClock clock = context.Clock;
        PairEncryption? pairs = context.Managed is { } managed ? new(mesh, managed, context.Network) : null;
        _context = context;
        _tracked = broadcasts.Tracked;
        _nextHops = new(neighbours, context.Routes);
        _frames = new(context, _nextHops);
        _searches = new(mesh, neighbours, context.Routes, context.Frames, broadcasts.Gossip, mesh.Sending.Queues, context.Members, clock);
        _unicast = new(mesh, neighbours, _nextHops, context.Frames, _frames, _searches, pairs);
        _dispatcher = new(mesh, context.Network, neighbours, context.NetworkActor, clock, pairs);
        _direct = new(context, _frames, _searches);
        _received = new(mesh.Counters.Routing, context.Memory, context.Encryption, _frames, context.MeshActor, clock);
        _confirmations = new(mesh, context.Frames, _frames, context.Random, clock);
    }

    public static bool IsRouted(GossipFrame frame) => frame.To is not null && Subtypes.IsRouted(frame.Subtype);

    public bool IsForThisPeer(GossipFrame frame) => frame.To!.Value.SameBytes(_context.Mesh.Self);

    /// <returns>False if the message is not about routed frames.</returns>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case Unicast m: OnUnicast(m); break;
            case SendRouted m: _unicast.Send(m); break;
            case LinkDatagramReceived m when IsGraylisted(m.From): _context.Drop(DropReason.Silenced, m.Inbound); break;
            case LinkPacketReceived m when IsGraylisted(m.From): _context.Drop(DropReason.Silenced, m.Inbound); break;
            case LinkDatagramReceived m: _dispatcher.Dispatch(m); break;
            case LinkPacketReceived m: _dispatcher.Dispatch(m); break;
            case FrameTaken m: _frames.OnTaken(m.Frame, m.Peer); break;
            case MessageReceived m: _frames.OnReceived(m.Message, m.Peer); break;
            case FrameRefused m: _frames.OnRefused(m.Frame, m.Peer); break;
            case LearnRoute m: OnAnnounced(m); break;
            case ConfirmRoute m: _context.Routes.Learn(m); break;
            default: return false;
        }

        return true;
    }

    public void Send(PublishDirect message, IActorRef replyTo) => _direct.Send(message, replyTo);

    /// <summary>Acknowledges an accepted frame to the previous hop, and passes it to the next hop or to its recipient in this peer.</summary>
    public void ForwardOrDeliver(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        _context.Neighbours.SendHopReply(route.Via, new LinkControl.Taken(frame.Id));
        if (IsForThisPeer(frame))
        {
            Deliver(route, signature);
            return;
        }

        if (frame.Subtype != Subtypes.Confirm || _confirmations.MayForward(frame))
            _frames.Forward(frame, route.Via);
        route.Inbound.Release();
    }

    /// <summary>Tells the previous hop to try another route.</summary>
    public void Refuse(GossipFrame frame, PeerId via) => _frames.Refuse(frame, via);

    public void OnDuplicate(GossipFrame frame, PeerId via) => _frames.OnDuplicate(frame, via);

    public void AnswerSearch(RouteFrame search) => _frames.AnswerSearch(search.Frame, search.Via);

    /// <summary>Confirms a broadcast to its origin. That verifies the signature, and then needs the route which this proves.</summary>
    public void Confirm(RouteFrame broadcast, SignatureCheck signature)
    {
        bool wasVerified = signature.Status == FrameStanding.Verified;
        _confirmations.ConfirmSoon(broadcast.Frame, signature);
        if (!wasVerified && signature.Status == FrameStanding.Verified && broadcast.Frame.To is null)
            _context.Routes.Learn(new ConfirmRoute(broadcast.Frame, broadcast.Via));
    }

    /// <summary>Records that a member is reachable, which ends a search for it.</summary>
    public void OnActivity(PeerId member) => _searches.OnActivity(member);

    public void OnMembers(MembersProtocol.MembersChanged list)
    {
        _dispatcher.Members = list.Members;
        _direct.SendWaiting();
    }

    public void SetRecordHandler(IActorRef dht) => _dispatcher.Records = dht;

    public void SetOnDemandLinks(ImmutableDictionary<PeerIdentity, LinkEntry> links) => _nextHops.OnDemandLinks = links;

    /// <summary>Sends the frames that a former neighbour has not acknowledged along other routes.</summary>
    public void OnLinkClosed(PeerId neighbour)
    {
        _context.Routes.ForgetNeighbour(neighbour);
        _frames.Reroute(neighbour);
    }

    /// <summary>Fails this peer's unacknowledged direct messages.</summary>
    public void FailAll(PublishFailed reason) => _direct.FailAll(reason);

    private void Deliver(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        switch (frame.Subtype)
        {
            case Unicast.Subtype:
                _dispatcher.Dispatch(route, signature);
                break;
            case string subtype when _context.FindHandler(subtype) is not null:
                _context.DeliverToHandler(route, signature);
                break;
            case Subtypes.Ack:
                _direct.OnNotice(frame, signature, route.Via);
                route.Inbound.Release();
                break;
            case Subtypes.Confirm:
                _tracked.OnConfirmed(frame, signature);
                route.Inbound.Release();
                break;
            case Subtypes.DirectMessage:
                if (_received.Receive(route, signature) is { } reason)
                    _context.Drop(reason, route.Inbound);
                break;
            default:
                _context.Drop(DropReason.UnknownType, route.Inbound);
                break;
        }
    }

    private void OnUnicast(Unicast datagram)
    {
        if (_context.Managed is not { } managed || managed.Roster.IsMember(datagram.To))
            _unicast.Send(datagram);
    }

    private bool IsGraylisted(PeerId neighbour) => _context.Neighbours.Find(neighbour) is { IsGraylisted: true };

    private void OnAnnounced(LearnRoute route)
    {
        _context.Routes.Learn(route);
        _searches.OnActivity(route.Origin);
        if (route.Timestamp is { } timestamp)
            _context.Memory.Frames.OnAnnounced(route.Origin, route.Incarnation, timestamp);
        _direct.SendWaiting(route.Origin);
        if (_context.Neighbours.HasUnsealedLink(route.Origin))
            _context.NetworkActor.Tell(new NeighbourKeyLearned());
    }
}
