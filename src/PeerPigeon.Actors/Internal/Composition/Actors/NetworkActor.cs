using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Internal.Base.Access;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Overlay.Lan;
using PeerPigeon.Actors.Internal.Overlay.Managed;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Actors.Internal.Overlay.OnDemand;
using PeerPigeon.Actors.Internal.Overlay.Servers;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Manages the known peers and links of one network, and supervises its router, membership, DHT, stream and peer actors. <see cref="Topology"/>
/// decides which links to open and close.
/// </summary>
/// <remarks>
/// While suspended or leaving, it answers offers but makes none. In both cases each link closes after sending its queue, which by then includes
/// everything sent to the router earlier.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NetworkActor : GuardedActor, IWithTimers
{
    private const string LanActorName = "lan";

    private static readonly TimeSpan NewLinkPeriod = TimeSpan.FromSeconds(30);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly IActorRef _meshActor;
    private readonly IActorRef _router;
    private readonly IActorRef _members;
    private readonly IActorRef _dht;
    private readonly IActorRef _streams;
    private readonly ILoggingAdapter _log;
    private readonly Random _random;
    private readonly RemotePeers _peers;
    private readonly NetworkTopology _topology;
    private readonly LinkPublisher _links;
    private readonly LinkCounts _counts;
    private readonly Graylist _graylist;
    private readonly FailedHandshakes _failures;
    private readonly LinkDecisions _decisions;
    private readonly HubSignals _signals;
    private readonly MeshSignals _meshSignals;
    private readonly Newcomers _newcomers;
    private readonly HubReports _hubReports;
    private readonly LanNeighbours? _lan;      // null without LAN discovery, and in the fallback network
    private readonly ServerPaths? _servers;      // null in the fallback network, and at an ordinary member without a roster
    private readonly RosterWatch? _watch;
    private IActorRef? _bootstrap;
    private Roster? _reviewed;
    private bool _isSuspended;
    private bool _isLeaving;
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
        _log = mesh.LogOf(Context);
        _mesh = mesh = mesh.WithOwnFaultFlag();
        _network = network;
        _meshActor = application;
        _random = mesh.Ports.NewRandom();
        _router = Context.Watch(Context.ActorOf(NetworkRouterActor.Props(mesh, network, application, memory), "router"));
        _members = Context.ActorOf(MembersActor.Props(mesh, network, _router, application), "members");
        _dht = Context.ActorOf(DhtActor.Props(mesh, network, _router, _members), "dht");
        _streams = Context.ActorOf(StreamsActor.Props(mesh, network, application, _router), "streams");

        var clock = new ActorClock(this, mesh.ClockOf(Context));
        TopologyRules rules = mesh.Settings.Topology with { OffersToJavaScript = mesh.LinkFor([]) is not null };
        _topology = new(mesh.Self, rules, mesh.Settings.NodeType, _random, clock)
        {
            // Any stranger can run a server in "global", so nobody waits for one there.
            // Nor does an ordinary member without a roster, which could not learn that a server was retired.
            KnowsServer = () => !network.IsGlobal && (mesh.Settings.NodeType != NodeType.Member || mesh.Ports.Managed is not null)
                && mesh.Ports.Members.HasServer(network, mesh.ManagedIn(network)?.Roster),
        };
        _links = new(network, _topology, _router, _members, _dht);
        _peers = new(
            rules.KnownPeers,
            [Capabilities.Topology, Capabilities.Probe, .. mesh.Ports.Links.Select(link => MeshContext.LinkCapability(link.Kind))],
            Context,
            peer => RemotePeerActor.Props(mesh, network, peer, _router, _streams),
            _links);
        _counts = new(_topology, _peers, mesh.Settings.TopologyTimes.Tick, clock);
        _graylist = new(mesh, network, _topology, _peers, _router, _log, clock);
        _failures = new(network, _topology, clock, isManaged: mesh.ManagedIn(network) is not null);
        _decisions = new(mesh, network, _topology, _peers, _graylist, _counts, _failures, _router, application, _log, clock);
        _signals = new(mesh, network, _topology, _peers, _decisions, signaling, Self, _streams, _log);
        _meshSignals = new(mesh, _topology, _signals, _router, _random);
        _newcomers = new(_topology, _decisions, clock, _random);
        _hubReports = new(_topology, _members, mesh.ManagedIn(network));
        _watch = RosterWatch.Start(mesh.ManagedIn(network), Self);
        _topology.IsWaiting = mesh.ManagedIn(network)?.Admission.IsWaiting == true;
        if (mesh is { Ports.Lan: not null, IsFallbackNetwork: false })
            _lan = new(network, _topology, _signals, _newcomers, Context.ActorOf(LanActor.Props(mesh, network, application), LanActorName));
        if (!mesh.IsFallbackNetwork && (mesh.Settings.NodeType != NodeType.Member || mesh.ManagedIn(network) is not null))
            _servers = new(mesh, network, _topology, _signals, Context, clock);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TakeSignal m: OnSignal(m); break;
            case MeshSignalReceived m: _meshSignals.Receive(m.From, m.Payload); break;
            case SignalingProtocol.SignalUnsent m: _meshSignals.Send(m.Signal); break;
            case SignalingProtocol.SendSignal m: _meshSignals.Send(m); break;
            case HubAvailability m: OnHub(m); break;
            case SpareHubs m: _servers?.OnHubs(m); break;
            case SpareHubActor.Lost: _signals.ForgetPath(Sender); break;
            case DirectSignalsActor.ServerAnswered m: _signals.OnServerAnswered(m.Server, Sender); break;
            case DirectSignalsActor.SignalReceived m: _signals.Receive(m.Signal, Sender); break;
            case MembersWanted m: _signals.Want(m.Members); break;
            case RosterProtocol.Signal m: _meshSignals.Send(m); break;
            case RosterProtocol.SuggestUplinks m: _signals.SuggestUplinks(m.Members); break;
            case RosterProtocol.Changed: OnRosterChanged(_mesh.Ports.Managed!); break;
            case LanProtocol.Found m: _lan!.OnFound(m); break;
            case LanProtocol.Lost m: _lan!.OnLost(m.Peer); break;
            case MeetNewcomers m: OnMeetNewcomers(m); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); _streams.Tell(m); _router.Tell(m); break;
            case ToRouter m: _router.Forward(m.Command); break;
            case ToDht m: _dht.Forward(m.Command); break;
            case Locate m: Sender.Tell(new Located(m, _router, _dht)); break;
            case SendBinaryTo m: ForwardTo(
                m.To, new RemotePeerProtocol.SendBinary(m.Bytes), new RemotePeerProtocol.BinaryTaken(Transport.SendOutcome.Closed)); break;
            case OpenStreamTo m when !_topology.IsLinked(m.To): _streams.Forward(new OnDemandProtocol.OpenToMember(m.To, m.Stream)); break;
            case OnDemandProtocol.ILinkRequest m: _streams.Tell(m); break;
            case OnDemandProtocol.Signal m: _signals.Send(m.Peer, m.Kind, m.Data, m.ThroughMesh); break;
            case OpenStreamTo m: ForwardTo(m.To, m.Stream, NoLinkTo(m.To)); break;
            case JoinNetwork: OnResume(); break;
            case RestNetwork: OnSuspend(); break;
            case LeaveNetwork m: OnLeave(m); break;
            case NetworkRouterProtocol.Rested: CloseLinks(); break;
            case LeaveOverdue: OnLeaveOverdue(); break;
            case RemotePeerProtocol.IEvent m when m is not RemotePeerProtocol.BinaryHeard
                && !_peers.IsCurrent(m.Peer, Sender): _log.Debug("{Event} of a retired actor ignored", m); break;
            case RemotePeerProtocol.SignalReady m: _signals.Send(m.Peer, m.Kind, m.Data); break;
            case RemotePeerProtocol.LinkOpened m: OnLinkOpened(m); break;
            case RemotePeerProtocol.LinkClosed m: OnLinkClosed(m); break;
            case RemotePeerProtocol.HandshakeFailed m: OnHandshakeFailed(m); break;
            case RemotePeerProtocol.HelloHeard m: OnHello(m); break;
            case RemotePeerProtocol.KeyMissed: _meshActor.Tell(new KeyMissed()); break;
            case RemotePeerProtocol.ProbeOverdue m: _members.Tell(m); break;
            case RemotePeerProtocol.HandoverHeard m: OnHandover(m); break;
            case RemotePeerProtocol.RecordsHeard m: _dht.Forward(new DhtProtocol.NeighbourSaid(m.Peer, m.Message)); break;
            case RemotePeerProtocol.BinaryHeard m: _meshActor.Tell(new BinaryArrived(_network, m.Peer, m.Bytes, m.Frame)); break;
            case RemotePeerProtocol.StreamHeard m: _meshActor.Tell(new StreamArrived(m.Stream)); break;
            case RemotePeerProtocol.MembersHeard m: _members.Tell(new MembersProtocol.Told(m.Peer, m.Told)); break;
            case NetworkRouterProtocol.NeighbourKeyLearned: CloseImpostors(); break;
            case MembersProtocol.Departed: OnDeparted(); break;
            case MembersProtocol.ProbeWanted m: Probe(m.Peer); break;
            case NetworkRouterProtocol.BeaconHeard m: OnBeacon(m); break;
            case NetworkRouterProtocol.WakeReceived: _topology.OnWake(); _decisions.Decide(); break;
            case NetworkRouterProtocol.BeaconRepeated m: _topology.OnDuplicateBeacon(m); break;
            case NetworkRouterProtocol.BeaconSent m: _topology.SentBeacon(m.Id); break;
            case ScoringProtocol.Misbehaved m: OnMisbehaved(m); break;
            case ScoringProtocol.DeservedWell m: _graylist.Credit(m); break;
            case ScoringProtocol.Yield m: _topology.OnGossip(m); break;
            case Terminated m when m.ActorRef.Equals(_router): Context.Stop(Self); break;
            case Terminated m: OnPeerActorGone(m.ActorRef); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef application, IActorRef signaling, NetworkMemory? memory = null) =>
        ActorFactory<NetworkActor>.Props(() => new NetworkActor(mesh, network, application, signaling, memory));

    /// <inheritdoc />
    protected override void PreStart()
    {
        _meshActor.Tell(new RecordsBegun(_network));
        _members.Tell(new MembersProtocol.Subscribe(Self));
        _decisions.Start(_random.NextDouble());
        _servers?.Review(_links.Table);
        if (_watch is null)
            return;
        _mesh.Roster?.Tell(new RosterProtocol.NetworkStarted(Self));
        ReviewServers(_mesh.Ports.Managed!.Roster);
    }

    /// <inheritdoc />
    protected override void PostStop() => _watch?.Stop();

    /// <inheritdoc />
    /// <remarks>
    /// A failed remote peer actor is stopped, and its link is re-established. The members and DHT actors restart, with the current
    /// link table in their mailbox; other members hold the DHT's records. A failure of any other child stops the network, which is rejoined.
    /// </remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => OnChildFailed(Sender));

    private protected override void OnFault() => _mesh.Fault.Set();

    private Directive OnChildFailed(IActorRef child)
    {
        if (child.Equals(_router) || child.Equals(_streams) || child.Path.Name == LanActorName || _servers?.Owns(child) == true)
            return Directive.Escalate;
        if (child.Equals(_members))
        {
            _members.Tell(new MembersProtocol.Subscribe(_dht));
            _members.Tell(new MembersProtocol.Subscribe(Self));
            _members.Tell(_links.Table);
            _hubReports.Repeat();
            return Directive.Restart;
        }

        if (!child.Equals(_dht))
            return Directive.Stop;
        _dht.Tell(_links.Table);
        _meshActor.Tell(new RecordsBegun(_network));
        return Directive.Restart;
    }

    private void OnPeerActorGone(IActorRef actor)
    {
        if (_peers.FindByActor(actor) is not { } remote)
            return;
        if (_links.Table.Contains(remote.Id))
            OnLinkClosed(new RemotePeerProtocol.LinkClosed(remote.Id, "", LinkReasons.InternalFault, OnPurpose: false, LeftNetwork: false));
        _topology.Failed(remote.Id, LinkReasons.InternalFault, []);
        Retire(remote.Id);
    }

    private void OnLinkOpened(RemotePeerProtocol.LinkOpened opened)
    {
        LinkRole role = _topology.Opened(opened.Peer);
        RemotePeer remote = _peers.GetOrAdd(opened.Peer);
        if (role != LinkRole.Peer)
            remote.Actor.Tell(new RemotePeerProtocol.TellLinks(0));      // the hello has to precede a leaf's interest
        if (opened.Link.IsProven)
            _mesh.Ports.PeerKeys.AddProvenOnLink(opened.Peer);
        _links.Open(remote, opened, role, _mesh.ClockOf(Context).UtcNow);
        CloseImpostors();
        _graylist.OnLinked(opened.Peer);
        _meshActor.Tell(new PeerJoined(_network, opened.Peer, opened.Link, opened.IsOutgoing) { Links = _links.Table });
        if (_isLeaving)
            remote.Actor.Tell(new RemotePeerProtocol.LeaveLink());
        _decisions.Decide();
        _counts.SendToNew(opened.Peer);
        _servers?.Review(_links.Table);
    }

    // A link can open without a proof before the key behind its id is known.
    private void CloseImpostors()
    {
        foreach (PeerId peer in _topology.Links)
        {
            if (_links.Table.Find(peer) is { Link.IsProven: false } link && _mesh.Ports.PeerKeys.IsProven(peer))
                link.Actor.Tell(new RemotePeerProtocol.CloseLink(MeshErrors.KeyMissing, Notify: true));
        }
    }

    private void OnLinkClosed(RemotePeerProtocol.LinkClosed closed)
    {
        _graylist.OnUnlinked(closed.Peer);
        _links.Close(closed);
        _signals.OnLinkClosed(closed.Peer);
        _meshActor.Tell(new PeerGone(_network, closed.Peer, closed.Kind, closed.Reason) { Links = _links.Table });
        _topology.Lost(closed.Peer, closed.OnPurpose);

        // The offer of a peer that has left and returned comes through the hub, so it can overtake the goodbye on its old link.
        bool hasReturned = _topology.State.Attempts.GetValueOrDefault(closed.Peer) is { IsOffer: false };
        if (closed.LeftNetwork && !hasReturned)
            _decisions.Perform(_topology.LeftNetwork(closed.Peer));
        else
            _lan?.Reintroduce();
        OnPeerDone(closed.Peer);
    }

    private void OnHandshakeFailed(RemotePeerProtocol.HandshakeFailed failed)
    {
        // The actor has been given another handshake since, which retiring it would end without the peer's knowledge.
        if (failed.Command != _peers.Find(failed.Peer)?.Handshakes)
            return;
        _peers.IntroduceNamed(failed.Try, _topology.IsKnown);
        _signals.NotifyFailed(failed.Peer, failed.Reason);
        if (failed.Reason == LinkReasons.SameComponent)
            _newcomers.Remove(failed.Peer);
        _lan?.OnHandshakeFailed(failed);
        _failures.Add(failed);
        _topology.Failed(failed.Peer, failed.Reason, failed.Try);
        OnPeerDone(failed.Peer);
    }

    private void OnPeerDone(PeerId peer)
    {
        Retire(peer);
        _servers?.OnPeerDone(peer);
        _servers?.Review(_links.Table);
        if (_isLeaving)
        {
            EndWhenEmpty();
            return;
        }

        _meshSignals.IntroduceMembers();
        _decisions.DecideSoon();
    }

    private void OnHello(RemotePeerProtocol.HelloHeard hello)
    {
        RemotePeer remote = _peers.GetOrAdd(hello.Peer);
        if (!remote.IsNative || remote.Agent != hello.Agent || !remote.Capabilities.SequenceEqual(hello.Capabilities))
        {
            if (!remote.IsNative)
                remote.Actor.Tell(new RemotePeerProtocol.TellLinks(_topology.AdvertisedLinks));
            remote.Capabilities = hello.Capabilities;
            remote.Agent = hello.Agent;
            _links.Identify(remote, hello.Agent);
            _meshActor.Tell(new PeerAgent(_network, hello.Peer, hello.Agent) { Links = _links.Table });
        }

        _topology.OnHello(hello, _signals.Prove(hello.Peer, hello.Capabilities).Contains(Capabilities.Server));
        _servers?.Review(_links.Table);
        _decisions.Arm();
    }

    private void OnHandover(RemotePeerProtocol.HandoverHeard handover)
    {
        _topology.HandedOver(handover.Peer, handover.Peers);
        _peers.IntroduceNamed(handover.Peers, _topology.IsKnown);
        _decisions.Decide();
    }

    private void OnMisbehaved(ScoringProtocol.Misbehaved report)
    {
        if (_graylist.Charge(report))
            _decisions.Arm();
    }

    private void OnBeacon(NetworkRouterProtocol.BeaconHeard received)
    {
        if (_topology.OnBeacon(received))
            _members.Tell(new MembersProtocol.MayHaveMerged { Leader = _topology.State.Component.Leader });
    }

    private void OnSignal(TakeSignal signal)
    {
        _signals.Receive(signal.Message, signal.By);
        if (signal.By is not null)
        {
            _newcomers.OnSignal(signal.Message);
            return;
        }

        _hubReports.OnSignal(signal.Message);
        _lan?.OnHubSignal(signal.Message);
        _servers?.OnHubSignal(signal.Message);
    }

    private void OnMembers(MembersProtocol.MembersChanged changed)
    {
        bool awaitedServer = _topology.AwaitsServer;
        _topology.OnMembers(changed);
        if (_topology.AwaitsServer != awaitedServer)
        {
            _servers?.Review(_links.Table);
            _decisions.DecideSoon();
        }

        _meshSignals.OnMembers(changed.Members);
        _newcomers.OnMembers(changed.Members);
        _lan?.OnMembers(changed);
        if (_mesh.Settings.NodeType == NodeType.Leaf)
            _signals.DiscoverServers(changed.Members);
    }

    // Each link closes by itself. This keeps the topology from offering new ones to removed members.
    private void OnRosterChanged(ManagedNetwork managed)
    {
        foreach (PeerId removed in _topology.State.Known.Keys.Where(peer => managed.Roster.RemovalOf(peer) is not null))
            _decisions.Perform(_topology.LeftNetwork(removed));
        ReviewServers(managed.Roster);
        _hubReports.Report();
        if (_topology.IsWaiting == managed.Admission.IsWaiting)
            return;
        _topology.IsWaiting = managed.Admission.IsWaiting;
        _lan?.Reintroduce();
        _decisions.Decide();
    }

    // The hub introduces only a few of the members that claim to be servers, so a leaf also knows the named ones by itself.
    private void ReviewServers(Roster roster)
    {
        if (_mesh.Settings.NodeType != NodeType.Leaf || roster == _reviewed)
            return;
        _reviewed = roster;
        ImmutableArray<PeerId> named = [.. roster.NamedServers.Select(server => server.Id)];
        _peers.IntroduceNamed(named, _topology.IsKnown);
        foreach (PeerId member in roster.Members.Select(member => member.Id).Where(member => named.Contains(member) || !roster.MayServe(member)))
            _topology.SetServer(member, isServer: named.Contains(member));
        _servers?.Review(_links.Table);
        _decisions.DecideSoon();
    }

    private void OnHub(HubAvailability hub)
    {
        _servers?.OnHubChanged();
        if (!hub.IsGone)
            _topology.OnHubJoined(hub.IsV030);
        _meshSignals.OnHub(hub);
        _hubReports.OnHub(hub);
        _lan?.OnHub(hub);
        bool hadNoPath = _topology.SignalsOnlyOverLinks;
        _topology.SignalsOnlyOverLinks = hub.IsGone && _lan is null && _bootstrap is null;
        _servers?.Review(_links.Table);
        if (hadNoPath && !hub.IsGone)
            _decisions.DecideSoon();
    }

    private void OnMeetNewcomers(MeetNewcomers meet)
    {
        if (_bootstrap is not null)
            Context.Stop(_bootstrap);
        _bootstrap = Context.ActorOf(BootstrapActor.Props(_mesh, _network, meet.Hub));
        _topology.SignalsOnlyOverLinks = false;
        Sender.Tell(new MeshProtocol.Done());
    }

    private void OnResume()
    {
        if (!_isSuspended)
            return;
        _isSuspended = false;
        _topology.IsPassive = _isLeaving;
        _router.Tell(new NetworkRouterProtocol.Wake());
        if (_topology.IsEmpty)
            _topology.Reset();      // known peers may be long gone; the hub introduces peers again
        _lan?.Reintroduce();
        _servers?.Review(_links.Table);
        _decisions.DecideSoon();
    }

    private void OnSuspend()
    {
        _topology.IsPassive = _isSuspended = true;
        _carryTo = null;
        _servers?.Review(_links.Table);
        _members.Tell(new MembersProtocol.Depart { IsFallback = true });
    }

    private void OnLeave(LeaveNetwork leave)
    {
        _topology.IsPassive = _isLeaving = true;
        _carryTo = leave.CarryTo;
        if (leave.AtOnce)
        {
            _router.Tell(new NetworkRouterProtocol.Rest(leave.CarryTo));
            _router.Tell(PoisonPill.Instance);
        }
        else
        {
            Timers.StartSingleTimer("leave", LeaveOverdue.Instance, _mesh.Settings.Link.LeaveTimeout);
            _members.Tell(new MembersProtocol.Depart());
        }
    }

    // If the network resumed in the meantime, announce this peer again.
    private void OnDeparted()
    {
        if (_topology.IsPassive)
            _router.Tell(new NetworkRouterProtocol.Rest(_carryTo));
        else
            _members.Tell(new MembersProtocol.Resume());
    }

    private void CloseLinks()
    {
        _decisions.Perform([.. _topology.Attempts.Select(peer => new TopologyEffect.Abandon(peer, LinkReasons.LeftNetwork))]);
        foreach (PeerId peer in _topology.Links)
            _peers.Find(peer)!.Actor.Tell(new RemotePeerProtocol.LeaveLink());
        Timers.StartSingleTimer("leave", LeaveOverdue.Instance, _mesh.Settings.Link.LeaveTimeout);
        if (_isLeaving)
            EndWhenEmpty();
    }

    private void EndWhenEmpty()
    {
        if (_topology.IsEmpty)
            _router.Tell(PoisonPill.Instance);
    }

    private void OnLeaveOverdue()
    {
        if (_isLeaving)
            _router.Tell(PoisonPill.Instance);
    }

    private void Retire(PeerId peer)
    {
        if (!_topology.HasLinkOrHandshake(peer))
            _peers.Retire(peer);
    }

    private void ForwardTo(PeerId neighbour, RemotePeerProtocol.ICommand command, object otherwise)
    {
        if (_topology.IsLinked(neighbour) && _peers.Find(neighbour) is { } remote)
            remote.Actor.Forward(command);
        else
            Sender.Tell(otherwise);
    }

    private sealed class LeaveOverdue : IDeadLetterSuppression
    {
        public static readonly LeaveOverdue Instance = new();
    }

    // A leaf has few links, and reopening them all would add to the load of a congested server.
    // A new link first carries the member list. On a slow line that delays every answer, and its replacement would only start over.
    private void Probe(PeerId peer)
    {
        if (!_topology.IsLinked(peer))
            return;
        bool isEstablished = _topology.State.Links.TryGetValue(peer, out OpenLink? link)
            && _mesh.ClockOf(Context).Now.ToCore() - link.OpenedAt >= NewLinkPeriod;
        _peers.Find(peer)?.Probe(allowsSlowLine: !isEstablished);
    }
}
