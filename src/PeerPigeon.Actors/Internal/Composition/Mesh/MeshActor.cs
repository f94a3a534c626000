using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Compatibility.Api;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Serialization;
using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Actors.Internal.Composition.Actors;
using PeerPigeon.Actors.Internal.Composition.Calls;
using PeerPigeon.Actors.Internal.Composition.Mesh;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Files;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Actors.Internal.Overlay.Lan;
using PeerPigeon.Actors.Internal.Overlay.Managed;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Actors.Internal.Overlay.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The root actor of one local peer. It handles the API's commands, owns the status, and supervises the peer's other actors (docs/architecture.md).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MeshActor : GuardedActor, IWithUnboundedStash
{
    private static readonly FallbackStatus NotWatched = new(FallbackPhase.Home, HomePeers: null, Since: null, NextCheck: null);

    private readonly MeshContext _mesh;
    private readonly MeshClock _clock;
    private readonly MeshView _view;
    private readonly bool _unlisted;
    private readonly ILoggingAdapter _log;
    private readonly IActorRef _signaling;
    private readonly IActorRef _networks;
    private readonly NetworkDispatch _dispatch;
    private readonly IActorRef _fallback;
    private readonly IActorRef _storage;
    private readonly IActorRef _durable;
    private readonly IActorRef _messaging;
    private readonly IActorRef _globalRouter;
    private readonly IActorRef _monitor;
    private readonly ApplicationHandlers _handlers;
    private readonly Random _random;
    private readonly MeshReport _report;
    private readonly Deliveries _deliveries;
    private readonly RecordSubscriptions _subscriptions;
    private readonly List<IActorRef> _disconnectCallers = [];
    private ImmutableArray<Uri> _hubs;
    private NetworkProtocol.SpareHubs _spares = NetworkProtocol.SpareHubs.None;
    private bool _waitsWithLeaves;
    private bool _leaving;
    private bool _isAloneAtHub;
    private int _onlyLegacyPeers;
    private bool _isRestarting;
    private bool _isRecovering;
    private long _allowRequested;     // number of the last Allow sent to the fallback supervisor
    private long _allowConfirmed;       // number of the last Allow that it confirmed

    /// <summary>Starts disconnected.</summary>
    /// <param name="mesh">The identity and settings of the local peer.</param>
    /// <param name="view">Exposes the status and raises the events.</param>
    /// <param name="unlisted">Whether hubs leave its home network out of their lists.</param>
    public MeshActor(MeshContext mesh, MeshView view, bool unlisted) : this(mesh, view, unlisted, new RetainedState())
    {
    }

    private MeshActor(MeshContext mesh, MeshView view, bool unlisted, RetainedState retained)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ArgumentNullException.ThrowIfNull(view);
        _log = mesh.LogOf(Context);
        _clock = mesh.ClockOf(Context);
        mesh = mesh.WithOwnFaultFlag();
        _view = view;
        _unlisted = unlisted;
        _subscriptions = retained.Subscriptions;
        _hubs = mesh.Hubs;
        view.SetCounters(mesh.Counters);
        view.Documents.Settings = mesh.Settings.Documents;
        view.Serializer.Log.WriteTo(_log);
        view.IgnoredOptions.Log.WriteTo(_log);
        view.Streams.TrySetResult(new StreamContext(mesh, _clock, Context.System.Scheduler, _log));
        _random = mesh.Ports.NewRandom();
        _handlers = new(mesh, view.Handlers, _log);
        _report = new(view, _handlers, _log);
        _deliveries = new(mesh, view, retained.Bridged ??= new(mesh, _clock), _log);
        view.MemberTable = new(mesh, view, _clock);
        mesh = mesh with { Monitor = _monitor = Context.ActorOf(MonitorActor.Props(mesh, view), "monitor") };
        _signaling = Context.ActorOf(SignalingActor.Props(mesh, retained.Hub), "signaling");
        NetworkName home = Status.OriginalNetworkName;
        StorageProblems problems = new(view, _monitor);
        Props? standIn = mesh.Ports.StandIn?.Storage(mesh, home);
        _storage = Context.ActorOf(standIn ?? StorageActor.Props(mesh, view, home, problems), "storage");
        view.Documents.Actor = _storage;
        _messaging = Context.ActorOf(MessagingActor.Props(mesh, view), "messaging");
        view.Queue.Messaging = _messaging;
        _durable = standIn is null ? Context.ActorOf(DurableActor.Props(Context.System, mesh, view, home, _storage, problems), "durable") : _storage;
        view.Queue.Durable = _durable;
        IActorRef? roster = mesh.Ports.Managed is { } managed ? Context.ActorOf(RosterActor.Props(mesh, managed, view.Overlay), "roster") : null;
        _mesh = mesh = mesh with
        {
            Receivers = mesh.Receivers.SetItem(UnicastKind.Session, _messaging).SetItem(UnicastKind.Document, _storage), Roster = roster,
        };
        _networks = Context.ActorOf(NetworksActor.Props(mesh, _signaling, retained.Networks), "networks");
        _dispatch = new(_networks, Self);
        _globalRouter = Context.ActorOf(GlobalRouterActor.Props(mesh, _networks), "global-router");
        _fallback = Context.ActorOf(FallbackSupervisorActor.Props(mesh, _networks, _signaling, _globalRouter), "fallback");
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NetworkRouterProtocol.Deliver m: _deliveries.Deliver(m, Sender); break;
            case MessagingProtocol.ICommand: _messaging.Forward(message); break;
            case RosterProtocol.Administer or RosterProtocol.PollMembers: _mesh.Roster!.Forward(message); break;
            case NetworkProtocol.ToRouter m: _dispatch.Send(m, Sender); break;
            case NetworkProtocol.ToDht m: _dispatch.Send(m, Sender); break;
            case NetworkProtocol.Located m: _dispatch.OnLocated(m); break;
            case ICommand when MustWait: Stash.Stash(); break;
            case QueueCallCollector.Batch: _durable.Forward(message); break;
            case ListNetworks: OnListNetworks(); break;
            case ConnectMesh m: OnConnect(m); break;
            case DisconnectMesh: OnDisconnect(); break;
            case ChangeNetwork m: OnChangeNetwork(m); break;
            case AllowFallback m: OnAllowFallback(m); break;
            case UseDht { Command: DhtProtocol.Unsubscribe m }: SendAll(_subscriptions.End(m)); break;
            case ICommand m: OnCall(m); break;
            case FallbackProtocol.Assessed m when IsConnected: OnAssessed(m); break;
            case FallbackProtocol.Assessed: break;
            case FallbackProtocol.Switched m: OnSwitched(m); break;
            case FallbackProtocol.Allowed m when Sender.Equals(_fallback): OnAllowed(m.Number); break;
            case SignalingProtocol.SignalHeard m: OnSignal(m); break;
            case SignalingProtocol.HubConnecting m: _report.On(m); break;
            case SignalingProtocol.HubJoined m: OnHubJoined(m); break;
            case SignalingProtocol.HubMoved m: _fallback.Tell(m); break;
            case SignalingProtocol.HubLost m:
                _networks.Tell(new NetworkProtocol.HubAvailability(IsGone: true));
                _fallback.Tell(m);
                _report.On(m);
                _monitor.Tell(m);
                PublishSpares();
                break;
            case SignalingProtocol.SetHubs m: _signaling.Tell(m); _hubs = m.Hubs; PublishSpares(); break;
            case LanProtocol.Counted m: OnLanCounted(m); break;
            case SignalingProtocol.HubLeft: _networks.Tell(new NetworkProtocol.LeaveAll()); break;
            case NetworkProtocol.AllLeft: OnAllLeft(); break;
            case NetworkProtocol.NetworkReset m: OnNetworkReset(m); break;
            case NetworkProtocol.RecordsBegun m: OnRecordsBegun(m.Network); break;
            case NetworkProtocol.PeerJoined m: OnLinks(_view.Overlay.LinksOf(m.Network).Apply(m, _clock.UtcNow)); break;
            case NetworkProtocol.PeerGone m: OnLinks(_view.Overlay.LinksOf(m.Network).Apply(m)); break;
            case NetworkProtocol.PeerAgent m: _report.On(_view.Overlay.LinksOf(m.Network).Apply(m)); break;
            case NetworkProtocol.KeyMissed: _report.ReportMissingKey(); break;
            case NetworkProtocol.PeersCounted m: OnCounted(m); break;
            case NetworkProtocol.PeersUnreachable m: _report.On(m); break;
            case MembersProtocol.MembersChanged m: NotifyStorage(m.Network, m); _report.On(m); _messaging.Tell(m); _monitor.Tell(m); break;
            case NetworkRouterProtocol.Missed m: OnMissed(m.Messages); break;
            case NetworkProtocol.BinaryArrived m: _deliveries.Deliver(m); break;
            case NetworkProtocol.StreamArrived m: _deliveries.Deliver(m.Stream); break;
            case Recover: OnRecover(); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc />
    public IStash Stash { get; set; } = null!;

    private MeshStatus Status => _report.Status;

    private bool IsConnected => Status.IsActive && !_leaving;

    // Commands wait, in order, until the supervisor has confirmed whether the global network may be used.
    private bool MustWait => _isRecovering || _allowConfirmed < _allowRequested;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh, MeshView view, bool unlisted)
    {
        RetainedState retained = new();
        return ActorFactory<MeshActor>.Props(() => new MeshActor(mesh, view, unlisted, retained));
    }

    /// <inheritdoc />
    /// <remarks>A failure of the networks actor restarts the whole mesh. Other children restart on their own and retain their inputs.</remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        error => Sender.Equals(_networks) ? Directive.Escalate : Akka.Actor.SupervisorStrategy.DefaultDecider.Decide(error));

    private protected override void OnFault() => _mesh.Fault.Set();

    /// <inheritdoc />
    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        OnAllLeft();      // completes a pending disconnect, since all children stop now
        base.PreRestart(reason, message);
    }

    /// <inheritdoc />
    /// <remarks>
    /// The mailbox may still hold events from the previous children, about links that are gone. Commands are stashed until those are processed.
    /// </remarks>
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _isRecovering = true;
        Self.Tell(Recover.Instance);
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        if (!_isRestarting)
            _view.Ending.End();
    }

    // After a fault all links are gone. The application still wants to be connected.
    private void OnRecover()
    {
        _isRecovering = false;
        Stash.UnstashAll();
        _view.Overlay.ForgetMembers(Status.NetworkName);
        _view.Overlay.ForgetMembers(Status.OriginalNetworkName);
        _report.UnlinkAll(LinkReasons.InternalFault);
        if (!Status.IsActive)
            return;
        NetworkName home = Status.OriginalNetworkName;
        JoinHome();
        Move($"restarting in '{home}': internal error", AtHome(Status) with { Connected = false });
        Watch(Status.SignalingUrl);
    }

    private void OnMissed(MessagesMissed missed)
    {
        _mesh.Counters.Gossip.CountMissed(missed.Count);
        MeshLog.MessagesMissed.To(_log, missed.Count, _view.Overlay.LabelOf(missed.Origin), missed.NetworkName);
        _handlers.Enqueue(() => _view.Raise(missed));
    }

    private void OnCall(ICommand call)
    {
        try
        {
            if (call is SendDirect direct)
                call = new SendJson(direct.To, ApplicationJson.Write(direct.Content), direct.Options);
            Route(call, CallNetworks.NetworkOf(call, Status));
        }
        catch (MeshException error)
        {
            Sender.Tell(new Refused(error.Code, error.Message));
        }
    }

    private void Route(ICommand call, NetworkName network)
    {
        switch (call)
        {
            case UseStorage m: OnUseStorage(m); break;
            case var _ when (SendRefusals.OfPolicy(call, _mesh.ManagedIn(network)) ?? SendRefusals.Of(call, Status, IsConnected)) is { } refused:
                Sender.Tell(refused);
                break;
            case UseDht { Command: DhtProtocol.Subscribe subscribe } m: OnSubscribe(subscribe, m.HomeOnly, network); break;
            case UseDht m: _dispatch.Send(new NetworkProtocol.ToDht(network, m.Command), Sender); break;
            case SendBroadcast { Options.Group: { } group } m: OnSendToGroup(m, group); break;
            case SendBroadcast m: Publish(new NetworkRouterProtocol.PublishBroadcast(Subtypes.Chat, RawJson.FromString(m.Content), m.Options)); break;
            case SendJson m: Publish(new NetworkRouterProtocol.PublishDirect(m.To, m.Content, m.Options)); break;
            case TellOn m: Publish(new NetworkRouterProtocol.PublishBroadcast(m.Subtype, m.Content, SendOptions.Default, m.Trail)); break;
            case SendBytes m: _networks.Forward(new NetworkProtocol.SendBinaryTo(network, m.To, m.Bytes)); break;
            case MeetNewcomers m: _networks.Forward(new NetworkProtocol.MeetNewcomers(network, m.Hub)); break;
            case SendStream m: _networks.Forward(new NetworkProtocol.OpenStreamTo(network, m.To, m.Stream)); break;
            default: Unhandled(call); break;
        }
    }

    private void OnUseStorage(UseStorage call)
    {
        if (call.Command is StorageProtocol.AwaitCopies && _view.Overlay.AwaitsServer)
            _networks.Tell(new NetworkProtocol.MembersWanted(Members: null));
        IActorRef owner = DurableActor.Handles(call) ? _durable : _storage;
        owner.Forward(call);
    }

    private void OnSendToGroup(SendBroadcast command, string group)
    {
        if (!_view.Groups.TryFind(group, out Transport.GroupKey? key))
        {
            Sender.Tell(new Refused(MeshErrors.NotEncrypted, $"this peer has no key for group '{group}'; call AddGroupKey first"));
            return;
        }

        string from = _mesh.Ports.Key is { } own ? Transport.BrowserCipher.SigningKeyOf(own) : "";
        RawJson content = key.Seal(RawJson.FromString(command.Content), from, _clock.UnixTime, _random);
        Publish(new NetworkRouterProtocol.PublishBroadcast(Subtypes.Encrypted, content, command.Options));
    }

    // Messages always enter at the home router, which escalates them in order with those that wait in its outbox.
    private void Publish(NetworkRouterProtocol.IPublication publication) =>
        _dispatch.Send(new NetworkProtocol.ToRouter(Status.OriginalNetworkName, publication), Sender);

    private void NotifyStorage(NetworkName network, object fact)
    {
        if (network == Status.OriginalNetworkName)
            NotifyStorage(fact);
    }

    // The storage actor comes first, so that it knows of a new home network before the durable actor asks for its documents.
    private void NotifyStorage(object fact)
    {
        _storage.Tell(fact);
        _durable.Tell(fact);
    }

    private void OnLinks(LinkTable links)
    {
        NotifyStorage(links.Network, links);
        _fallback.Tell(links);
        _report.On(links);
        _messaging.Tell(links);
    }

    private void OnNetworkReset(NetworkProtocol.NetworkReset reset)
    {
        if (reset.Network == Status.OriginalNetworkName)
        {
            _dispatch.Close();
            _view.Overlay.AwaitsServer = false;
        }

        _fallback.Tell(reset);
        _report.Forget(reset.Network, reset.Reason);
        _monitor.Tell(reset);
    }

    private void OnCounted(NetworkProtocol.PeersCounted counted)
    {
        _report.On(counted);
        if (counted.Network != Status.OriginalNetworkName)
            return;
        if (_onlyLegacyPeers != counted.OnlyLegacyPeers)
        {
            _onlyLegacyPeers = counted.OnlyLegacyPeers;
            CountHome();
        }

        if (_waitsWithLeaves != counted.WaitsWithLeaves)
            _fallback.Tell(counted);
        bool hasChanged = _view.Overlay.AwaitsServer != counted.AwaitsServer;
        _waitsWithLeaves = counted.WaitsWithLeaves;
        _view.Overlay.AwaitsServer = counted.AwaitsServer;
        if (hasChanged)
            _monitor.Tell(new MonitorProtocol.Review());
    }

    private void PublishSpares()
    {
        ImmutableArray<Uri> spares = Status is { Connected: true, SignalingUrl: { } hub } && _hubs.IndexOf(hub) is >= 0 and var index
            ? _hubs[(index + 1)..]
            : [];
        if (!spares.SequenceEqual(_spares.Hubs))
            _networks.Tell(_spares = new(spares, _unlisted));
    }

    private void OnRecordsBegun(NetworkName network)
    {
        if (IsConnected && network == Status.OriginalNetworkName)
            _dispatch.Synchronize(network);
        if (network == Status.OriginalNetworkName)
            _storage.Tell(new StorageProtocol.RouterStarted());
        SendAll(_subscriptions.In(network));
    }

    private void OnSubscribe(DhtProtocol.Subscribe subscribe, bool homeOnly, NetworkName network)
    {
        subscribe = subscribe with { Changed = _handlers.WrapSubscriber(subscribe.Changed) };
        if (_subscriptions.TryAdd(subscribe, homeOnly, network, _mesh.Settings.Dht.Watches) is { } command)
            _dispatch.Send(command, Sender);
        else
            Sender.Tell(
                new Refused(MeshErrors.Busy, $"{_mesh.Settings.Dht.Watches} keys (dht.watches) are already watched; end some subscriptions first"));
    }

    private void SendAll(IEnumerable<NetworkProtocol.ToDht> commands)
    {
        foreach (NetworkProtocol.ToDht command in commands)
            _dispatch.Send(command, ActorRefs.NoSender);
    }

    private void OnConnect(ConnectMesh command)
    {
        Uri? hub = command.Hub ?? Status.SignalingUrl;
        if (RefusalOf(hub) is { } refused)
        {
            Sender.Tell(refused);
            return;
        }

        if (!Status.IsActive)
        {
            WarnOfName(Status.OriginalNetworkName);
            JoinHome();
            _storage.Tell(new StorageProtocol.Connecting());      // before the reply, so that the next read already waits
        }

        _view.Overlay.IsHubLost = hub is null;
        _waitsWithLeaves = _waitsWithLeaves && Status.IsActive;
        Watch(hub);
        _report.Change(
            MeshStatusChange.Connecting,
            hub is null ? "looking for members in the LAN" : $"connecting to {WebSocketSignalingConnector.Describe(hub)}",
            Status with { SignalingUrl = hub, IsActive = true, Connected = false });
        Sender.Tell(new Done());
    }

    private Refused? RefusalOf(Uri? hub)
    {
        if (hub is null && _mesh.Ports.Lan is null)
            return new(MeshErrors.NoSignalingUrl, "no hub to connect to; set SignalingUrl or LanDiscovery, or pass a URL");
        if (hub is not null && _mesh is { Ports: { Lan: not null, Networks: null }, NetworkSecret: null }
            && LanSettings.HasToken(_view.HubTokens.Restore(hub)))
        {
            return new(MeshErrors.BadCommand, LanSettings.BypassesToken);
        }

        return _leaving ? new(MeshErrors.Busy, "the mesh is disconnecting; connect again when that is done") : null;
    }

    private void OnAssessed(FallbackProtocol.Assessed assessed)
    {
        _report.On(assessed);
        _isAloneAtHub = StorageProtocol.HomeCounted.Of(assessed).IsAlone;
        CountHome();
    }

    // The fallback never sees what LAN discovery finds, only the links that result.
    private void OnLanCounted(LanProtocol.Counted counted)
    {
        _view.Overlay.ExpectsLanPeers = counted.IsSearching || counted.Peers > 0;
        _report.On(counted);
        CountHome();
    }

    private void CountHome()
    {
        bool isLanEmpty = !_view.Overlay.ExpectsLanPeers;
        bool isAlone = Status.IsLanOnly ? Status.ConnectedCount == 0 : _isAloneAtHub;

        // A peer that the hub counts but has not introduced may be native: it is in fallback, or beyond the hub's sample.
        int? others = (Status.Hub.HomeCount - 1) ?? Status.Fallback.HomePeers;
        bool areAllLegacy = isLanEmpty && Status.Connected && _onlyLegacyPeers == others;
        _storage.Tell(new StorageProtocol.HomeCounted(isLanEmpty && isAlone) { OnlyLegacyPeers = areAllLegacy ? _onlyLegacyPeers : 0 });
    }

    private void JoinHome()
    {
        _view.Overlay.ExpectsLanPeers = _mesh.Ports.Lan is not null;
        _isAloneAtHub = false;
        _onlyLegacyPeers = 0;
        _networks.Tell(new NetworkProtocol.SetHome(Status.OriginalNetworkName));
        _networks.Tell(new NetworkProtocol.JoinNetwork(Status.OriginalNetworkName));
    }

    private void WarnOfName(NetworkName network)
    {
        if (NameSpelling.Pitfall(network) is { } pitfall)
            MeshLog.NameMistakable.To(_log, NameSpelling.Visible(network), pitfall);
    }

    private void Watch(Uri? hub)
    {
        if (hub is null)
        {
            _networks.Tell(new NetworkProtocol.HubAvailability(IsGone: true) { IsNone = true });
            return;
        }

        // Messages queued in the global network may be carried home at any moment.
        _globalRouter.Tell(new GlobalRouterProtocol.SetHome(Status.OriginalNetworkName));
        _fallback.Tell(new FallbackProtocol.Watch(hub, Status.OriginalNetworkName, _unlisted, Status.AllowGlobalFallback));
    }

    private void OnDisconnect()
    {
        _disconnectCallers.Add(Sender);
        if (_leaving)
            return;
        _leaving = true;
        WarnOfLastCopies();
        _dispatch.Close();
        _fallback.Tell(new FallbackProtocol.Unwatch());
        _signaling.Tell(new SignalingProtocol.Disconnect());
    }

    // That memory ends with the mesh needs no warning, but a disconnect or a switch releases the records too.
    private void WarnOfLastCopies()
    {
        NetworkName home = Status.OriginalNetworkName;
        if (_view.Endpoints.IsStopping || _view.Overlay.LinksOf(home).Count > 0)
            return;
        if (_mesh.Ports.Records is MemoryRecordStorage memory && memory.CountOf(home) is > 0 and var count)
            MeshLog.RecordsReleased.To(_log, count, home);
    }

    private void OnAllLeft()
    {
        if (!_leaving)
            return;
        _report.UnlinkAll("mesh disconnected");
        _leaving = false;
        MeshStatus gone = AtHome(Status) with { IsActive = false };
        if (Status.IsInFallbackMode)
            Move($"back home in '{gone.NetworkName}': disconnected", gone);
        _report.Change(MeshStatusChange.Disconnected, "disconnected", gone with { Connected = false });
        PublishSpares();
        _monitor.Tell(new MonitorProtocol.Review());
        foreach (IActorRef asker in _disconnectCallers)
            asker.Tell(new Done());
        _disconnectCallers.Clear();
    }

    private static MeshStatus AtHome(MeshStatus status) =>
        status with { NetworkName = status.OriginalNetworkName, IsInFallbackMode = false, Fallback = NotWatched };

    private void OnChangeNetwork(ChangeNetwork command)
    {
        if (Status.IsActive)
        {
            _view.Overlay.CompleteChange(command.Number);
            ReplyIfAsked(
                new Refused(
                    MeshErrors.ConnectedAlready,
                    $"cannot move from network '{Status.NetworkName}' to '{command.Network}' while connected; disconnect first"));
            return;
        }

        Move($"home network is now '{command.Network}'", Status with { NetworkName = command.Network, OriginalNetworkName = command.Network });
        _view.Overlay.CompleteChange(command.Number);
        ReplyIfAsked(new Done());
    }

    private void OnAllowFallback(AllowFallback command)
    {
        _report.Change(
            MeshStatusChange.Setting,
            command.Allow ? "fallback to the global network is allowed" : "fallback to the global network is forbidden",
            Status with { AllowGlobalFallback = command.Allow });
        _view.Overlay.CompleteChange(command.Number);

        // Later sends wait for the confirmation, so that nothing more goes out in the global network once it is forbidden.
        _fallback.Tell(new FallbackProtocol.Allow(command.Allow) { Number = ++_allowRequested });
        ReplyIfAsked(new Done());
    }

    // SetNetworkName and SetAllowGlobalFallback await no reply, so one would be logged as a dead letter.
    private void ReplyIfAsked(object reply)
    {
        if (!Sender.IsNobody() && !Sender.Equals(Context.System.DeadLetters))
            Sender.Tell(reply);
    }

    private void OnAllowed(long number)
    {
        _allowConfirmed = Math.Max(_allowConfirmed, number);
        if (_allowConfirmed == _allowRequested)
            Stash.UnstashAll();
    }

    private void OnSwitched(FallbackProtocol.Switched switched)
    {
        if (!IsConnected)
            return;

        // The supervisor decided this before it knew that fallback is forbidden, and is about to leave "global" again.
        if (switched.Network != Status.OriginalNetworkName && !Status.AllowGlobalFallback)
            return;
        foreach (NetworkProtocol.ICommand command in switched.Then)
            _networks.Tell(command);
        // Messages that are accepted from here on must reach the home router behind these commands.
        _dispatch.Synchronize(Status.OriginalNetworkName);
        if (switched.Network == Status.NetworkName)
            _report.On(switched.Assessed);
        else
            Move(switched.Reason, _report.With(switched));
    }

    // Every change of the home or active network passes here, and reaches the features ahead of any later call.
    private void Move(string reason, MeshStatus next)
    {
        if (next.OriginalNetworkName != Status.OriginalNetworkName)
            NotifyStorage(new StorageProtocol.MoveHome(next.OriginalNetworkName));
        _report.Change(MeshStatusChange.Network, reason, next);
        SendAll(_subscriptions.Follow(Status));
    }

    // The caller's token cancels only the wait. The request ends with its own timeout.
    private void OnListNetworks()
    {
        if (Status.SignalingUrl is not { } hub)
        {
            Sender.Tell(new Refused(MeshErrors.NoSignalingUrl, "no hub to ask; set SignalingUrl or connect to a hub first"));
            return;
        }

        _mesh.Ports.Signaling.ListNetworksAsync(hub, CancellationToken.None).PipeTo(
            Sender, useConfigureAwait: true, Self, success: list => new NetworksListed(list),
            failure: error => new Refused(MeshErrors.HubUnreachable, error.Message));
    }

    private void OnHubJoined(SignalingProtocol.HubJoined joined)
    {
        _networks.Tell(new NetworkProtocol.HubAvailability(IsGone: false) { IsMember = joined.IsMember, IsV030 = joined.IsV030 });
        _fallback.Tell(joined);
        _report.On(joined);
        _monitor.Tell(joined);
        PublishSpares();
    }

    private void OnSignal(SignalingProtocol.SignalHeard received)
    {
        if (received.Message.Kind is not (SignalKind.Answer or SignalKind.IceCandidate))
            _fallback.Tell(received);
        _networks.Tell(new NetworkProtocol.TakeSignal(received.Message));
    }

    /// <summary>State that survives a restart of the mesh actor. Each part is used by one actor at a time: this one or a child.</summary>
    private sealed class RetainedState
    {
        public RecordSubscriptions Subscriptions { get; } = new();

        public HubMemory Hub { get; } = new();

        public NetworkMemories Networks { get; } = new();

        public BridgedMessages? Bridged { get; set; }
    }

    /// <summary>Sent to self after a restart. It arrives after the last messages of the previous children.</summary>
    private sealed class Recover
    {
        public static readonly Recover Instance = new();
    }
}
