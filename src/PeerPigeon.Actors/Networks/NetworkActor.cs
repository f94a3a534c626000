using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// This peer's membership of one network. It supervises the network's router, members, DHT and streams actors, and a
/// <see cref="RemotePeerActor"/> for each neighbour.
/// </summary>
/// <remarks>
/// <see cref="PeerDiscovery"/> finds peers, <see cref="NetworkLinks"/> decides which links to open and close, and <see cref="RemotePeerEvents"/>
/// handles what happens on them. The actor itself passes commands to its children, and changes the <see cref="NetworkPhase"/>.
/// </remarks>
internal sealed class NetworkActor : GuardedActor, IWithTimers
{
    private const string LeaveTimer = "leave";

    private readonly NetworkActorContext _context;
    private readonly IActorRef _router;
    private readonly IActorRef _members;
    private readonly IActorRef _dht;
    private readonly IActorRef _streams;
    private readonly NetworkLinks _links;
    private readonly PeerDiscovery _discovery;
    private readonly RemotePeerEvents _peerEvents;
    private readonly RosterChanges? _roster;      // null unless the network is managed
    private IActorRef? _carryTo;

    /// <summary>Creates the actor, with no known peers.</summary>
    /// <param name="mesh">The identity and settings of the local peer.</param>
    /// <param name="network">The network.</param>
    /// <param name="application">The mesh actor, which receives events and delivered messages.</param>
    /// <param name="signaling">The hub connection.</param>
    /// <param name="memory">The router's state from earlier runs in this network.</param>
    public NetworkActor(MeshContext mesh, NetworkName network, IActorRef application, IActorRef signaling, NetworkMemory? memory)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        mesh = mesh.WithOwnFaultFlag();
        Random random = mesh.Ports.NewRandom();
        _router = Context.Watch(Context.ActorOf(NetworkRouterActor.Props(mesh, network, application, memory), "router"));
        _members = Context.ActorOf(MembersActor.Props(mesh, network, _router, application), "members");
        _dht = Context.ActorOf(DhtActor.Props(mesh, network, _router, _members), "dht");
        _streams = Context.ActorOf(StreamsActor.Props(mesh, network, application, _router), "streams");
        _context = new()
        {
            Mesh = mesh,
            Network = network,
            Actor = Context,
            MeshActor = application,
            Router = _router,
            Members = _members,
            Dht = _dht,
            Streams = _streams,
            Clock = new ActorClock(this, mesh.ClockOf(Context)),
            Log = mesh.LogOf(Context),
            Random = random,
        };
        _links = new(_context);
        _discovery = new(_context, _links, signaling);
        _peerEvents = new(_context, _links, _discovery, StopIfUnlinked);
        _roster = _context.Managed is { } managed ? new(_context, managed, _links, _discovery) : null;
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    private NetworkTopology Topology => _links.Topology;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef application, IActorRef signaling, NetworkMemory? memory = null) =>
        ActorFactory<NetworkActor>.Props(() => new NetworkActor(mesh, network, application, signaling, memory));

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ToRouter m: _router.Forward(m.Command); break;
            case ToDht m: _dht.Forward(m.Command); break;
            case Locate m: Sender.Tell(new Located(m, _router, _dht)); break;
            case SendBinaryTo m: OnSendBinary(m); break;
            case OpenStreamTo m: OnOpenStream(m); break;
            case OnDemandProtocol.ILinkRequest m: _streams.Tell(m); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); break;
            case RemotePeerProtocol.RecordsHeard m when _links.Peers.IsCurrent(m.Peer, Sender): OnLegacyRecords(m); break;
            case RosterProtocol.Changed: _roster!.OnChanged(); break;

            case JoinNetwork when _context.Phase == NetworkPhase.Suspended: Resume(); break;
            case JoinNetwork: break;
            case RestNetwork: Suspend(); break;
            case LeaveNetwork m: Leave(m); break;
            case TransferProtocol.IncomingFinished: OnTransfersFinished(); break;
            case MembersProtocol.Departed: OnLeaveNoticeSent(); break;
            case NetworkRouterProtocol.Rested: OnRouterFlushed(); break;
            case LeaveOverdue when _context.Phase == NetworkPhase.Leaving: Stop(); break;
            case LeaveOverdue: break;

            case Terminated m when m.ActorRef.Equals(_router): Context.Stop(Self); break;
            case Terminated m: _peerEvents.OnPeerActorGone(m.ActorRef); break;
            case ActorClock.Due m: m.Call(); break;
            default: PassToParts(message); break;
        }
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        _context.MeshActor.Tell(new RecordsBegun(_context.Network));
        _members.Tell(new MembersProtocol.Subscribe(Self));
        _links.Decisions.Start(_context.Random.NextDouble());
        _discovery.ReviewServerPaths();
        _roster?.Start();
    }

    /// <inheritdoc />
    protected override void PostStop() => _roster?.Stop();

    /// <inheritdoc />
    /// <remarks>
    /// A failed remote peer actor is stopped, and its link is re-established. The members and DHT actors restart, with the current
    /// link table in their mailbox; other members hold the DHT's records. A failure of any other child stops the network, which is rejoined.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => OnChildFailed(Sender));

    private protected override void OnFault() => _context.Mesh.Fault.Set();

    private Directive OnChildFailed(IActorRef child)
    {
        if (child.Equals(_router) || child.Equals(_streams) || _discovery.Owns(child))
            return Directive.Escalate;
        if (child.Equals(_members))
        {
            _members.Tell(new MembersProtocol.Subscribe(_dht));
            _members.Tell(new MembersProtocol.Subscribe(Self));
            _members.Tell(_links.Table);
            _discovery.HubReports.Repeat();
            return Directive.Restart;
        }

        if (child.Equals(_dht))
        {
            _dht.Tell(_links.Table);
            _context.MeshActor.Tell(new RecordsBegun(_context.Network));
            return Directive.Restart;
        }

        return Directive.Stop;
    }

    private void PassToParts(object message)
    {
        bool isHandled = _peerEvents.TryHandle(message, Sender) || _discovery.TryHandle(message, Sender) || _links.TryHandle(message);
        if (!isHandled)
            Unhandled(message);
    }

    private void OnSendBinary(SendBinaryTo command)
    {
        if (_links.FindLinked(command.To) is { } neighbour)
            neighbour.Actor.Forward(new RemotePeerProtocol.SendBinary(command.Bytes));
        else
            Sender.Tell(new RemotePeerProtocol.BinaryTaken(Transport.SendOutcome.Closed));
    }

    private void OnOpenStream(OpenStreamTo command)
    {
        if (!Topology.IsLinked(command.To))
            _streams.Forward(new OnDemandProtocol.OpenToMember(command.To, command.Stream));
        else if (_links.Peers.Find(command.To) is { } neighbour)
            neighbour.Actor.Forward(command.Stream);
        else
            Sender.Tell(NoLinkTo(command.To));
    }

    private void OnLegacyRecords(RemotePeerProtocol.RecordsHeard received) =>
        _dht.Forward(new DhtProtocol.NeighbourSaid(received.Peer, received.Message));

    private void OnMembers(MembersProtocol.MembersChanged changed)
    {
        _discovery.OnMembers(changed);
        _streams.Tell(changed);
        _router.Tell(changed);
    }

    private void Enter(NetworkPhase phase)
    {
        _context.Phase = phase;
        Topology.IsPassive = phase != NetworkPhase.Joined;
    }

    private void Resume()
    {
        Enter(NetworkPhase.Joined);
        _router.Tell(new NetworkRouterProtocol.Wake());
        if (Topology.IsEmpty)
            Topology.Reset();      // known peers may be long gone; the hub introduces peers again
        _discovery.Lan?.Reintroduce();
        _discovery.ReviewServerPaths();
        _links.Decisions.DecideSoon();
    }

    // Suspending and leaving take the same three steps, so that no message is lost: the members actor floods a leave notice, the router flushes
    // its broadcasts, and each link closes after it has sent its queue. Leaving discards the incoming transfers, so it first waits for their readers.
    private void Suspend()
    {
        Enter(NetworkPhase.Suspended);
        _carryTo = null;
        _discovery.ReviewServerPaths();
        _members.Tell(new MembersProtocol.Depart { IsFallback = true });
    }

    private void Leave(LeaveNetwork leave)
    {
        Enter(NetworkPhase.Leaving);
        _carryTo = leave.CarryTo;
        if (leave.AtOnce)
        {
            _router.Tell(new NetworkRouterProtocol.Rest(_carryTo));
            Stop();
        }
        else
        {
            _streams.Tell(new TransferProtocol.FinishIncoming());
        }
    }

    private void OnTransfersFinished()
    {
        StartLeaveTimer();
        _members.Tell(new MembersProtocol.Depart());
    }

    private void OnLeaveNoticeSent()
    {
        if (_context.Phase == NetworkPhase.Joined)
            _members.Tell(new MembersProtocol.Resume());      // the network has resumed in the meantime, so announce this peer again
        else
            _router.Tell(new NetworkRouterProtocol.Rest(_carryTo));
    }

    private void OnRouterFlushed()
    {
        _links.LeaveAll();
        StartLeaveTimer();
        if (_context.Phase == NetworkPhase.Leaving)
            StopIfUnlinked();
    }

    private void StartLeaveTimer() => Timers.StartSingleTimer(LeaveTimer, LeaveOverdue.Instance, _context.Mesh.Settings.Link.LeaveTimeout);

    private void StopIfUnlinked()
    {
        if (Topology.IsEmpty)
            Stop();
    }

    // The router stops first, after it has answered the publications in its mailbox. This actor follows on Terminated.
    private void Stop() => _router.Tell(PoisonPill.Instance);

    private sealed class LeaveOverdue : IDeadLetterSuppression
    {
        public static readonly LeaveOverdue Instance = new();
    }
}
