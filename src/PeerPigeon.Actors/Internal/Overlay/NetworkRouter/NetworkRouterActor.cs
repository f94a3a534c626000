using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Compatibility.Api;
using PeerPigeon.Actors.Compatibility.Legacy;
using PeerPigeon.Actors.Internal.Base.Access;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Diagnostics;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Sending;
using PeerPigeon.Actors.Internal.Overlay.Datagrams;
using PeerPigeon.Actors.Internal.Overlay.NetworkRouter;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Actors.Internal.Overlay.OnDemand;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors;

/// <summary>Receives, forwards and sends all gossip frames of one network (docs/architecture.md, "Four flows").</summary>
/// <remarks>
/// An incoming frame is checked for its network first, then for duplicates, TTL and loops, and is then delivered once and forwarded. An outgoing
/// publication is stamped with this network, signed and sent, or waits in the outbox while there is no link.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class NetworkRouterActor : GuardedActor, IWithTimers
{
    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly IActorRef _meshActor;
    private readonly ILoggingAdapter _log;
    private readonly Dictionary<string, IActorRef> _handlers = new(StringComparer.Ordinal);
    private readonly NetworkMemory _memory;
    private readonly ManagedNetwork? _managed;
    private readonly ActorClock _clock;
    private readonly OwnFrames _frames;
    private readonly Neighbours _neighbours = new();
    private readonly RelayCredit _credit;
    private readonly RoutingZone _zone;
    private readonly KnownRoutes _routes;
    private readonly FrameChecks _checks;
    private readonly BeaconFlood _beacons;
    private readonly GossipRelay _gossip;
    private readonly NextHops _nextHops;
    private readonly RoutedFrames _routed;
    private readonly MemberInquiries _members;
    private readonly RouteSearches _searches;
    private readonly UnicastSender _unicast;
    private readonly UnicastDispatcher _dispatcher;
    private readonly LegacyEncryption _legacyEncryption;
    private readonly MessageEncryption _encryption;
    private readonly DirectMessages _direct;
    private readonly ReceivedMessages _received;
    private readonly TrackedBroadcasts _tracked;
    private readonly Confirmations _confirmations;
    private readonly PublisherBackpressure _backpressure;
    private readonly Backlog _backlog;
    private readonly OwnBroadcasts _broadcasts;
    private readonly WaitingPublications _waiting;
    private LinkTable _links = LinkTable.Empty;
    private IActorRef? _globalRouter;
    private bool _isSwitching;
    private bool _hasLoggedOutdatedKey;

    /// <summary>Creates a router without links.</summary>
    /// <param name="mesh">The local peer's identity, settings and counters.</param>
    /// <param name="network">The network whose frames this router handles.</param>
    /// <param name="application">Receives <see cref="Deliver"/>.</param>
    /// <param name="memory">The state left by an earlier router of this network, or null.</param>
    public NetworkRouterActor(MeshContext mesh, NetworkName network, IActorRef application, NetworkMemory? memory)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        _log = mesh.LogOf(Context);
        _mesh = mesh;
        _network = network;
        _meshActor = application;
        Random random = mesh.Ports.NewRandom();
        _clock = new(this, mesh.ClockOf(Context));
        _memory = memory ?? new(mesh.Settings.Router, _clock.Now);
        _frames = new(mesh, network, _memory, _neighbours, random, _clock);
        _credit = new(mesh.Settings.Topology, _neighbours, Context.Parent);
        LinkQueues queues = mesh.Sending.Queues;
        _zone = new(mesh.Self, queues, _clock);
        _routes = new(mesh, _neighbours, _zone, _clock);
        _checks = new(mesh, _memory, _routes, _clock);
        _beacons = new(mesh, _neighbours, _frames, _clock, Context.Parent);
        _backpressure = new(mesh.Settings, _neighbours, _clock, peer => MeshLog.PublisherThrottled.To(_log, network, LabelOf(peer)));
        _backlog = new(mesh, network, _neighbours, _backpressure, _clock, _log);
        MissedBroadcasts missed = new(mesh, network, _neighbours, application, _clock);
        _gossip = new(mesh, _neighbours, _routes, _beacons, _credit, _memory.Frames, _backlog, missed, queues, random, _clock, Context.Parent);
        _nextHops = new(_neighbours, _routes);
        _routed = new(mesh, _neighbours, _routes, _nextHops, queues, _frames, _clock, Context.Parent);
        _members = new(() => _handlers.GetValueOrDefault(Subtypes.Member));
        _searches = new(mesh, _neighbours, _routes, _frames, _gossip, queues, _members, _clock);
        _managed = mesh.ManagedIn(network);
        PairEncryption? pairs = _managed is null ? null : new(mesh, _managed, network);
        _unicast = new(mesh, _neighbours, _nextHops, _frames, _routed, _searches, pairs);
        _dispatcher = new(mesh, network, _neighbours, Context.Parent, _clock, pairs);
        _legacyEncryption = new(mesh, _memory.LegacyKeys, _frames, _neighbours, _clock);
        _encryption = new(mesh, network, _neighbours, _legacyEncryption, _clock);
        _direct = new(mesh, _neighbours, _routes, _frames, _routed, _searches, queues, _members, _backpressure, _encryption, _clock);
        _received = new(mesh.Counters.Routing, _memory, _encryption, _routed, application, _clock);
        _tracked = new(mesh.Settings.Gossip, network, _clock);
        _confirmations = new(mesh, _frames, _routed, random, _clock);
        _broadcasts = new(mesh, _frames, _gossip, _tracked, _backpressure, _encryption, _clock);
        _waiting = new(mesh, network, _clock);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RouteFrame m when m.Frame.Network != _network: OnForeignNetwork(m); break;
            case RouteFrame m when _managed is not null && !IsAmongMembers(m.Frame, _managed.Roster): Drop(DropReason.Forbidden, m.Inbound); break;
            case RouteFrame m when _neighbours.Find(m.Via) is { IsGraylisted: true }: OnGraylistedFrame(m); break;
            case RouteFrame m: OnRoute(m); break;
            case PublishBroadcast { Bridge: null } m when _globalRouter is { } router: router.Forward(new GlobalRouterProtocol.Escalated(m)); break;
            case PublishDirect m when _globalRouter is { } router: router.Forward(new GlobalRouterProtocol.Escalated(m)); break;
            case PublishCarried m: Publish(m.Publication, Sender); break;
            case IPublication m: Publish(m, Sender); break;
            case PublishBeacon: Sender.Tell(new BeaconSent(_beacons.Send(_clock.Now))); break;
            case PublishWake: _beacons.Wake(); break;
            case Escalate m: OnEscalate(m); break;
            case ReturnHome: OnReturnHome(); break;
            case Rest m: OnRest(m); break;
            case LinkTable m: OnLinks(m); break;
            case OnDemandProtocol.LinksChanged m: OnLinks(m); break;
            case AttachLink or DetachLink or MarkOurs: OnLinks(_links.Apply(message)); break;
            case Serve { Subtype: Unicast.Subtype } m: _dispatcher.Records = m.Server; break;
            case Serve m: _handlers[m.Subtype] = m.Server; break;
            case Unicast m when _managed?.Roster.IsMember(m.To) == false: break;
            case Unicast m: _unicast.Send(m); break;
            case SendRouted m: _unicast.Send(m); break;
            case MembersProtocol.MembersChanged m: OnMembers(m); break;
            case OnDemandProtocol.ILinkRequest m: Context.Parent.Tell(m); break;
            case MembersProtocol.Need m: _handlers.GetValueOrDefault(Subtypes.Member)?.Tell(m); break;
            case LinkRecordsReceived m: OnLinkRecords(m); break;
            case LearnRoute m: OnAnnounced(m); break;
            case ConfirmRoute m: _routes.Learn(m); break;
            case SignSeparately m:
                _memory.SignsSeparatelyUntil = m.Until > _memory.SignsSeparatelyUntil ? m.Until : _memory.SignsSeparatelyUntil;
                break;
            case FrameTaken m: _routed.OnTaken(m.Frame, m.Peer); break;
            case MessageReceived m: _routed.OnReceived(m.Message, m.Peer); break;
            case FrameRefused m: _routed.OnRefused(m.Frame, m.Peer); break;
            case Flood m: OnFlood(m); break;
            case ScoringProtocol.Silence m: OnGraylist(m); break;
            case TakeNotice { Notice: LinkControl.Zone zone } m: _zone.Receive(m.From, zone); break;
            case TakeNotice m when _neighbours.Find(m.From) is { IsGraylisted: true }: _mesh.Counters.Drop(DropReason.Silenced); break;
            case TakeNotice m: _gossip.OnNotice(m.From, m.Notice); break;
            case Wake: _gossip.Resume(); break;
            case LinkCongested m: _backpressure.OnCongested(m.Peer); break;
            case LinkBlocked m: _backlog.OnBlocked(m); break;
            case FetchBacklog m: Sender.Tell(new RemotePeerProtocol.BacklogFetched(_backlog.Serve(m))); break;
            case LinkClear m: _backpressure.OnClear(m.Peer); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the actor's <see cref="Akka.Actor.Props"/>.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef application, NetworkMemory? memory = null) =>
        ActorFactory<NetworkRouterActor>.Props(() => new NetworkRouterActor(mesh, network, application, memory));

    // A fault in the router ends the whole network.
    private protected override void OnFault() => _mesh.Fault.Set();

    /// <inheritdoc />
    protected override void PostStop()
    {
        _broadcasts.Flush();
        _backlog.Flush();
        PublishFailed reason = StopFailure();
        _waiting.FailAll(reason);
        _tracked.EndAll();
        _direct.FailAll(reason);
        _backpressure.ReleaseAll();
    }

    private PublishFailed StopFailure() => (_mesh.Fault.IsSet, _isSwitching) switch
    {
        (true, _) => new(
            MeshErrors.Internal,
            $"network '{_network}' is restarting after an internal error, and the message may not have been sent; send it again"),
        (_, true) => new(
            MeshErrors.NetworkChanged,
            $"the peer left network '{_network}' before the send completed; send the message again in the current network"),
        _ => new(MeshErrors.NotConnected, $"the mesh left network '{_network}' before the send completed; connect first"),
    };

    private void Publish(IPublication command, IActorRef replyTo)
    {
        if (_neighbours.Count == 0)
            _waiting.Add(command, replyTo);
        else if (command is PublishDirect direct)
            _direct.Send(direct, replyTo);
        else
            _broadcasts.Send((PublishBroadcast)command, replyTo);
    }

    // Home has too few peers, so messages published here are sent in the global network instead
    // (docs/architecture.md, "A switch, state by state").
    private void OnEscalate(Escalate escalate)
    {
        _broadcasts.Flush();
        _globalRouter = escalate.GlobalRouter;
        foreach ((IPublication command, IActorRef replyTo) in _waiting.TakeCarried())
            _globalRouter.Tell(new GlobalRouterProtocol.Escalated(command), replyTo);
    }

    private void OnReturnHome()
    {
        _globalRouter?.Tell(new GlobalRouterProtocol.EscalationEnded(_network));
        _globalRouter = null;
    }

    private void OnRest(Rest rest)
    {
        _broadcasts.Flush();
        _backlog.Flush();
        if (rest.CarryTo is not null)
        {
            _isSwitching = true;
            foreach ((IPublication command, IActorRef replyTo) in _waiting.TakeCarried())
                rest.CarryTo.Tell(new GlobalRouterProtocol.CarriedHome(command), replyTo);
        }

        Sender.Tell(new Rested());
    }

    private void OnLinks(LinkTable links)
    {
        foreach (LinkChange change in links.ChangesSince(_links))
        {
            switch (change)
            {
                case LinkChange.Opened: OnAttach(change.Entry); _legacyEncryption.OnAttached(change.Entry.Peer); break;
                case LinkChange.Identified m: OnIdentified(m); break;
                case LinkChange.Closed: OnDetach(change.Entry); break;
            }
        }

        _links = links;
    }

    private void OnLinks(OnDemandProtocol.LinksChanged links)
    {
        _nextHops.OnDemandLinks = links.Links;
        if (links.Links.ContainsKey(links.Changed))
            _searches.OnActivity(links.Changed);
        else if (!_neighbours.Contains(links.Changed))
            _checks.Forget(links.Changed);
    }

    private string LabelOf(PeerId peer) =>
        MemberLabel.Of(peer, _members.List?.Members.FirstOrDefault(member => member.Id.SameBytes(peer))?.Profile?.Name);

    private void OnMembers(MembersProtocol.MembersChanged list)
    {
        _dispatcher.Members = list.Members;
        _members.List = list;
        _gossip.OnMembers(list.Estimate);
        _direct.OnMembers();
    }

    private void OnAttach(LinkEntry attach)
    {
        Forget(_neighbours.Remove(attach.Peer));
        _neighbours.Add(new Neighbour(attach.Peer, attach.Actor, _clock.Now) { IsSealed = attach.IsSealed, Role = attach.Role });
        while (_neighbours.Count > 0 && _waiting.TryTake(out (IPublication Command, IActorRef Asker) first))
            Publish(first.Command, first.Asker);
    }

    private void OnIdentified(LinkChange.Identified link)
    {
        if (_neighbours.SetCapabilities(link.Entry.Peer, link.Capabilities) is { } lazy)
            _gossip.Begin(lazy);
        if (_neighbours.Find(link.Entry.Peer) is { } neighbour)
            _zone.Add(neighbour);
    }

    private void OnDetach(LinkEntry detach)
    {
        _broadcasts.Flush();
        Forget(_neighbours.Remove(detach.Peer));
        _routes.ForgetNeighbour(detach.Peer);
        _routed.Reroute(detach.Peer);
        _credit.Forget(detach.Peer);
        _checks.Forget(detach.Peer);
        _backpressure.OnClear(detach.Peer);
    }

    private void Forget(Neighbour? gone)
    {
        if (gone is null)
            return;
        _backlog.Forget(gone);
        _zone.Remove(gone);
        if (gone.Slot == LinkSet.None)
            return;
        _gossip.Forget(gone.Slot);
        _beacons.Forget(gone.Slot);
    }

    private void OnGraylist(ScoringProtocol.Silence command)
    {
        if (_neighbours.Find(command.Peer) is { } neighbour)
            neighbour.IsGraylisted = command.IsSilenced;
    }

    private void OnFlood(Flood flood)
    {
        GossipFrame frame = _frames.Make(flood.Subtype, flood.Content);
        _gossip.Publish(frame);
        if (flood.Echo)
            Sender.Tell(new Flooded(frame));
    }

    private void OnAnnounced(LearnRoute route)
    {
        _routes.Learn(route);
        _searches.OnActivity(route.Origin);
        if (route.Timestamp is { } timestamp)
            _memory.Frames.OnAnnounced(route.Origin, route.Incarnation, timestamp);
        _direct.OnAnnounced(route.Origin);
        if (_neighbours.HasUnsealedLink(route.Origin))
            Context.Parent.Tell(new NeighbourKeyLearned());
    }
}
