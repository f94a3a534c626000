using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Files;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the on-demand links of one network, and its incoming transfers, which outlive a single link.</summary>
/// <remarks>
/// It acts as both network actor and router for the actors of those links. It passes on what the other end addressed to this peer, and drops gossip.
/// </remarks>
internal sealed class StreamsActor : GuardedActor, IWithTimers
{
    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly IActorRef _router;
    private readonly IncomingTransfers _incoming;
    private readonly OnDemandLinks _links;
    private readonly StreamLinks _streamLinks;
    private readonly SessionLinks _sessionLinks;
    private readonly AwaitedMembers _awaited;

    private StreamsActor(MeshContext mesh, NetworkName network, IActorRef application, IActorRef router)
    {
        var clock = new ActorClock(this, mesh.ClockOf(Context));
        _mesh = mesh;
        _network = network;
        _router = router;
        _awaited = new(router, clock);
        _incoming = new(mesh, network, Self, application, _awaited, clock);
        _links = new(mesh, network, Context, router, _incoming.Uses, clock);
        _streamLinks = new(mesh, network, _links, clock);
        _sessionLinks = new(mesh, _links, clock);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MeshContext mesh, NetworkName network, IActorRef application, IActorRef router) =>
        ActorFactory<StreamsActor>.Props(() => new StreamsActor(mesh, network, application, router));

    protected override void OnReceive(object message)
    {
        OnDemandLink? link = _links.Find(Sender);
        switch (message)
        {
            case NetworkRouterProtocol.LinkDatagramReceived m: OnDatagram(m, link); break;
            case NetworkRouterProtocol.LinkPacketReceived m: OnPacket(m, link); break;
            case TransferProtocol.FrameReceived m when link?.Use == LinkUse.Sessions: Drop(m.Bytes); break;
            case TransferProtocol.FrameReceived m: link?.ReceivedAt = _links.Now; _incoming.Take(m, Sender); break;
            case TransferProtocol.FromReader m: _incoming.OnReader(m); break;
            case TransferProtocol.FinishIncoming: _incoming.Finish(Sender); break;
            case TransferProtocol.LinkEnded m: _incoming.OnLinkEnded(Sender, m.Ending); break;
            case OnDemandProtocol.OpenToMember m: OnOpen(m, Sender); break;
            case OnDemandProtocol.Signal m: _awaited.Run(m.Peer, isRunning => OnSignal(m, isRunning)); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); break;
            case OnDemandProtocol.LinkWanted m: _sessionLinks.Request(m); break;
            case NetworkRouterProtocol.RouteFrame m when link is { Entry.IsSealed: true } && IsForThisPeer(m): _router.Tell(m); break;
            case NetworkRouterProtocol.RouteFrame m: Drop(m.Inbound); break;
            case RemotePeerProtocol.BinaryHeard m: Drop(m.Frame); break;
            case RemotePeerProtocol.StreamHeard m: m.Stream.Abort("this link carries only transfers"); break;
            case ActorClock.Due m: m.Call(); break;
            case not null when link is not null: _links.On(message, link); break;
        }
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    protected override void PostStop()
    {
        _awaited.CancelAll();
        _streamLinks.RefuseAll();
        _incoming.BreakAll($"the link ended ({(HasFailed || _mesh.Fault.IsSet ? LinkReasons.InternalFault : LinkReasons.LeftNetwork)})");
    }

    private bool IsForThisPeer(NetworkRouterProtocol.RouteFrame route)
    {
        if (route.Frame is not { To: { } to, Subtype: Subtypes.DirectMessage or Subtypes.Ack } frame)
            return false;

        return to.SameBytes(_mesh.Self) && frame.From == route.Via;
    }

    // The periodic traffic of records would keep a link open forever.
    private void OnDatagram(NetworkRouterProtocol.LinkDatagramReceived received, OnDemandLink? link)
    {
        if (received.Kind == UnicastKind.Document)
            link?.UsedAt = _links.Now;
        _router.Tell(received);
    }

    private void OnPacket(NetworkRouterProtocol.LinkPacketReceived received, OnDemandLink? link)
    {
        link?.UsedAt = _links.Now;
        if (_mesh.ReceiverOf(UnicastKind.Session) is { } sessions)
            sessions.Tell(SessionPacketReceived.OnLink(_network, received));
        else
            received.Inbound.Release();
    }

    private void OnMembers(MembersProtocol.MembersChanged changed)
    {
        _links.OnMembers(changed.Members);
        _streamLinks.OnMembers(changed);
        _awaited.OnMembers(changed);
    }

    private void OnOpen(OnDemandProtocol.OpenToMember open, IActorRef asker) => _awaited.Run(open.To, isRunning =>
    {
        if (isRunning)
            _streamLinks.Open(open, asker, _awaited.Watch(open.To));
        else
            asker.Tell(NetworkProtocol.NoLinkTo(open.To));
    });

    private void OnSignal(OnDemandProtocol.Signal signal, bool isRunning)
    {
        if (!isRunning)
            return;
        if (!StreamLinkSignals.TryUnwrap(signal.Data, out RawJson data, out LinkUse use))
            _mesh.Counters.Drop(DropReason.MalformedSignal);
        else if (signal.Kind == SignalKind.Offer && use == LinkUse.IncomingStreams)
            _streamLinks.OnOffer(signal.Peer, data);
        else if (signal.Kind == SignalKind.Offer && use == LinkUse.Sessions)
            _sessionLinks.OnOffer(signal.Peer, data);
        else if (_links.Find(signal.Peer, use) is { } link)
            link.Actor.Tell(new RemotePeerProtocol.TakeSignal(signal.Kind, data));
        else
            _mesh.Counters.Drop(DropReason.StaleSignal);
    }

    private void Drop(Transport.InboundFrame? frame)
    {
        _mesh.Counters.Drop(DropReason.UnknownType);
        frame?.Release();
    }
}
