using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Keeps this peer announced in its home network at a hub beside its regular one, and carries the signals for the network actor.</summary>
/// <remarks>
/// Two URLs may lead to the same hub or cluster. This session therefore never answers a challenge, and so cannot displace the regular one.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes: an actor has a life cycle of its own.")]
internal sealed class SpareHubActor(MeshContext mesh, SignalingProtocol.Connect wanted) : GuardedActor, IWithTimers
{
    private static readonly TimeSpan SameHubPause = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _stopped = new();
    private readonly Random _random = mesh.Ports.NewRandom();
    private HubBackoff _backoff = null!;
    private ActorClock _clock = null!;
    private HubSession? _session;
    private int _connection;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MeshContext mesh, SignalingProtocol.Connect wanted) =>
        ActorFactory<SpareHubActor>.Props(() => new SpareHubActor(mesh, wanted));

    protected override void PreStart()
    {
        _backoff = new(mesh.Settings.Signaling.Reconnect, _random);
        _clock = new(this, mesh.ClockOf(Context));
        Connect();
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _stopped.Dispose();
        _session?.CloseWithoutGoodbye();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Opened { Connection: { } connection } m:
                m.CloseOnStop.Unregister();
                _session = new(mesh, connection, _random);
                connection.Start(new HubCallbacks(Self, ++_connection));
                break;
            case Opened: _clock.Once(this, _backoff.AfterLoss(_clock.Now), Connect); break;
            case HubCallbacks.Arrived m: OnArrived(m); break;
            case HubCallbacks.Closed m when m.Connection == _connection: OnClosed(m.Reason); break;
            case HubCallbacks.Closed: break;
            case SignalingProtocol.SendSignal m when _session is { IsAnnounced: true }: _session.Forward(m); break;
            case SignalingProtocol.SendSignal m: Sender.Tell(new SignalingProtocol.SignalUnsent(m)); break;
            case ActorClock.Due m: m.Call(); break;
            default: Unhandled(message); break;
        }
    }

    private void Connect() => _ = ConnectAsync(Self, _stopped.Token);

    // The actor may stop while the connection opens, or while the message waits. An unannounced session would then keep this peer's id.
    private async Task ConnectAsync(IActorRef self, CancellationToken stopped)
    {
        Task<ISignalingConnection> opening = mesh.Ports.Signaling.ConnectAsync(wanted.Hub, mesh.Self, stopped);
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        ISignalingConnection? connection = opening.IsCompletedSuccessfully ? await opening : null;
        self.Tell(new Opened(connection, connection is null ? default : stopped.Register(() => connection.Close("superseded"))), ActorRefs.NoSender);
    }

    private void OnArrived(HubCallbacks.Arrived arrived)
    {
        mesh.Counters.Traffic.CountReceived(TrafficPurpose.Upkeep, arrived.Utf8.Length);
        if (!SignalCodec.TryDecode(arrived.Utf8, ProtocolLimits.Default, out SignalMessage? message, out _))
            mesh.Counters.Drop(DropReason.MalformedSignal);
        else if (message.Kind == SignalKind.Connected && _session is { } session)
            OnAccepted(message, session);
        else if (message.Kind != SignalKind.NetworkCounts && (message.Network ?? NetworkName.Global) == wanted.Home
            && (message.Target ?? mesh.Self) == mesh.Self)
            Context.Parent.Tell(new NetworkProtocol.TakeSignal(message) { By = Self });
        arrived.Release?.Invoke();
    }

    private void OnAccepted(SignalMessage message, HubSession session)
    {
        session.Hub = ConnectedData.TryRead(message.Data, out ConnectedData? data, out _) ? data.Hub : null;
        session.Announce(wanted);
        _backoff.Joined(_clock.Now);
    }

    private void OnClosed(string reason)
    {
        _session = null;
        Context.Parent.Tell(new Lost());
        TimeSpan pause = _backoff.AfterLoss(_clock.Now) + mesh.Settings.Signaling.SettleAfterClose;
        _clock.Once(this, reason is CloseReasons.Replaced or CloseReasons.AlreadyConnected ? SameHubPause : pause, Connect);
    }

    /// <summary>To the network actor: this path reaches no peer any more.</summary>
    public sealed record Lost : IDeadLetterSuppression;

    private sealed record Opened(ISignalingConnection? Connection, CancellationTokenRegistration CloseOnStop) : IDeadLetterSuppression;
}
