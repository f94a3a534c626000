using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace PeerPigeon.Hub.Tests;

/// <summary>A byte-level WebSocket client that answers no ping and reads only on request.</summary>
public sealed class RawWebSocketClient : IAsyncDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private readonly Socket _socket;
    private readonly NetworkStream _stream;

    private RawWebSocketClient(Socket socket)
    {
        _socket = socket;
        _stream = new NetworkStream(socket);
    }

    /// <summary>Opens only the TCP connection.</summary>
    public static async Task<RawWebSocketClient> DialAsync(HubServer hub)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4_096 };
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(hub.Urls[0]).Port).WaitAsync(HangGuard);
        return new RawWebSocketClient(socket);
    }

    /// <summary>Upgrades the connection, and reads only the response headers.</summary>
    public static async Task<RawWebSocketClient> ConnectAsync(HubServer hub, string id)
    {
        RawWebSocketClient client = await DialAsync(hub);
        await client.SendBytesAsync(Encoding.ASCII.GetBytes(
            $"GET /?peerId={id} HTTP/1.1\r\nHost: hub\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"));
        StringBuilder header = new();
        byte[] one = new byte[1];
        while (!header.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await client._stream.ReadExactlyAsync(one).AsTask().WaitAsync(HangGuard);
            header.Append((char)one[0]);
        }

        Assert.StartsWith("HTTP/1.1 101", header.ToString(), StringComparison.Ordinal);
        return client;
    }

    public Task SendTextAsync(string text) => SendFrameAsync(0x81, Encoding.UTF8.GetBytes(text));

    public Task SendFrameAsync(byte first, byte[] payload) => SendBytesAsync(Frame(first, payload));

    /// <summary>One masked frame; the mask is zero, so the payload stays as it is.</summary>
    public static byte[] Frame(byte first, ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[14 + payload.Length];
        frame[0] = first;
        frame[1] = 0xFF;
        BinaryPrimitives.WriteUInt64BigEndian(frame.AsSpan(2), (ulong)payload.Length);
        payload.CopyTo(frame.AsSpan(14));
        return frame;
    }

    public Task SendBytesAsync(byte[] bytes) => _stream.WriteAsync(bytes).AsTask().WaitAsync(HangGuard);

    /// <summary>Reads until the other side ends.</summary>
    public async Task<long> ReadToEndAsync()
    {
        byte[] buffer = new byte[64 * 1_024];
        long total = 0;
        try
        {
            while (await _stream.ReadAsync(buffer).AsTask().WaitAsync(HangGuard) is var read and > 0)
                total += read;
        }
        catch (IOException)
        {
            // The connection was reset instead of closed.
        }

        return total;
    }

    /// <summary>Reads as far as the hub's close frame.</summary>
    /// <returns>Its code.</returns>
    public async Task<int> ReadCloseAsync() => BinaryPrimitives.ReadUInt16BigEndian(await ReadFrameAsync(0x88));

    /// <summary>Reads as far as the next frame with this first byte.</summary>
    /// <returns>Its payload.</returns>
    public async Task<byte[]> ReadFrameAsync(byte first)
    {
        while (true)
        {
            byte[] header = await ReadAsync(2);
            int length = header[1] == 126 ? BinaryPrimitives.ReadUInt16BigEndian(await ReadAsync(2)) : header[1];
            byte[] payload = await ReadAsync(length);
            if (header[0] == first)
                return payload;
        }
    }

    public void Abort() => _socket.Close(0);

    private async Task<byte[]> ReadAsync(int length)
    {
        byte[] bytes = new byte[length];
        await _stream.ReadExactlyAsync(bytes).AsTask().WaitAsync(HangGuard);
        return bytes;
    }

    public ValueTask DisposeAsync()
    {
        _socket.Dispose();
        return _stream.DisposeAsync();
    }
}
