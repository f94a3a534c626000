using System.Net.WebSockets;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Tests;

/// <summary>A client of a hub's relay that sends exactly what a test tells it.</summary>
internal sealed class RelayPeer : IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    private readonly ClientWebSocket _socket = new();

    public static PeerId Id { get; } = PeerId.Parse(new string('a', PeerId.TextLength));

    /// <summary>Opens the WebSocket.</summary>
    /// <returns>The peer, and the HTTP status: 101 unless it was refused.</returns>
    public static async Task<(RelayPeer Peer, int Status)> OpenAsync(string url, string? token = null)
    {
        RelayPeer peer = new();
        peer._socket.Options.CollectHttpResponseDetails = true;
        if (token is not null)
            peer._socket.Options.SetRequestHeader("Authorization", $"Bearer {token}");
        Task connecting = peer._socket.ConnectAsync(HubAddress.RelayOf(new(url), Id), CancellationToken.None).WaitAsync(HangGuard);
        await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return (peer, (int)peer._socket.HttpStatusCode);
    }

    /// <summary>Connects, names its network and binds keys; the hub has handled all of it when this completes.</summary>
    public static async Task<RelayPeer> JoinAsync(string url, string network, params UInt128[] keys)
    {
        (RelayPeer peer, int status) = await OpenAsync(url);
        Assert.Equal(101, status);
        await peer.SendAsync(RelayFrame.Hello(NetworkName.Parse(network)));
        foreach (UInt128 key in keys)
            await peer.SendAsync(RelayFrame.Bind(key));
        Assert.Empty(await peer.DrainAsync());
        return peer;
    }

    /// <summary>A data frame with one datagram that has the header of a DTLS record.</summary>
    public static byte[] Data(UInt128 to, byte mark = 0, int bytes = 100)
    {
        byte[] record = new byte[bytes];
        (record[0], record[1], record[2], record[^1]) = (23, 0xFE, 0xFD, mark);
        return RelayFrame.Data(to, record, bytes);
    }

    public Task SendAsync(ReadOnlyMemory<byte> frame) =>
        _socket.SendAsync(frame, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None).AsTask().WaitAsync(HangGuard);

    /// <summary>The next frame; empty if the hub closed the connection.</summary>
    public async Task<byte[]> ReceiveAsync()
    {
        byte[] buffer = new byte[RelayFrame.MaxBytes + 1];
        for (var length = 0; ;)
        {
            ValueWebSocketReceiveResult read =
                await _socket.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None).AsTask().WaitAsync(HangGuard);
            length += read.Count;
            if (read.EndOfMessage)
                return buffer[..length];
        }
    }

    /// <summary>The frames that arrive before the answer to a ping sent now.</summary>
    public async Task<List<byte[]>> DrainAsync()
    {
        await SendAsync(RelayFrame.Ping);
        List<byte[]> frames = [];
        for (byte[] frame; RelayFrame.TypeOf(frame = await ReceiveAsync()) != RelayFrameType.Pong; frames.Add(frame))
            Assert.True(frame.Length > 0, $"closed: {_socket.CloseStatusDescription}");
        return frames;
    }

    /// <summary>Waits for the hub to close the connection.</summary>
    /// <returns>Its reason.</returns>
    public async Task<string?> ClosedAsync()
    {
        Assert.Empty(await ReceiveAsync());
        return _socket.CloseStatusDescription;
    }

    public void Dispose() => _socket.Dispose();
}
