using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Actors;

/// <summary>
/// Finds the members of the home network in the LAN, keeps signaling sessions with some of them, and carries their signals for the network actor,
/// which is its parent.
/// </summary>
/// <remarks>It opens no links and decides nothing about them. An advertisement is only a hint where to signal.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes: an actor has a life cycle of its own.")]
internal sealed class LanActor : GuardedActor, IWithTimers
{
    private const int MaxDials = 8, MaxDialedSessions = 16, FailuresUntilWarning = 3, MaxWarnings = 16, NormalClosure = 1000;

    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(3), HandshakeTimeout = TimeSpan.FromSeconds(5);

    // The first two queries, and the time to answer them.
    private static readonly TimeSpan SearchTime = TimeSpan.FromSeconds(2);

    // How long an interface must have only link-local addresses before its LAN counts as one without DHCP.
    private static readonly TimeSpan DhcpTime = TimeSpan.FromSeconds(10);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly IActorRef _meshActor;
    private readonly ILoggingAdapter _log;
    private readonly ActorClock _clock;
    private readonly LanCredentials _credentials;
    private readonly LanCallbacks _callbacks;
    private readonly ILanEndpoint _sockets;
    private readonly LanDiscovery _discovery;
    private readonly LanListeners _listeners;
    private readonly LanSessions _sessions = new();
    private readonly Dictionary<LanListener, CancellationTokenSource> _dials = [];
    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);
    private int _connections;
    private bool _awaitsDhcp;
    private bool _isSearching = true;

    private LanActor(MeshContext mesh, NetworkName network, IActorRef meshActor)
    {
        _log = mesh.LogOf(Context);
        _mesh = mesh;
        _network = network;
        _meshActor = meshActor;
        _clock = new(this, mesh.ClockOf(Context));
        _credentials = new(LanKey.Of(network, mesh.Ports.Networks, mesh.NetworkSecret), mesh.Ports.Key!, mesh.Ports.Verifier);
        _callbacks = new(Self);
        _sockets = mesh.Ports.Lan!.Open(mesh.Ports.LanMemory.State.Port, _callbacks);
        _listeners = new(mesh.Ports.LanMemory.State.Listeners, _clock.Now);
        Random random = mesh.Ports.NewRandom();
        int rank = mesh.Settings.NodeType switch { NodeType.Leaf => 0, NodeType.Server => LanInstance.MaxRank, _ => 1 };
        _discovery = new(_sockets, () => new(_credentials.Network, rank, _sockets.Port, random), _clock, random);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the <c>Props</c> for this actor. The mesh needs a key and <see cref="MeshPorts.Lan"/>.</summary>
    public static Props Props(MeshContext mesh, NetworkName network, IActorRef meshActor) =>
        ActorFactory<LanActor>.Props(() => new LanActor(mesh, network, meshActor));

    /// <inheritdoc />
    protected override void PreStart()
    {
        Remember();
        _clock.Once("search", SearchTime, () =>
        {
            _isSearching = false;
            Report();
        });
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _discovery.SendGoodbye();
        _sockets.Dispose();
        foreach (CancellationTokenSource dial in _dials.Values)
            dial.Cancel();
        foreach (LanSessionEntry entry in _sessions.All)
            entry.Channel.Dispose();
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LanCallbacks.InterfacesChanged m: OnInterfaces(m.Interfaces); break;
            case LanCallbacks.Datagram m: OnDatagram(m); break;
            case LanCallbacks.Accepted m when _sessions.MayAccept(m.Connection.Remote): StartSession(m.Connection, dialed: null); break;
            case LanCallbacks.Accepted m: m.Connection.Messages.Close(""); break;
            case LanCallbacks.Trouble m: Warn(m.Text); break;
            case Dialed m: OnDialed(m); break;
            case HubCallbacks.Arrived m: OnArrived(m); break;
            case HubCallbacks.Closed m when _sessions.Find(m.Connection) is { } entry: Close(entry, isLost: m.Code != NormalClosure); break;
            case HubCallbacks.Closed: break;
            case SignalingProtocol.SendSignal m when _sessions.With(m.To) is [.., var latest]: Send(latest, m.Kind, m.Data); break;
            case SignalingProtocol.SendSignal: _mesh.Counters.Drop(DropReason.SignalingUnavailable); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    private void OnInterfaces(ImmutableArray<LanInterface> interfaces)
    {
        bool isPhysical = !Physical(interfaces).SequenceEqual(Physical(_discovery.Interfaces));
        if (_discovery.OnInterfaces(interfaces))
            OnMoved();
        foreach (LanSessionEntry entry in _sessions.All.Where(entry => entry.Peer is not null).ToArray())
        {
            if (isPhysical || interfaces.All(nic => nic.Neighbour(entry.Remote) is null))
                Send(entry, SignalKind.Ping);      // TCP notices a dead connection only when it sends
        }

        if (isPhysical)
            _listeners.RetryNow(_clock.Now);
        Dial();

        static IEnumerable<LanInterface> Physical(ImmutableArray<LanInterface> all) => all.Where(nic => !nic.IsVirtual);
    }

    private void OnMoved()
    {
        _listeners.OnMoved();
        _awaitsDhcp = true;
        _clock.Once("dhcp", DhcpTime, () =>
        {
            _awaitsDhcp = false;
            Dial();
        });
    }

    private void OnDatagram(LanCallbacks.Datagram datagram)
    {
        _callbacks.OnDatagramHandled();
        ImmutableArray<LanAdvertisement> found = _discovery.OnDatagram(datagram);
        foreach (LanAdvertisement advertisement in found)
            _listeners.OnAdvertised(advertisement, _discovery.Instance.Name, _clock.Now);
        if (!found.IsEmpty)
            Dial();
    }

    // Dials the wanted listeners that are due, and sets the timer for the next.
    private void Dial()
    {
        LanListener[] wanted = [.. _listeners.Wanted(_discovery.Instance.Name, listener => AddressesOf(listener).Any()).Distinct()];
        LanListener[] missing = Array.FindAll(wanted, one => !one.IsDialing && (one.Peer is not { } peer || _sessions.With(peer).Count == 0));
        MonotonicTime now = _clock.Now;
        foreach (LanListener listener in missing.Where(one => one.RetryAt <= now).OrderBy(one => one.Failures).Take(MaxDials - _dials.Count))
        {
            CancellationTokenSource dial = new();
            _dials[listener] = dial;
            listener.IsDialing = true;
            _clock.Once(listener, DialTimeout, dial.Cancel);
            _sockets.ConnectAsync([.. AddressesOf(listener)], dial.Token).PipeTo(
                Self, useConfigureAwait: true, success: connection => new Dialed(listener, connection), failure: _ => new Dialed(listener, null));
        }

        if (missing.Where(one => one.RetryAt > now).Min(one => (MonotonicTime?)one.RetryAt) is { } next)
            _clock.Once("dial", next - now, Dial);

        // The successors change as members come and go. Earlier sessions stay until there are too many.
        LanSessionEntry[] dialed = [.. _sessions.All.Where(entry => entry is { Dialed: not null, Peer: not null })];
        if (dialed.Length > MaxDialedSessions && Array.Find(dialed, entry => wanted.All(one => one.Peer != entry.Peer)) is { } surplus)
            Close(surplus, isLost: false);
    }

    private IEnumerable<IPEndPoint> AddressesOf(LanListener listener) => listener.Addresses
        .Select(address => _discovery.Interfaces.Select(nic => AddressOn(nic, listener, address)).FirstOrDefault(onLink => onLink is not null))
        .Where(address => address is not null && listener.Instance.Port > 0)
        .Select(address => new IPEndPoint(address!, listener.Instance.Port));

    // A remembered address may belong to a LAN that this machine has left. A link-local one fits every LAN, and a dial shows it to all machines
    // there, so it is tried only where no other address can work.
    private IPAddress? AddressOn(LanInterface nic, LanListener listener, IPAddress address) =>
        listener.IsInThisLan ? nic.Neighbour(address)
        : !LocalNetwork.IsLinkLocal(address) || (nic.IsLinkLocalOnly && !_awaitsDhcp) ? nic.OnLink(address)
        : null;

    private void OnDialed(Dialed dialed)
    {
        _clock.Cancel(dialed.Listener);
        _dials.Remove(dialed.Listener, out CancellationTokenSource? dial);
        dial?.Dispose();
        if (dialed.Connection is { } connection)
            StartSession(connection, dialed.Listener);
        else
            OnDialFailed(dialed.Listener);
        Dial();
    }

    private void OnDialFailed(LanListener listener)
    {
        listener.IsDialing = false;
        _listeners.OnFailed(listener, _clock.Now);
        if (listener is { MetAt: null, Failures: FailuresUntilWarning } && _listeners.Contains(listener))
        {
            string remedy = LanInterface.RemedyFor(listener.Addresses, _discovery.Interfaces)
                ?? "allow that port in its firewall (lan.port makes it fixed), and turn off client isolation in the access point";
            Warn($"a member advertises TCP port {listener.Instance.Port} at {listener.Addresses[0]}, but no session opens; {remedy}");
        }
    }

    private void StartSession(LanConnection connection, LanListener? dialed)
    {
        var channel = new LanSession(
            connection.Messages, dialed is not null, _credentials, new LanHello(_mesh.Self, _mesh.Capabilities, _discovery.Instance));
        var entry = new LanSessionEntry(++_connections, channel, connection.Remote, dialed);
        _sessions.Add(entry);
        _clock.Once(entry, HandshakeTimeout, () => Close(entry, isLost: false));
        channel.Start(new HubCallbacks(Self, entry.Number));
    }

    private void OnArrived(HubCallbacks.Arrived arrived)
    {
        arrived.Release?.Invoke();
        if (_sessions.Find(arrived.Connection) is not { } entry)
            return;
        _mesh.Counters.Traffic.CountReceived(TrafficPurpose.Upkeep, arrived.Utf8.Length);
        if (!entry.TryCount(_clock.Now) || !entry.Channel.TryReceive(arrived.Utf8.Span, out SignalMessage? signal))
        {
            _mesh.Counters.Drop(DropReason.MalformedSignal);
            Close(entry, isLost: false);
        }
        else if (entry is { Peer: null, Channel.Remote: { } hello })
            OnHello(entry, hello);
        else if (signal?.Kind is SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate)
        {
            SignalMessage addressed = signal with { From = entry.Peer, Network = _network, Target = _mesh.Self };
            Context.Parent.Tell(new NetworkProtocol.TakeSignal(addressed) { By = Self });
        }
    }

    private void OnHello(LanSessionEntry entry, LanHello hello)
    {
        _clock.Cancel(entry);
        if (entry.Dialed is { } dialed && (hello.Peer.SameBytes(_mesh.Self) || dialed.Instance.Name != hello.Instance.Name))
            _listeners.Remove(dialed);      // another peer has its address now
        if (hello.Peer.SameBytes(_mesh.Self))
        {
            if (hello.Instance.Name != _discovery.Instance.Name)
                Warn($"the process at {entry.Remote} has this peer's id; a copied state directory holds the same key: give each process its own");
            Close(entry, isLost: false);
            return;
        }

        // A member dials again only if it has given up its earlier session. One that this peer has dialed may be dead too.
        LanSessionEntry[] earlier = [.. _sessions.With(hello.Peer)];
        _sessions.Open(entry, hello.Peer);
        _listeners.OnOpened(hello, entry.Remote, _discovery.Instance.Name);
        Context.Parent.Tell(new LanProtocol.Found(hello.Peer, hello.Capabilities));
        foreach (LanSessionEntry other in earlier)
        {
            if (other.Channel.IsDialer != entry.Channel.IsDialer)
                Send(other, SignalKind.Ping);
            else
                Close(other, isLost: false);
        }

        Remember();
        Report();
        Dial();
    }

    private void Send(LanSessionEntry entry, SignalKind kind, RawJson data = default)
    {
        if (entry.Channel.TrySend(kind, data) is > 0 and var bytes)
            _mesh.Counters.Traffic.CountSent(TrafficPurpose.Upkeep, bytes);
        else
            Close(entry, isLost: true);
    }

    private void Close(LanSessionEntry entry, bool isLost)
    {
        if (!_sessions.Remove(entry))
            return;
        _clock.Cancel(entry);
        entry.Channel.Dispose();
        if (entry is { Peer: null, Dialed: { } dialed })
            OnDialFailed(dialed);
        if (entry.Peer is { } peer && _sessions.With(peer).Count == 0)
        {
            _listeners.OnClosed(peer, _clock.Now);
            Context.Parent.Tell(new LanProtocol.Lost(peer));
            Report();
            if (isLost)
                _discovery.RestartQueries();
        }

        if (entry is not { Peer: null, Dialed: null })
            _clock.Once("dial", TimeSpan.Zero, Dial);
    }

    private void Remember() => _mesh.Ports.LanMemory.Update(new LanState(_sockets.Port, _listeners.ToRemember()));

    private void Report() => _meshActor.Tell(new LanProtocol.Counted(_sessions.PeerCount, _isSearching));

    private void Warn(string text)
    {
        if (_warnings.Count < MaxWarnings && _warnings.Add(text))
            MeshLog.LanTrouble.To(_log, text);
    }

    private sealed record Dialed(LanListener Listener, LanConnection? Connection) : IDeadLetterSuppression;
}
