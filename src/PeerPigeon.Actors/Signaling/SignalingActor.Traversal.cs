using Akka.Event;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <content>Passes the hub's STUN servers and relay on to the links, and replaces a connection that a change of address has killed.</content>
internal sealed partial class SignalingActor
{
    private const string PongTimer = "pong";

    // A silent link is weaker evidence than a changed address: its remote peer may simply be gone.
    private static readonly TimeSpan PongTimeoutAfterChange = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan PongTimeoutAfterSilence = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LongestRefresh = TimeSpan.FromDays(1);

    private Action<bool>? _onSuspected;
    private bool _hasWarnedOfLoopback;

    private void UseHub(Uri hub, HubSession session)
    {
        _mesh.Ports.Traversal?.OnHubJoined(hub, session.Hub);
        if (_mesh.Ports.Traversal is { WantsIceServers: true })
            session.RequestIceServers();
        if (_hasWarnedOfLoopback || _mesh.Ports.Links is not [DirectLinkTransport { IsLoopbackOnly: true }, ..] || OutboundProxy.IsThisMachine(hub))
            return;
        _hasWarnedOfLoopback = true;
        MeshLog.DirectLinksLocal.To(_log, WebSocketSignalingConnector.Describe(hub));
    }

    private void OnIceServers(SignalMessage message)
    {
        if (!message.FromSystem || _mesh.Ports.Traversal is not { WantsIceServers: true } traversal
            || !IceServersData.TryRead(message.Data, out IceServersData? data, out _))
        {
            _mesh.Counters.Drop(DropReason.MalformedSignal);
            return;
        }

        traversal.OnIceServers(_wanted.Value!.Hub, data);
        if (data.RefreshAfter is { } seconds)
            Timers.StartSingleTimer("ice-servers", RefreshIceServers.Instance, TimeSpan.FromSeconds(Math.Min(seconds, LongestRefresh.TotalSeconds)));
    }

    // TCP does not notice that an address has changed, and the WebSocket's keep-alive takes up to a minute to.
    private void Verify(HubSession session, bool hasNetworkChanged)
    {
        if (!session.IsAnnounced || (Timers.IsTimerActive(PongTimer) && !hasNetworkChanged))
            return;
        session.Ping();
        Timers.StartSingleTimer(PongTimer, PongOverdue.Instance, hasNetworkChanged ? PongTimeoutAfterChange : PongTimeoutAfterSilence);
    }

    private void OnPongOverdue(HubSession session)
    {
        session.CloseWithoutGoodbye();
        EndSession();
        Retry("no answer to a ping; this machine's address may have changed", TimeSpan.Zero, HubLoss.Unreachable);
    }

    /// <inheritdoc cref="NatTraversal.HubSuspected" />
    internal sealed record HubSuspected(bool HasNetworkChanged) : IDeadLetterSuppression;

    private sealed class PongOverdue : IDeadLetterSuppression
    {
        public static readonly PongOverdue Instance = new();
    }

    private sealed class RefreshIceServers : IDeadLetterSuppression
    {
        public static readonly RefreshIceServers Instance = new();
    }
}
