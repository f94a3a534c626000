using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The frames that go to every member of a network: this peer's broadcasts, those that it forwards, and beacons.</summary>
internal sealed class Broadcasts
{
    private readonly RouterContext _context;
    private readonly BeaconFlood _beacons;
    private readonly Backlog _backlog;
    private readonly OwnBroadcasts _own;

    public Broadcasts(RouterContext context)
    {
        MeshContext mesh = context.Mesh;
        Neighbours neighbours = context.Neighbours;
        IActorClock clock = context.Clock;
        _context = context;
        Credit = new(mesh.Settings.Topology, neighbours, context.NetworkActor);
        _beacons = new(mesh, neighbours, context.Frames, clock, context.NetworkActor);
        _backlog = new(mesh, context.Network, neighbours, context.Backpressure, clock, context.Log);
        Gossip = new(context, _beacons, Credit, _backlog);
        Tracked = new(mesh.Settings.Gossip, context.Network, clock);
        _own = new(mesh, context.Frames, Gossip, Tracked, context.Backpressure, context.Encryption, clock);
    }

    public GossipRelay Gossip { get; }

    public RelayCredit Credit { get; }

    public TrackedBroadcasts Tracked { get; }

    /// <returns>False if the message is not about broadcasts.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        switch (message)
        {
            case Flood m: OnFlood(m, sender); break;
            case PublishBeacon: sender.Tell(new BeaconSent(_beacons.Send(_context.Clock.Now))); break;
            case PublishWake: _beacons.Wake(); break;
            case Wake: Gossip.Resume(); break;
            case LinkBlocked m: _backlog.OnBlocked(m); break;
            case FetchBacklog m: sender.Tell(new RemotePeerProtocol.BacklogFetched(_backlog.Serve(m))); break;
            default: return false;
        }

        return true;
    }

    public void Send(PublishBroadcast broadcast, IActorRef replyTo) => _own.Send(broadcast, replyTo);

    /// <summary>Forwards the first copy of a broadcast to the neighbours that need it.</summary>
    /// <returns>False if it was dropped instead, and must not be delivered either.</returns>
    public bool TryForward(RouteFrame route, SignatureCheck signature)
    {
        GossipFrame frame = route.Frame;
        if (frame.Subtype == Subtypes.Beacon && !_beacons.TryAccept(frame, route.Via, _context.Clock.Now))
        {
            _context.Drop(DropReason.Outranked, route.Inbound);
            return false;
        }

        // In a private network, the content can be checked only after decryption.
        if (frame.Subtype == Subtypes.Chat && !_context.Encryption.IsPrivate && !ChatContent.IsValid(frame.Content))
        {
            _context.Drop(DropReason.InvalidContent, route.Inbound);
            return false;
        }

        if (LegacyEncryption.Carries(frame.Subtype))
            _context.LegacyEncryption.OnKeyExchange(frame, route.Via);
        if (GossipRelay.Carries(frame.Subtype))
            Gossip.Spread(frame, route.Via, signature.IsTrusted);
        else
            _beacons.Forward(frame, route.Via);
        return true;
    }

    /// <summary>Whether this peer forwards the frame to no neighbour.</summary>
    public bool EndsHere(GossipFrame frame) => Gossip.EndsHere(frame);

    public void OnDuplicate(GossipFrame frame, PeerId via)
    {
        if (GossipRelay.Carries(frame.Subtype))
            Gossip.OnDuplicate(frame, via);
        else if (frame.Subtype == Subtypes.Beacon)
            _beacons.OnDuplicate(frame, via);
        _context.Routes.LearnAlternative(frame, via);
    }

    /// <summary>Clears the state of a link that has closed or been replaced.</summary>
    public void Forget(Neighbour gone)
    {
        _backlog.Forget(gone);
        if (gone.Slot == LinkSet.None)
            return;
        Gossip.Forget(gone.Slot);
        _beacons.Forget(gone.Slot);
    }

    /// <summary>Sends this peer's broadcasts that are waiting to share a signature.</summary>
    public void FlushOwn() => _own.Flush();

    /// <summary>Hands all pending broadcasts to the links, including the backlogs of slow neighbours.</summary>
    public void FlushAll()
    {
        _own.Flush();
        _backlog.Flush();
    }

    private void OnFlood(Flood flood, IActorRef sender)
    {
        GossipFrame frame = _context.Frames.Make(flood.Subtype, flood.Content);
        Gossip.Publish(frame);
        if (flood.Echo)
            sender.Tell(new Flooded(frame));
    }
}
