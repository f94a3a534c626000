using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.SignalingProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Owns the hub connection of one mesh and reconnects indefinitely. Its states are Disconnected, Connecting, Connected, Moving and Backoff.
/// </summary>
/// <remarks>
/// A legacy hub allows one socket per id and cleans up by id. To change networks there, the actor sends a goodbye, closes, waits for the close and a
/// further delay, and reconnects. Skipping a step leaves the peer unreachable (docs/internals/wire-protocol.md, "Defects of 1.1.3's hub").
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes: an actor has a life cycle of its own.")]
internal sealed partial class SignalingActor : GuardedActor, IWithTimers
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly HashSet<Uri> _loggedAsOutdated = [];
    private readonly MeshContext _mesh;
    private readonly MeshClock _clock;
    private readonly ILoggingAdapter _log;
    private readonly Random _random;
    private readonly HubBackoff _backoff;
    private readonly HubMemory _memory;
    private readonly StrongBox<Connect?> _wanted;
    private int _attempt;
    private bool _isLossLogged;
    private CancellationTokenSource? _connecting;
    private HubSession? _session;
    private HubChoice? _hubs;
    private CancellationTokenSource? _probing;      // cancels the probe of a better hub
    private bool _isMoving;

    private SignalingActor(MeshContext mesh, HubMemory memory, StrongBox<Connect?> wanted)
    {
        _log = mesh.LogOf(Context);
        _clock = mesh.ClockOf(Context);
        _mesh = mesh;
        _memory = memory;
        _wanted = wanted;
        _random = mesh.Ports.NewRandom();
        _backoff = new(mesh.Settings.Signaling.Reconnect, _random);
    }

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Creates the <c>Props</c> for this actor.</summary>
    public static Props Props(MeshContext mesh) => Props(mesh, new HubMemory());

    internal static Props Props(MeshContext mesh, HubMemory memory)
    {
        StrongBox<Connect?> wanted = new(null);     // survives a restart, so that the next incarnation reconnects
        return ActorFactory<SignalingActor>.Props(() => new SignalingActor(mesh, memory, wanted));
    }

    /// <inheritdoc />
    protected override void PreStart()
    {
        IActorRef self = Self;
        _onSuspected = hasNetworkChanged => self.Tell(new HubSuspected(hasNetworkChanged), ActorRefs.NoSender);
        _mesh.Ports.Traversal?.HubSuspected += _onSuspected;
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        _mesh.Ports.Traversal?.HubSuspected -= _onSuspected;
        Leave();
    }

    /// <inheritdoc />
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        if (_wanted.Value is not { } wanted)
            return;
        Context.Parent.Tell(new HubLost(wanted.Hub, LinkReasons.InternalFault, TimeSpan.Zero));
        OnConnect(wanted);
    }

    /// <inheritdoc />
    protected override void OnReceive(object message) => Disconnected(message);

    private void Disconnected(object message)
    {
        if (message is Disconnect)
            Sender.Tell(new HubLeft());
        else
            OnOther(message);
    }

    private void Connecting(object message)
    {
        switch (message)
        {
            case Opened m when m.Attempt == _attempt: OnOpened(m); break;
            case OpenFailed m when m.Attempt == _attempt: OnConnectionLost(m.Reason, m.Loss); break;
            case HubSuspected { HasNetworkChanged: true }: OnConnect(_wanted.Value!); break;
            case Disconnect: OnDisconnect(); break;
            default: OnOther(message); break;
        }
    }

    private void Connected(object message)
    {
        switch (message)
        {
            case HubCallbacks.Arrived m when m.Connection == _attempt: OnArrived(m, _session!); break;
            case SendSignal m when _session!.IsAnnounced: _session.Forward(m); break;
            case HubCallbacks.Closed m when m.Connection == _attempt: OnClosed(m); break;
            case AnnounceNow: Announce(_session!); break;
            case Move m: OnMove(m, _session!); break;
            case ProbeBetterHubs: ProbeBetter(0); break;
            case ProbeResult m when m.Attempt == _attempt && m.Hubs == _hubs: OnProbed(m, _session!); break;
            case AnnounceAgain m: OnAnnounceAgain(m, _session!); break;
            case HubSuspected m: Verify(_session!, m.HasNetworkChanged); break;
            case PongOverdue: OnPongOverdue(_session!); break;
            case RefreshIceServers: _session!.RequestIceServers(); break;
            case Disconnect: OnDisconnect(); break;
            default: OnOther(message); break;
        }
    }

    private void Moving(object message)
    {
        switch (message)
        {
            case HubCallbacks.Closed m when m.Connection == _attempt: AwaitSettled(); break;
            case CloseOverdue: AwaitSettled(); break;
            case Settled: OpenQuietly(_wanted.Value!); break;
            case Disconnect: OnDisconnect(); break;
            default: OnOther(message); break;
        }
    }

    private void Backoff(object message)
    {
        switch (message)
        {
            case TryAgain: Open(_wanted.Value!); break;
            case HubSuspected { HasNetworkChanged: true }: OnConnect(_wanted.Value!); break;
            case Disconnect: OnDisconnect(); break;
            default: OnOther(message); break;
        }
    }

    // Handles the messages that the current state does not handle.
    private void OnOther(object message)
    {
        switch (message)
        {
            case Connect m: OnConnect(m); break;
            case SetHubs m: OnHubs(m.Hubs); break;
            case Move m when _wanted.Value is { } wanted: _wanted.Value = wanted with { Network = m.Network }; break;
            case SendSignal when Sender.IsNobody(): _mesh.Counters.Drop(DropReason.SignalingUnavailable); break;
            case SendSignal m: Sender.Tell(new SignalUnsent(m)); break;
            case Opened late: late.Connection.Close("superseded"); break;
            case ProbeResult late: late.Connection?.Close("superseded"); break;
            case HubCallbacks.Arrived late: late.Release?.Invoke(); break;
            case Move or OpenFailed or HubCallbacks.Closed or AnnounceNow or AnnounceAgain or Settled or ProbeBetterHubs: break;
            case HubSuspected or PongOverdue or RefreshIceServers: break;
            default: Unhandled(message); break;
        }
    }

    private void OnConnect(Connect connect)
    {
        Leave();
        _wanted.Value = connect;
        _hubs = new(connect.Hub, _memory.Hubs ?? _mesh.Hubs);
        _backoff.Reset();
        _isLossLogged = false;
        if (_memory.SettledAt <= _clock.Now)
        {
            Open(connect);
            return;
        }

        Become(Backoff);
        Timers.StartTimerAt("again", TryAgain.Instance, _memory.SettledAt, _clock.Now);
    }

    private void Open(Connect wanted)
    {
        Context.Parent.Tell(new HubConnecting(wanted.Hub));
        OpenQuietly(wanted);
    }

    private void OpenQuietly(Connect wanted)
    {
        int attempt = _memory.NextConnection();
        _attempt = attempt;
        _connecting?.Dispose();
        _connecting = new();
        _mesh.Ports.Signaling.ConnectAsync(wanted.Hub, _mesh.Self, _connecting.Token).PipeTo(
            Self, useConfigureAwait: true, success: connection => new Opened(attempt, connection),
            failure: error => new OpenFailed(attempt, error.GetBaseException()));
        Become(Connecting);
    }

    private void OnOpened(Opened opened)
    {
        _session = new(_mesh, opened.Connection, _random);
        Timers.Cancel(PongTimer);
        Become(Connected);
        opened.Connection.Start(new HubCallbacks(Self, _attempt));
        Timers.StartSingleTimer("announce", AnnounceNow.Instance, _mesh.Settings.Signaling.AnnounceAfter);
    }

    private void OnArrived(HubCallbacks.Arrived arrived, HubSession session)
    {
        Timers.Cancel(PongTimer);
        _mesh.Counters.Traffic.CountReceived(TrafficPurpose.Upkeep, arrived.Utf8.Length);
        if (!SignalCodec.TryDecode(arrived.Utf8, ProtocolLimits.Default, out SignalMessage? message, out Rejection rejection))
        {
            _mesh.Counters.Drop(DropReason.MalformedSignal);
            _log.Debug("Message of {Bytes} bytes from the hub refused: {Reason}", arrived.Utf8.Length, rejection.Detail);
        }
        else if (message.Kind == SignalKind.Connected)
            OnAccepted(message, session);
        else if (message.Kind == SignalKind.Challenge)
            session.Prove(message);
        else if (message.Kind == SignalKind.Error)
            OnRefused(message, session);
        else if (message.Kind == SignalKind.IceServers)
            OnIceServers(message);
        else if (message.Kind != SignalKind.Pong && (message.Target is null || message.Target.Value == _mesh.Self))
            Context.Parent.Tell(new SignalHeard(message));

        arrived.Release?.Invoke();
    }

    // Only a native hub sends a machine-readable reason. A legacy hub's errors concern single frames and are not actionable.
    private void OnRefused(SignalMessage message, HubSession session)
    {
        if (message.Data.TryGetMember("reason", out RawJson reason) && reason.TryGetString(out string? name) && session.IsNewRefusal(name))
            MeshLog.HubRefused.To(_log, WebSocketSignalingConnector.Describe(_wanted.Value!.Hub), _mesh.Self, message.Error ?? name);
    }

    private void OnAccepted(SignalMessage message, HubSession session)
    {
        session.Hub = ConnectedData.TryRead(message.Data, out ConnectedData? data, out _) ? data.Hub : null;
        if (session.Hub is { IsOutdated: true } outdated)
        {
            Refuse(outdated, session);
            return;
        }

        if (!session.IsAnnounced || session.Hub is null)
        {
            Announce(session);
            return;
        }

        // The hub identified itself as native after our announcement, so repeat it with the native-only fields.
        Connect wanted = _wanted.Value!;
        session.Announce(wanted);
        UseHub(wanted.Hub, session);
        Context.Parent.Tell(new HubJoined(wanted.Hub, session.Hub, wanted.Network));
    }

    private void Refuse(HubDescription outdated, HubSession session)
    {
        session.Leave(_clock.UtcNow);
        EndSession();
        _attempt = 0;
        string hub = WebSocketSignalingConnector.Describe(_wanted.Value!.Hub);
        OnConnectionLost($"hub {hub} runs version {Labels.Escape(outdated.Version, Labels.MaxNameLength)}, and is refused", HubLoss.Outdated);
    }

    private void Announce(HubSession session)
    {
        if (session.IsAnnounced)
            return;
        Connect wanted = _wanted.Value!;
        _backoff.Joined(_clock.Now);
        Timers.Cancel("announce");
        session.Announce(wanted);
        UseHub(wanted.Hub, session);
        if (_isMoving)
            Context.Parent.Tell(new HubMoved(wanted.Network));
        else
        {
            _isLossLogged = false;
            MeshLog.HubJoined.To(_log, WebSocketSignalingConnector.Describe(wanted.Hub), _mesh.Self, wanted.Network);
            Context.Parent.Tell(new HubJoined(wanted.Hub, session.Hub, wanted.Network));
        }

        _isMoving = false;
        _probes = 0;
        ScheduleBetterHubProbe();
    }

    // A repeated announcement makes the hub introduce this peer again. If the first one is still pending, it has the same effect.
    private void OnAnnounceAgain(AnnounceAgain again, HubSession session)
    {
        if (session.IsAnnounced && _wanted.Value!.Network == again.Network)
            session.Announce(_wanted.Value);
    }

    private void OnMove(SignalingProtocol.Move move, HubSession session)
    {
        Connect wanted = _wanted.Value!;
        if (wanted.Network == move.Network)
            return;
        wanted = wanted with { Network = move.Network };
        _wanted.Value = wanted;
        if (!session.IsAnnounced)
            return;
        if (session.Hub is not null)
        {
            session.Announce(wanted);
            Context.Parent.Tell(new HubMoved(move.Network), Self);
            return;
        }

        session.Leave(_clock.UtcNow);
        EndSession();
        _isMoving = true;
        Become(Moving);
        Timers.StartSingleTimer("close", CloseOverdue.Instance, CloseTimeout);
    }

    private void AwaitSettled()
    {
        Timers.Cancel("close");
        _memory.SettledAt = _clock.Now + _mesh.Settings.Signaling.SettleAfterClose;
        Timers.StartSingleTimer("settle", Settled.Instance, _mesh.Settings.Signaling.SettleAfterClose);
    }

    private void OnClosed(HubCallbacks.Closed closed)
    {
        EndSession();
        string reason = closed.Code is { } code ? $"{closed.Reason} ({code})" : closed.Reason;
        // The hub's text is that of 1.1.3, which names no setting.
        if (closed.Reason == "Maximum connections reached")
            reason += ", so raise the hub's limits.connections";
        if (closed.Reason is CloseReasons.Replaced or CloseReasons.AlreadyConnected)
            OnIdConflict(reason);
        else
            OnConnectionLost(reason);
    }

    private void OnIdConflict(string reason)
    {
        TimeSpan pause = _backoff.AfterIdConflict(_clock.Now);
        if (_backoff.IdConflicts == 2)
            MeshLog.IdInUse.To(_log, _mesh.Self, WebSocketSignalingConnector.Describe(_wanted.Value!.Hub));
        Retry(reason, pause, _backoff.IdConflicts > 1 ? HubLoss.IdInUse : HubLoss.Unreachable);
    }

    private void OnConnectionLost(string reason, HubLoss cause = HubLoss.Unreachable)
    {
        Uri lost = _wanted.Value!.Hub;
        TimeSpan pause = _backoff.AfterLoss(_clock.Now);
        bool isNextTried = _hubs!.TryNext(_backoff.WasSteady);
        _wanted.Value = _wanted.Value with { Hub = _hubs.Current };
        Retry(reason, isNextTried ? TimeSpan.Zero : pause, cause, lost);
    }

    // A peer that reconnects before a legacy hub has processed the close is unreachable there.
    private void EndSession()
    {
        if (_session is { Hub: null })
            _memory.SettledAt = _clock.Now + _mesh.Settings.Signaling.SettleAfterClose;
        _session = null;
    }

    private void Retry(string reason, TimeSpan pause, HubLoss cause, Uri? lost = null)
    {
        Uri hub = lost ?? _wanted.Value!.Hub;
        _isMoving = false;
        Timers.Cancel("announce");
        Timers.Cancel("better");
        TimeSpan settling = _memory.SettledAt - _clock.Now;
        pause = pause < settling ? settling : pause;
        Become(Backoff);
        Timers.StartSingleTimer("again", TryAgain.Instance, pause);
        if (reason.EndsWith(CloseReasons.OwnAddress, StringComparison.Ordinal))
            cause = HubLoss.OwnAddress;
        if (cause == HubLoss.Outdated && _loggedAsOutdated.Add(hub))
            MeshLog.VersionOutdated.To(_log, reason);
        else if (!_isLossLogged && cause == HubLoss.OwnAddress)
            MeshLog.WaitingForOthers.To(_log, WebSocketSignalingConnector.Describe(hub));
        else if (!_isLossLogged && cause != HubLoss.Outdated)
            MeshLog.HubLost.To(_log, WebSocketSignalingConnector.Describe(hub), reason);
        _isLossLogged = true;
        Uri next = _wanted.Value!.Hub;
        Context.Parent.Tell(new HubLost(hub, reason, pause) { Cause = cause, Next = next == hub ? null : next });
    }

    // The disconnect completes even if sending the goodbye throws.
    private void OnDisconnect()
    {
        try
        {
            Leave();
        }
        finally
        {
            _wanted.Value = null;
            _mesh.Ports.Traversal?.OnHubLeft();
            Become(Disconnected);
            Sender.Tell(new HubLeft());
        }
    }

    private void Leave()
    {
        Timers.CancelAll();
        _isMoving = false;
        _attempt = 0;
        _connecting?.Cancel();
        _connecting?.Dispose();
        _probing?.Cancel();
        _probing?.Dispose();
        _connecting = null;
        _probing = null;
        if (_session is null)
            return;
        _session.Leave(_clock.UtcNow);
        EndSession();
    }

    private static string Innermost(Exception error) => error.GetBaseException().Message;

    private sealed record Opened(int Attempt, ISignalingConnection Connection) : IDeadLetterSuppression;

    private sealed record OpenFailed(int Attempt, Exception Cause) : IDeadLetterSuppression
    {
        public string Reason => Cause.Message;

        public HubLoss Loss => Cause is HttpRequestException { StatusCode: HttpStatusCode.Unauthorized } ? HubLoss.TokenRefused : HubLoss.Unreachable;
    }

    private sealed class AnnounceNow : IDeadLetterSuppression
    {
        public static readonly AnnounceNow Instance = new();
    }

    private sealed class TryAgain : IDeadLetterSuppression
    {
        public static readonly TryAgain Instance = new();
    }

    private sealed class CloseOverdue : IDeadLetterSuppression
    {
        public static readonly CloseOverdue Instance = new();
    }

    private sealed class Settled : IDeadLetterSuppression
    {
        public static readonly Settled Instance = new();
    }
}
