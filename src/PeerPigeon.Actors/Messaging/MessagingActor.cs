using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;
using static PeerPigeon.Actors.Members.ProfileProtocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the topics and requests of a mesh (docs/internals/algorithms.md, "Topics and requests"). Each network has separate state.</summary>
internal sealed class MessagingActor : GuardedActor, IWithTimers
{
    // A host's timeout ends a patient flush. This bounds it when only the actor system stops.
    private const int MaxFlushRounds = 150;
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly MessagingContext _context;
    private readonly MeshView _view;
    private readonly ActorClock _clock;
    private readonly SortedDictionary<NetworkName, NetworkStarted> _started;
    private readonly List<NetworkMessaging> _networks = [];
    private readonly List<INetworkCall> _early = [];
    private readonly List<Flush> _flushes = [];
    private readonly Lazy<Random> _random;
    private readonly RosterWatch? _watch;
    private readonly EndpointRights? _rights;

    private MessagingActor(MeshContext mesh, MeshView view, SortedDictionary<NetworkName, NetworkStarted> started)
    {
        _view = view;
        _started = started;
        _context = new(mesh, mesh.ClockOf(Context), Context.System.Scheduler, mesh.LogOf(Context));
        view.Endpoints.Start(_context);
        _clock = new(this, mesh.ClockOf(Context));
        _random = new(mesh.Ports.NewRandom);
        _watch = RosterWatch.Start(mesh.Ports.Managed, Self);
        _rights = mesh.Ports.Managed is { } managed ? new(managed, view.Endpoints) : null;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MeshContext mesh, MeshView view)
    {
        SortedDictionary<NetworkName, NetworkStarted> started = [];      // survives a restart
        return ActorFactory<MessagingActor>.Props(() => new MessagingActor(mesh, view, started));
    }

    protected override void PreStart()
    {
        foreach (NetworkStarted started in _started.Values.ToArray())
            OnStarted(started);
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _networks.ForEach(network => network.Sessions.ResetServers());
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        _watch?.Stop();
        foreach (NetworkMessaging network in _networks)
            network.Stop();
        FailEarlyCalls();
        CompleteFlushes();
    }

    protected override void OnReceive(object message)
    {
        Handle(message);
        if (_flushes.Count > 0)
            ReviewFlushes();
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case CommandQueue m: m.Run(Handle); break;
            case INetworkCall m: OnCall(m); break;
            case SessionPacketReceived m: m.Inbound?.Release(); Find(m.Network)?.OnPacket(m); break;
            case IncomingMessages.Handled m: m.Server.OnHandled(m); break;
            case UnreadMessage.PassOn m when Find(m.Message.Network.Name) is { } network: network.PassOn(m); break;
            case UnreadMessage.PassOn m: m.Fail(OutgoingRequests.LeftNetwork(m.Message.Network.Name)); break;
            case QueueSessions.ICommand m: Find(m.Network)?.Queues.On(m); break;
            case SessionProtocol.TunnelWritten m: m.Session.Tunnels.OnWritten(m.Tunnel); break;
            case OnDemandProtocol.LinksChanged m: Find(m.Network)?.OnLinks(m); break;
            case ActorClock.Due m: m.Call(); break;
            case CancelAsk m: Find(m.Call.Network)?.Cancel(m.Call); break;
            case EndpointsChanged: OnEndpointsChanged(); break;
            case MembersProtocol.MembersChanged m: Find(m.Network)?.OnMembers(m); break;
            case Counted m: Find(m.Network)?.OnCounted(m.Expected); break;
            case RosterProtocol.Changed: _rights?.OnRosterChanged(); _networks.ForEach(network => network.OnRosterChanged()); break;
            case LinkTable m: Find(m.Network)?.OnLinks(m); break;
            case NetworkStarted m: OnStarted(m); break;
            case Terminated m: OnStopped(_started.Values.FirstOrDefault(started => started.Router.Equals(m.ActorRef))); break;
            case DocumentsShared: break;      // may complete a flush
            case Drain m: OnDrain(m); break;
            case Flush m: OnFlush(m); break;
            default: Unhandled(message); break;
        }
    }

    // A call can overtake the start of its network's actors, or arrive while they restart.
    private void OnCall(INetworkCall call)
    {
        if (Find(call.Network) is { } network)
        {
            network.OnCall(call);
            return;
        }

        if (_early.Count == 0)
            _clock.Once("early", 2 * FlushTimeout, FailEarlyCalls);
        _early.Add(call);
    }

    private void OnStarted(NetworkStarted started)
    {
        if (_started.GetValueOrDefault(started.Network) is { } former && former != started)
            OnStopped(former);
        _started[started.Network] = started;
        if (_flushes.Count == 0)
            _view.Endpoints.Resume();       // after DisconnectAsync
        Context.Watch(started.Router);
        if (Find(started.Network) is not { } network)
        {
            network = new(new NetworkContext(_context, _view.Endpoints, started, NewSessions(started), _clock), _view);
            _networks.Add(network);
        }

        network.Start();
        INetworkCall[] calls = [.. _early];
        _early.Clear();
        Array.ForEach(calls, OnCall);
    }

    private SessionTable NewSessions(NetworkStarted started) => new(new SessionTransport(
        _context.Mesh, started.Network, started.Router, started.Owner, Self)
    {
        Clock = _clock,
        Scheduler = new(_clock),
        Random = _random,
        OwnName = started.IsFallback ? null : _view.Status.Name,
    });

    private void OnStopped(NetworkStarted? started)
    {
        if (started is null || !_started.Remove(started.Network) || Find(started.Network) is not { } network)
            return;
        _networks.Remove(network);
        network.Stop();
    }

    private void OnEndpointsChanged() => _networks.ForEach(network => network.OnEndpointsChanged());

    private void OnDrain(Drain drain)
    {
        OnEndpointsChanged();
        _networks.ForEach(network => network.Review());
        drain.Done.TrySetResult();
    }

    private void OnFlush(Flush flush)
    {
        _flushes.Add(flush);
        _view.Endpoints.Drain(isFinal: false);
        OnEndpointsChanged();
        _networks.ForEach(network => network.BeginFlush());
        WatchFlush(round: 1, Progress());
    }

    private void ReviewFlushes()
    {
        // A running handler may need the mesh in order to finish.
        if (!_flushes[^1].RefusesCalls && !_networks.Exists(network => network.HasWork))
            _flushes.ForEach(flush => flush.RefusesCalls = true);
        if (_early.Count == 0 && _networks.TrueForAll(network => network.IsFlushed))
            CompleteFlushes();
    }

    private static bool MayStillDeliver(NetworkMessaging network, bool hasAwaitedMembers)
    {
        if (network.AwaitsMembers || network.IsPassingOn)
            return true;

        return hasAwaitedMembers && !network.AreQueuesFlushed;
    }

    // A member that arrives during one round gets the whole of the next one.
    private void WatchFlush(int round, long progress)
    {
        bool hasAwaited = _networks.Exists(network => network.AwaitsMembers);
        _clock.Once("flush", FlushTimeout, () =>
        {
            long currentProgress = Progress();
            bool mayDeliver = _networks.Exists(network => MayStillDeliver(network, hasAwaited));
            bool hasProgressed = (currentProgress != progress || _networks.Exists(network => network.HasLingeringStreams))
                && _flushes.TrueForAll(flush => flush.ExtendsOnProgress);
            bool mayExtend = _flushes.Count > 0 && round < MaxFlushRounds;
            if (mayExtend && (mayDeliver || hasProgressed))
                WatchFlush(round + 1, currentProgress);
            else
                CompleteFlushes();
        });
    }

    private long Progress() => _networks.Sum(network => network.FlushProgress) - _view.Documents.Snapshot.OnlyInMemory;

    private void FailEarlyCalls()
    {
        Publication[] dropped = [.. _early.OfType<Publication>()];
        _context.ReportDropped("all subscribers", dropped.Length, "this peer left the network");
        foreach (Publication publication in dropped)
            _view.Endpoints.JournalOf(publication.Network, _random).Add(publication.Payload.Topic, _context.Now);
        foreach (INetworkCall call in _early)
            call.Fail(new MeshException(MeshErrors.NotConnected, $"the mesh is not in network '{call.Network}'", "connect first"));
        _early.Clear();
    }

    private void CompleteFlushes()
    {
        _flushes.ForEach(flush => flush.Done.TrySetResult());
        _flushes.Clear();
    }

    private NetworkMessaging? Find(NetworkName name)
    {
        foreach (NetworkMessaging network in _networks)
        {
            if (network.Name == name)
                return network;
        }

        return null;
    }
}
