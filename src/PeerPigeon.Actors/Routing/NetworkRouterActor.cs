using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The router of one network. It <b>filters</b> incoming frames by network name, <b>forwards</b> them to other neighbours and <b>delivers</b> them
/// to this peer. During a fallback, it <b>escalates</b> this peer's publications to the <see cref="GlobalRouterActor"/>.
/// </summary>
/// <remarks>A publication here is a broadcast or a direct message. Topics and requests travel in sessions, and are never escalated.</remarks>
internal sealed class NetworkRouterActor : GuardedActor, IWithTimers
{
    private readonly RouterContext _context;
    private readonly FrameFilter _filter;
    private readonly Broadcasts _broadcasts;
    private readonly RoutedMessages _routed;
    private readonly BroadcastDelivery _delivery;
    private readonly WaitingPublications _outbox;
    private readonly RouterLinks _links;
    private IActorRef? _globalRouter;      // set during a fallback, and only in the router of the home network
    private bool _isLeavingForOtherNetwork;

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RouteFrame m: OnFrame(m); break;
            case PublishCarried m: Publish(m.Publication, Sender); break;
            case IPublication m: OnPublication(m); break;
            case Escalate m: OnEscalate(m.GlobalRouter); break;
            case ReturnHome: OnReturnHome(); break;
            case Rest m: OnRest(m); break;
            case ActorClock.Due m: m.Call(); break;
            default: PassToParts(message); break;
        }
    }

    // A frame of another network goes no further: it is neither remembered, forwarded nor delivered.
    private void OnFrame(RouteFrame route)
    {
        if (route.Frame.Network != _context.Network)
            _filter.DropForeign(route);
        else if (_filter.TryAccept(route, out SignatureCheck? signature))
            ForwardAndDeliver(route, signature);
    }

    // An escalated publication has no network name yet. The GlobalRouterActor passes it to the NetworkRouterActor of "global", which stamps and
    // sends it, and replies to the publisher. A broadcast that a bridge copies from another network is meant for this one, and stays here.
    private void OnPublication(IPublication publication)
    {
        if (_globalRouter is not null && publication is PublishDirect or PublishBroadcast { Bridge: null })
            _globalRouter.Forward(new GlobalRouterProtocol.Escalated(publication));
        else
            Publish(publication, Sender);
    }

    private void ForwardAndDeliver(RouteFrame route, SignatureCheck signature)
    {
        if (RoutedMessages.IsRouted(route.Frame))
            _routed.ForwardOrDeliver(route, signature);
        else
            OnBroadcast(route, signature);
        _routed.OnActivity(route.Frame.From);
    }

    private void OnBroadcast(RouteFrame route, SignatureCheck signature)
    {
        if (route.Frame.Subtype == Subtypes.Search)
            _routed.AnswerSearch(route);
        if (_broadcasts.TryForward(route, signature))
            _delivery.Deliver(route, signature);
    }

    private void Publish(IPublication publication, IActorRef replyTo)
    {
        if (_context.Neighbours.Count == 0)
            _outbox.Add(publication, replyTo);
        else if (publication is PublishDirect direct)
            _routed.Send(direct, replyTo);
        else
            _broadcasts.Send((PublishBroadcast)publication, replyTo);
    }

    // The fallback supervisor has found too few peers at home. Publications in the outbox are "carried" along to "global" only if their options
    // allow that. The others wait for a home link.
    private void OnEscalate(IActorRef globalRouter)
    {
        _broadcasts.FlushOwn();      // these were accepted at home, so they go out there
        _globalRouter = globalRouter;
        foreach ((IPublication publication, IActorRef replyTo) in _outbox.TakeCarried())
            globalRouter.Tell(new GlobalRouterProtocol.Escalated(publication), replyTo);
    }

    // The global router then leaves "global", behind the last escalated publication.
    private void OnReturnHome()
    {
        _globalRouter?.Tell(new GlobalRouterProtocol.EscalationEnded(_context.Network));
        _globalRouter = null;
    }

    // The links are about to close. CarryTo is set when the peer leaves "global": what waits there may be carried home.
    private void OnRest(Rest rest)
    {
        _broadcasts.FlushAll();
        if (rest.CarryTo is not null)
        {
            _isLeavingForOtherNetwork = true;
            foreach ((IPublication publication, IActorRef replyTo) in _outbox.TakeCarried())
                rest.CarryTo.Tell(new GlobalRouterProtocol.CarriedHome(publication), replyTo);
        }

        Sender.Tell(new Rested());
    }

    private void SendOutbox()
    {
        while (_outbox.TryTake(out (IPublication Publication, IActorRef ReplyTo) oldest))
            Publish(oldest.Publication, oldest.ReplyTo);
    }

    private void PassToParts(object message)
    {
        bool isHandled = _routed.TryHandle(message) || _broadcasts.TryHandle(message, Sender) || _links.TryHandle(message);
        if (!isHandled)
            Unhandled(message);
    }

    /// <summary>Creates a router without links.</summary>
    /// <param name="mesh">The local peer's identity, settings and counters.</param>
    /// <param name="network">The network whose frames this router handles.</param>
    /// <param name="application">Receives <see cref="Deliver"/>.</param>
    /// <param name="memory">The state left by an earlier router of this network, or null.</param>
    public NetworkRouterActor(MeshContext mesh, NetworkName network, IActorRef application, NetworkMemory? memory)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ActorClock clock = new(this, mesh.ClockOf(Context));
        _context = new(mesh, network, application, Context.Parent, memory, clock, mesh.LogOf(Context));
        _broadcasts = new(_context);
        _routed = new(_context, _broadcasts);
        _delivery = new(_context, _routed);
        _filter = new(_context, _broadcasts, _routed);
        _outbox = new(mesh, network, clock);
        _links = new(_context, _filter, _broadcasts, _routed, onOpened: SendOutbox);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the actor's <see cref="Akka.Actor.Props"/>.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef application, NetworkMemory? memory = null) =>
        ActorFactory<NetworkRouterActor>.Props(() => new NetworkRouterActor(mesh, network, application, memory));

    // A fault in the router ends the whole network.
    private protected override void OnFault() => _context.Mesh.Fault.Set();

    /// <inheritdoc />
    protected override void PostStop()
    {
        _broadcasts.FlushAll();
        PublishFailed reason = StopFailure();
        _outbox.FailAll(reason);
        _broadcasts.Tracked.EndAll();
        _routed.FailAll(reason);
        _context.Backpressure.ReleaseAll();
    }

    private PublishFailed StopFailure()
    {
        NetworkName network = _context.Network;
        if (_context.Mesh.Fault.IsSet)
        {
            return new(
                MeshErrors.Internal,
                $"network '{network}' is restarting after an internal error, and the message may not have been sent; send it again");
        }

        if (_isLeavingForOtherNetwork)
        {
            return new(
                MeshErrors.NetworkChanged,
                $"the peer left network '{network}' before the send completed; send the message again in the current network");
        }

        return new(MeshErrors.NotConnected, $"the mesh left network '{network}' before the send completed; connect first");
    }
}
