using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Handles the parts of streaming in one network that outlive a single link: incoming transfers and stream-only links.</summary>
/// <remarks>
/// It acts as both network actor and router for the actors of stream-only links, which also carry session packets, and drops their other traffic.
/// </remarks>
internal sealed class StreamsActor : GuardedActor, IWithTimers
{
    private readonly MeshContext _mesh;
    private readonly IActorRef _router;
    private readonly IncomingTransfers _incoming;
    private readonly StreamLinks _links;

    private StreamsActor(MeshContext mesh, NetworkName network, IActorRef application, IActorRef router)
    {
        var clock = new ActorClock(this, Context.System.Scheduler);
        (_mesh, _router) = (mesh, router);
        _incoming = new(mesh, network, Self, application, clock);
        _links = new(mesh, network, Context, _incoming.Uses, clock);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MeshContext mesh, NetworkName network, IActorRef application, IActorRef router) =>
        ActorFactory<StreamsActor>.Props(() => new StreamsActor(mesh, network, application, router));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TransferProtocol.FrameReceived m: _incoming.Take(m, Sender); break;
            case TransferProtocol.FromReader m: _incoming.OnReader(m); break;
            case TransferProtocol.LinkEnded m: _incoming.OnLinkEnded(Sender, m.Ending); break;
            case TransferProtocol.OpenToMember m: _links.Open(m, Sender); break;
            case TransferProtocol.Signal m: _links.OnSignal(m); break;
            case MembersProtocol.MembersChanged m: _links.Members = m.Members; break;
            case NetworkRouterProtocol.RouteFrame m: Drop(m.Inbound); break;
            case SessionProtocol.LinkWanted m: _links.OpenForSession(m.Member); break;
            case NetworkRouterProtocol.LinkRecordsReceived m when Unicast.KindOf(m.Content) == UnicastKind.Session:
                _links.OnPacket(m, Sender);
                break;
            case NetworkRouterProtocol.LinkRecordsReceived m: _router.Tell(m); break;
            case RemotePeerProtocol.BinaryHeard m: Drop(m.Frame); break;
            case RemotePeerProtocol.StreamHeard m: m.Stream.Abort("this link carries only transfers"); break;
            case ActorClock.Due m: m.Call(); break;
            default: _links.On(message, Sender); break;
        }
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    protected override void PostStop()
    {
        _links.RefuseAll();
        _incoming.BreakAll($"the link ended ({(HasFailed || _mesh.Fault.IsSet ? LinkReasons.InternalFault : LinkReasons.LeftNetwork)})");
    }

    private void Drop(Transport.InboundFrame frame)
    {
        _mesh.Counters.Drop(DropReason.UnknownType);
        frame.Release();
    }
}
