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
/// This hub connects as a hub: see docs/wire-protocol.md, "Hubs among themselves". The legacy hub announces its clients and forwards signals between
/// them and local ones. It can act only for its own clients: a locally connected client keeps its id.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes: an actor has a life cycle of its own.")]
internal sealed class ForeignHubActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1), LongestPause = TimeSpan.FromSeconds(30);

    private readonly Uri _hub;
    private readonly HubGate _gate;
    private readonly ISignalingConnector _connector;
    private readonly Random _random;
    private readonly PeerId _self;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ConcurrentDictionary<PeerId, ForeignClient> _clients = [];      // also read from the hub's other actors
    private readonly CancellationTokenSource _stop = new();
    private ISignalingConnection? _connection;
    private int _failures;
    private int _connections;

    public ForeignHubActor(Uri hub, HubGate gate, ISignalingConnector connector, Random random)
    {
        (_hub, _gate, _connector, _random) = (hub, gate, connector, random);
        Span<byte> id = stackalloc byte[PeerId.TextLength / 2];
        random.NextBytes(id);
        _self = PeerId.Parse(Convert.ToHexStringLower(id));
    }

    public static Props Props(Uri hub, HubGate gate, ISignalingConnector connector, Random random) =>
        Akka.Actor.Props.Create<ForeignHubActor>(hub, gate, connector, random);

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
            case Heard m when m.Connection == _connections: OnHeard(m); break;
            case Heard m: m.Release?.Invoke(); break;
            case Closed m when m.Connection == _connections: Retry(m.Reason); break;
            case Closed: break;
            case TryAgain: Connect(); break;
            case ShownLife m: m.Client.Session.OnActivity(); break;
            case Ended m: OnEnded(m.Client); break;
            default: Unhandled(message); break;
        }
    }

    // The legacy hub announces its clients once per connection, and a process that is not in its cluster would refuse them all.
    private void Connect()
    {
        if (!_gate.IsInCluster)
        {
            Timers.StartSingleTimer("again", TryAgain.Instance, ShortestPause);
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
        TimeSpan pause = ShortestPause * Math.Pow(2, Math.Min(_failures, 5)) * (0.5 + _random.NextDouble());
        Timers.StartSingleTimer("again", TryAgain.Instance, pause < LongestPause ? pause : LongestPause);
    }

    private void OnHeard(Heard heard)
    {
        if (!SignalCodec.TryDecode(heard.Utf8, ProtocolLimits.Default, out SignalMessage? message, out _))
        {
            heard.Release?.Invoke();
            return;
        }

        switch (message.Kind)
        {
            case SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _):
                if (!found.IsHub && message.Network != NetworkName.HubMesh)
                    Announce(found.PeerId, message.Network, message.Data);
                break;
            case SignalKind.PeerDisconnected when PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _):
                if (_clients.TryRemove(gone.PeerId, out ForeignClient? client))
                    client.Session.OnClosed(code: null, "disconnected from its hub");
                break;
            case SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate when message.From is { } from && from != _self:
                if (!_clients.ContainsKey(from))
                    Announce(from, message.Network, AnnounceOf(from));      // announced before this connection, or never
                if (!_clients.ContainsKey(from))
                    break;
                _ = SayAsync(from, heard.Utf8, heard.Release);
                return;
        }

        heard.Release?.Invoke();
    }

    private void Announce(PeerId peer, NetworkName? network, RawJson data)
    {
        if (!_clients.TryGetValue(peer, out ForeignClient? client))
        {
            Knock knock = _gate.Knock(address: null, peer.ToString());
            if (knock.Visit is not { } visit)
            {
                if (knock.Reason == Refusal.NoCluster)
                    ReconnectWhenInCluster();
                return;
            }

            _clients[peer] = client = new(peer, _connection!, new Owner(Self, _clients));
            client.Session = _gate.Open(peer.ToString(), client, visit, pass: null);
        }

        SignalMessage announce = SignalMessage.Create(SignalKind.Announce, data) with { Network = network ?? NetworkName.Global };
        _ = SayAsync(peer, SignalCodec.Encode(announce), release: null);
    }

    private static RawJson AnnounceOf(PeerId peer) => new AnnounceData(peer).ToJson();

    // Backpressure: the legacy hub's socket is read no faster than the sessions handle its messages.
    private async Task SayAsync(PeerId peer, ReadOnlyMemory<byte> utf8, Action? release)
    {
        ValueTask handled = _clients[peer].Session.OnMessageAsync(utf8, isBinary: false);
        await handled.ConfigureAwait(false);
        release?.Invoke();
    }

    private void OnEnded(ForeignClient client)
    {
        _clients.TryRemove(new(client.Peer, client));
        client.Session.OnClosed(code: null, "ended by the hub");
    }

    private void EndClients(string reason)
    {
        foreach (ForeignClient client in _clients.Values)
            client.Session.OnClosed(code: null, reason);
        _clients.Clear();
    }

    private sealed record Opened(ISignalingConnection Connection);

    private sealed record Failed(string Reason);

    private sealed record Heard(int Connection, ReadOnlyMemory<byte> Utf8, Action? Release);

    private sealed record Closed(int Connection, string Reason);

    private sealed record ShownLife(ForeignClient Client);

    private sealed record Ended(ForeignClient Client);

    private sealed class TryAgain
    {
        public static readonly TryAgain Instance = new();
    }

    private sealed class Receiver(IActorRef actor, int connection) : ISignalingReceiver
    {
        public void OnMessage(ReadOnlyMemory<byte> utf8, Action? release) => actor.Tell(new Heard(connection, utf8, release), ActorRefs.NoSender);

        public void OnClosed(int? code, string reason) =>
            actor.Tell(new Closed(connection, code is null ? reason : $"{reason} ({code})"), ActorRefs.NoSender);
    }

    private sealed class Owner(IActorRef actor, ConcurrentDictionary<PeerId, ForeignClient> clients) : ForeignClient.IOwner
    {
        public bool Knows(PeerId peer) => clients.ContainsKey(peer);

        public void ShowLife(ForeignClient client) => actor.Tell(new ShownLife(client), ActorRefs.NoSender);

        public void End(ForeignClient client) => actor.Tell(new Ended(client), ActorRefs.NoSender);
    }
}
