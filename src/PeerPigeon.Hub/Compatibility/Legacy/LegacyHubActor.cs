using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// Maintains the connection to one legacy (PeerPigeon 1.1.3) hub, so that the clients of both hubs can discover and signal each other.
/// </summary>
/// <remarks>
/// This hub connects as a hub: see docs/internals/wire-protocol.md, "Hubs among themselves". The legacy hub announces its clients and forwards
/// signals between them and local ones. It can act only for its own clients: a locally connected client keeps its id.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes: an actor has a life cycle of its own.")]
internal sealed class LegacyHubActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan MinBackoff = TimeSpan.FromSeconds(1), MaxBackoff = TimeSpan.FromSeconds(30);

    private readonly Uri _hub;
    private readonly HubGate _gate;
    private readonly ISignalingConnector _connector;
    private readonly Random _random;
    private readonly PeerId _self;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ConcurrentDictionary<PeerId, LegacyHubClient> _clients = [];      // also read from the hub's other actors
    private readonly CancellationTokenSource _stop = new();
    private ISignalingConnection? _connection;
    private int _failures;
    private int _connections;

    public LegacyHubActor(Uri hub, HubGate gate, ISignalingConnector connector, Random random)
    {
        _hub = hub;
        _gate = gate;
        _connector = connector;
        _random = random;
        Span<byte> id = stackalloc byte[PeerId.TextLength / 2];
        random.NextBytes(id);
        _self = PeerId.Parse(Convert.ToHexStringLower(id));
    }

    public static Props Props(Uri hub, HubGate gate, ISignalingConnector connector, Random random) =>
        Akka.Actor.Props.Create<LegacyHubActor>(hub, gate, connector, random);

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart() => Connect();

    /// <inheritdoc />
    protected override void PostStop()
    {
        _stop.Cancel();
        _stop.Dispose();
        _connection?.Close("Server shutting down");
        EndClients("hub is shutting down");
    }

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Opened m: OnOpened(m.Connection); break;
            case Failed m: Retry(m.Reason); break;
            case Received m when m.Connection == _connections: OnReceived(m); break;
            case Received m: m.Release?.Invoke(); break;
            case Closed m when m.Connection == _connections: Retry(m.Reason); break;
            case Closed: break;
            case Reconnect: Connect(); break;
            case PingAnswered m: m.Client.Session.OnActivity(); break;
            case Ended m: OnEnded(m.Client); break;
            default: Unhandled(message); break;
        }
    }

    // The legacy hub announces its clients once per connection, and a process that is not in its cluster would refuse them all.
    private void Connect()
    {
        if (!_gate.IsInCluster)
        {
            Timers.StartSingleTimer("again", Reconnect.Instance, MinBackoff);
            return;
        }

        _connector.ConnectAsync(_hub, _self, _stop.Token).PipeTo(
            Self, useConfigureAwait: true, success: connection => new Opened(connection),
            failure: error => new Failed(error.GetBaseException().Message));
    }

    // After a reconnect the legacy hub announces all its clients again, so the refused ones need not be remembered.
    private void ReconnectWhenInCluster()
    {
        const string Reason = "this process is cut off from its cluster";
        _connections++;
        _connection?.Close(Reason);
        Retry(Reason);
    }

    private void OnOpened(ISignalingConnection connection)
    {
        _connection = connection;
        _failures = 0;
        connection.Start(new Receiver(Self, ++_connections));
        HubLog.ForeignHubJoined(_log, _hub);
        var hub = new AnnounceData(_self) { IsHub = true, Capabilities = ["signaling", "relay"] };
        connection.TrySend(SignalCodec.Encode(SignalMessage.Create(SignalKind.Announce, hub.ToJson()) with { Network = NetworkName.HubMesh }));
    }

    private void Retry(string reason)
    {
        _connection = null;
        EndClients("its hub is gone");
        if (_failures++ == 0)
            HubLog.ForeignHubLost(_log, _hub, reason);
        TimeSpan pause = MinBackoff * Math.Pow(2, Math.Min(_failures, 5)) * (0.5 + _random.NextDouble());
        Timers.StartSingleTimer("again", Reconnect.Instance, pause < MaxBackoff ? pause : MaxBackoff);
    }

    private void OnReceived(Received received)
    {
        if (!SignalCodec.TryDecode(received.Utf8, ProtocolLimits.Default, out SignalMessage? message, out _))
        {
            received.Release?.Invoke();
            return;
        }

        switch (message.Kind)
        {
            case SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _):
                if (!found.IsHub && message.Network != NetworkName.HubMesh)
                    Announce(found.PeerId, message.Network, message.Data);
                break;
            case SignalKind.PeerDisconnected when PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _):
                if (_clients.TryRemove(gone.PeerId, out LegacyHubClient? client))
                    client.Session.OnClosed(code: null, "disconnected from its hub");
                break;
            case SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate when message.From is { } from && from != _self:
                if (!_clients.ContainsKey(from))
                    Announce(from, message.Network, AnnounceOf(from));      // announced before this connection, or never
                if (!_clients.ContainsKey(from))
                    break;
                _ = DeliverAsync(from, received.Utf8, received.Release);
                return;
        }

        received.Release?.Invoke();
    }

    private void Announce(PeerId peer, NetworkName? network, RawJson data)
    {
        if (!_clients.TryGetValue(peer, out LegacyHubClient? client))
        {
            ConnectResult result = _gate.TryConnect(address: null, peer.ToString());
            if (result.Lease is not { } lease)
            {
                if (result.Reason == Refusal.NoCluster)
                    ReconnectWhenInCluster();
                return;
            }

            _clients[peer] = client = new(peer, _connection!, new Owner(Self, _clients));
            client.Session = _gate.Open(peer.ToString(), client, lease, ticket: null);
        }

        SignalMessage announce = SignalMessage.Create(SignalKind.Announce, data) with { Network = network ?? NetworkName.Global };
        _ = DeliverAsync(peer, SignalCodec.Encode(announce), release: null);
    }

    private static RawJson AnnounceOf(PeerId peer) => new AnnounceData(peer).ToJson();

    // Backpressure: the legacy hub's socket is read no faster than the sessions handle its messages.
    private async Task DeliverAsync(PeerId peer, ReadOnlyMemory<byte> utf8, Action? release)
    {
        ValueTask handled = _clients[peer].Session.OnMessageAsync(utf8, isBinary: false);
        await handled.ConfigureAwait(false);
        release?.Invoke();
    }

    private void OnEnded(LegacyHubClient client)
    {
        _clients.TryRemove(new(client.Peer, client));
        client.Session.OnClosed(code: null, "ended by the hub");
    }

    private void EndClients(string reason)
    {
        foreach (LegacyHubClient client in _clients.Values)
            client.Session.OnClosed(code: null, reason);
        _clients.Clear();
    }

    private sealed record Opened(ISignalingConnection Connection);

    private sealed record Failed(string Reason);

    private sealed record Received(int Connection, ReadOnlyMemory<byte> Utf8, Action? Release);

    private sealed record Closed(int Connection, string Reason);

    private sealed record PingAnswered(LegacyHubClient Client);

    private sealed record Ended(LegacyHubClient Client);

    private sealed class Reconnect
    {
        public static readonly Reconnect Instance = new();
    }

    private sealed class Receiver(IActorRef actor, int connection) : ISignalingReceiver
    {
        public void OnMessage(ReadOnlyMemory<byte> utf8, Action? release) => actor.Tell(new Received(connection, utf8, release), ActorRefs.NoSender);

        public void OnClosed(int? code, string reason) =>
            actor.Tell(new Closed(connection, code is null ? reason : $"{reason} ({code})"), ActorRefs.NoSender);
    }

    private sealed class Owner(IActorRef actor, ConcurrentDictionary<PeerId, LegacyHubClient> clients) : LegacyHubClient.IOwner
    {
        public bool Knows(PeerId peer) => clients.ContainsKey(peer);

        public void AnswerPing(LegacyHubClient client) => actor.Tell(new PingAnswered(client), ActorRefs.NoSender);

        public void End(LegacyHubClient client) => actor.Tell(new Ended(client), ActorRefs.NoSender);
    }
}
