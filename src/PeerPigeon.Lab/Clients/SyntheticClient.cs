using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab.Clients;

/// <summary>
/// A signaling-only hub client that opens no links. It records pongs, signals and member counts, and fails over to another hub when its connection is
/// lost.
/// </summary>
internal sealed class SyntheticClient
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private static readonly byte[] Ping = SignalCodec.Encode(SignalMessage.Create(SignalKind.Ping));

    private readonly SyntheticClientPool _pool;
    private readonly IReadOnlyList<Uri> _hubs;
    private readonly byte[] _announce;
    private int _hub;
    private long _pingedAt;
    private ClientWebSocket? _socket;
    private Task _sending = Task.CompletedTask;

    public SyntheticClient(SyntheticClientPool pool, IReadOnlyList<Uri> hubs, int number, NetworkName network)
    {
        _pool = pool;
        _hub = number % hubs.Count;
        Network = network;
        Span<byte> id = stackalloc byte[PeerId.ByteLength];
        Random.Shared.NextBytes(id);
        Id = PeerId.FromBytes(id);
        _hubs = [.. hubs.Select(hub => new UriBuilder(hub) { Scheme = hub.Scheme.Replace("http", "ws", StringComparison.Ordinal), Query = $"peerId={Id}" }.Uri)];
        AnnounceData data = new(Id) { Capabilities = [Capabilities.Counts] };
        _announce = SignalCodec.Encode(SignalMessage.Create(SignalKind.Announce, data.ToJson()) with { Network = network });
    }

    public PeerId Id { get; }

    public NetworkName Network { get; }

    /// <summary>The client that it sends signals to.</summary>
    public PeerId Neighbour { get; set; }

    /// <summary>The true number of members in its network.</summary>
    public int Members { get; set; }

    public bool IsConnected { get; private set; }

    /// <summary>The send time of the latest answered ping, in Unix milliseconds.</summary>
    public long AnsweredAt { get; private set; }

    /// <summary>The send time of the latest signal received, in Unix milliseconds.</summary>
    public long SignalledAt { get; private set; }

    /// <summary>The number of members that the hub reports for its network.</summary>
    public int ReportedMembers { get; private set; }

    /// <summary>Connects, and reconnects after each failure, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (int failures = 0; !stop.IsCancellationRequested; _hub = NextHub())
        {
            using ClientWebSocket socket = new() { Options = { KeepAliveInterval = TimeSpan.FromSeconds(1), KeepAliveTimeout = ConnectTimeout } };
            try
            {
                await _pool.ConnectAsync(() => ConnectAsync(socket, stop), stop);
                failures = 0;
                await ReadAsync(socket, stop);
            }
            catch (Exception lost) when (lost is WebSocketException or OperationCanceledException or IOException)
            {
                failures++;
            }

            IsConnected = false;
            if (failures >= _hubs.Count && !stop.IsCancellationRequested)
                await Task.Delay(RetryDelay, CancellationToken.None);
        }
    }

    /// <summary>Sends a ping to the hub and a signal to its neighbour, unless it is disconnected or still sending.</summary>
    public void Signal()
    {
        if (!IsConnected || _socket is not { State: WebSocketState.Open } socket || !_sending.IsCompleted)
            return;
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        string text = string.Create(
            CultureInfo.InvariantCulture,
            $$"""{"type":"ice-candidate","data":{"candidate":"{{now}}"},"networkName":"{{Network.WireName}}","targetPeerId":"{{Neighbour}}"}""");
        _sending = SendAllAsync(socket, [Ping, Encoding.UTF8.GetBytes(text)]);
        _pingedAt = now;
    }

    private static async Task SendAllAsync(ClientWebSocket socket, params IReadOnlyList<byte[]> messages)
    {
        foreach (byte[] utf8 in messages)
            await SendAsync(socket, utf8, CancellationToken.None);
    }

    // Random, so that the clients of a failed hub spread over the others.
    private int NextHub() => _hubs.Count == 1 ? 0 : (_hub + 1 + Random.Shared.Next(_hubs.Count - 1)) % _hubs.Count;

    private async Task ConnectAsync(ClientWebSocket socket, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(ConnectTimeout);
        await socket.ConnectAsync(_hubs[_hub], timeout.Token);
    }

    private async Task ReadAsync(ClientWebSocket socket, CancellationToken stop)
    {
        byte[] buffer = new byte[8 * 1024];
        var length = 0;
        while (await socket.ReceiveAsync(buffer.AsMemory(length), stop) is var read && read.MessageType != WebSocketMessageType.Close)
        {
            length += read.Count;
            if (read.EndOfMessage)
            {
                if (SignalCodec.TryDecode(buffer.AsMemory(0, length).ToArray(), ProtocolLimits.Default, out SignalMessage? message, out _))
                    await HandleAsync(socket, message);
                length = 0;
            }
            else if (length == buffer.Length)
                Array.Resize(ref buffer, 2 * buffer.Length);
        }
    }

    private async Task HandleAsync(ClientWebSocket socket, SignalMessage message)
    {
        switch (message.Kind)
        {
            case SignalKind.Connected:
                _pingedAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
                await SendAllAsync(socket, [_announce, Ping]);
                OnConnected(socket);
                break;
            case SignalKind.Pong:
                AnsweredAt = _pingedAt;
                break;
            case SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _):
                _pool.Check(this, found.PeerId);
                break;
            case SignalKind.NetworkCounts when NetworkCountsData.TryRead(message.Data, out NetworkCountsData? counts, out _):
                ReportedMembers = counts.Active;
                break;
            case SignalKind.IceCandidate when message.From is { } from:
                _pool.Check(this, from);
                if (message.Data.TryGetMember("candidate", out RawJson candidate) && candidate.TryGetString(out string? text)
                    && long.TryParse(text, CultureInfo.InvariantCulture, out long sentAt))
                    SignalledAt = Math.Max(SignalledAt, sentAt);
                break;
        }
    }

    private void OnConnected(ClientWebSocket socket)
    {
        _socket = socket;
        IsConnected = true;
    }

    private static async Task SendAsync(ClientWebSocket socket, byte[] utf8, CancellationToken stop)
    {
        try
        {
            await socket.SendAsync(utf8, WebSocketMessageType.Text, endOfMessage: true, stop);
        }
        catch (Exception lost) when (lost is WebSocketException or ObjectDisposedException or InvalidOperationException or IOException)
        {
            // The read loop detects the lost connection too.
        }
    }
}
