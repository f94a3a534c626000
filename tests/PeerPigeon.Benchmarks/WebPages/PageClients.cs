using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;

namespace PeerPigeon.Benchmarks;

/// <summary>WebSockets that speak enough of SignalR's protocol to join a group and count its messages. They share the servers' cores.</summary>
internal sealed class PageClients : IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    private readonly List<ClientWebSocket> _sockets = [];
    private readonly Channel<bool> _completed = Channel.CreateUnbounded<bool>();
    private long _outstanding;

    public async Task ConnectAsync(int port, int group, CancellationToken stop)
    {
        ClientWebSocket socket = new();
        _sockets.Add(socket);
        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{port}/pages"), stop);
        await SendAsync(socket, """{"protocol":"json","version":1}""", stop);
        string name = PageServer.NameOfGroup(group);
        await SendAsync(socket, $$"""{"type":1,"invocationId":"1","target":"Subscribe","arguments":["topic","{{name}}"]}""", stop);

        var buffer = new byte[16_384];
        int read;
        do
            read = (await socket.ReceiveAsync(buffer, stop)).Count;
        while (buffer.AsSpan(0, read).IndexOf("invocationId"u8) < 0);
        _ = CountAsync(socket, buffer);
    }

    /// <summary>Completes when the clients have received this many further messages.</summary>
    public async Task ExpectAsync(int deliveries, CancellationToken stop)
    {
        if (Interlocked.Add(ref _outstanding, deliveries) != deliveries)
            throw new BenchmarkFailedException("a message was delivered twice");
        try
        {
            await _completed.Reader.ReadAsync(stop).AsTask().WaitAsync(HangGuard, stop);
        }
        catch (TimeoutException)
        {
            throw new BenchmarkFailedException($"{Interlocked.Read(ref _outstanding)} of {deliveries} deliveries are missing");
        }
    }

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    private static Task SendAsync(ClientWebSocket socket, string json, CancellationToken stop) =>
        socket.SendAsync(Encoding.UTF8.GetBytes($"{json}\u001e"), WebSocketMessageType.Text, endOfMessage: true, stop);

    private async Task CountAsync(ClientWebSocket socket, byte[] buffer)
    {
        while (await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None) is { MessageType: WebSocketMessageType.Text } received)
        {
            int messages = buffer.AsSpan(0, received.Count).Count(PageServer.Mark);
            if (messages > 0 && Interlocked.Add(ref _outstanding, -messages) == 0)
                _completed.Writer.TryWrite(true);
        }
    }
}
