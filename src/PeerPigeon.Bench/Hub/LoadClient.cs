using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace PeerPigeon.Bench.Hub;

/// <summary>
/// A minimal hub client on a raw socket, for generating load. It classifies messages by their prefix and parses no JSON, so that the hub dominates
/// the measurement.
/// </summary>
internal sealed class LoadClient : IDisposable
{
    private const int SmallBuffer = 2 * 1024;
    private const int LargeBuffer = 64 * 1024;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private long _frames;
    private long _lastFrameAt;
    private int _introductions;
    private long _introducedAt;

    private LoadClient(string id) => Id = id;

    public string Id { get; }

    /// <summary>The number of text frames received.</summary>
    public long Frames => Volatile.Read(ref _frames);

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last text frame.</summary>
    public long LastFrameAt => Volatile.Read(ref _lastFrameAt);

    /// <summary>The number of <c>peer-discovered</c> messages received.</summary>
    public int Introductions => Volatile.Read(ref _introductions);

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last introduction.</summary>
    public long IntroducedAt => Volatile.Read(ref _introducedAt);

    /// <summary>Whether the hub has ended the connection.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Called with the number of ICE candidates in each read from the socket.</summary>
    public Action<int>? CandidatesReceived { get; set; }

    private static ReadOnlySpan<byte> Introduction => "{\"type\":\"peer-discovered\""u8;

    private static ReadOnlySpan<byte> Candidate => "{\"type\":\"ice-candidate\""u8;

    /// <summary>Connects with this peer id and, unless <paramref name="network"/> is null, announces itself in that network.</summary>
    public static async Task<LoadClient> ConnectAsync(IPEndPoint hub, string id, string? network, CancellationToken stop)
    {
        LoadClient client = new(id);
        try
        {
            await client._socket.ConnectAsync(hub, stop);
            await client.UpgradeAsync(stop);
            if (network is not null)
                client.Send(WebSocketFrame.Of($$"""{"type":"announce","data":{"peerId":"{{id}}"},"maxPeers":3,"networkName":"{{network}}"}"""));
        }
        catch (Exception broken)
        {
            client.Dispose();
            if (broken is SocketException refused)
                throw new IOException($"a client cannot connect to the hub: {refused.Message}", refused);
            throw;
        }

        _ = client.ReadAsync();
        return client;
    }

    public void Send(ReadOnlySpan<byte> frames)
    {
        while (!frames.IsEmpty)
            frames = frames[_socket.Send(frames)..];
    }

    public void Dispose() => _socket.Dispose();

    private async Task UpgradeAsync(CancellationToken stop)
    {
        Send(Encoding.ASCII.GetBytes(
            $"GET /?peerId={Id} HTTP/1.1\r\nHost: bench\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"));

        // Byte by byte, because the first frame may follow at once.
        byte[] answer = new byte[1024];
        int length = 0;
        while (!answer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
        {
            if (length == answer.Length || await _socket.ReceiveAsync(answer.AsMemory(length, 1), stop) == 0)
                break;
            length++;
        }

        if (!answer.AsSpan().StartsWith("HTTP/1.1 101"u8))
            throw new IOException($"the hub refused a client: {Encoding.ASCII.GetString(answer, 0, length).Split('\r')[0]}");
    }

    private async Task ReadAsync()
    {
        byte[] buffer = new byte[SmallBuffer];
        int length = 0;
        try
        {
            while (await _socket.ReceiveAsync(buffer.AsMemory(length)) is var read and > 0)
            {
                length += read;
                int used = ReadFrames(buffer.AsSpan(0, length));
                buffer.AsSpan(used, length - used).CopyTo(buffer);
                length -= used;
                if (length == buffer.Length || (CandidatesReceived is not null && buffer.Length < LargeBuffer))
                    Array.Resize(ref buffer, Math.Max(LargeBuffer, 2 * buffer.Length));
            }
        }
        catch (Exception end) when (end is SocketException or ObjectDisposedException)
        {
            // The hub closed the connection, or this client was disposed.
        }

        IsClosed = true;
    }

    /// <summary>Processes every complete frame.</summary>
    /// <returns>The number of bytes consumed.</returns>
    private int ReadFrames(ReadOnlySpan<byte> bytes)
    {
        int used = 0, frames = 0, introductions = 0, candidates = 0;
        for (; WebSocketFrame.TryRead(bytes[used..], out WebSocketFrame frame); used += frame.Length)
        {
            if (frame.Opcode == WebSocketFrame.Text)
                frames++;
            if (frame.Opcode == WebSocketFrame.Ping)
                Send(WebSocketFrame.Of(WebSocketFrame.Pong, frame.Payload));
            else if (frame.Payload.StartsWith(Introduction))
                introductions++;
            else if (frame.Payload.StartsWith(Candidate))
                candidates++;
        }

        if (frames > 0)
        {
            Volatile.Write(ref _lastFrameAt, Stopwatch.GetTimestamp());
            Volatile.Write(ref _frames, _frames + frames);
        }

        if (introductions > 0)
        {
            Volatile.Write(ref _introducedAt, Stopwatch.GetTimestamp());
            Volatile.Write(ref _introductions, _introductions + introductions);
        }

        if (candidates > 0)
            CandidatesReceived?.Invoke(candidates);
        return used;
    }
}
