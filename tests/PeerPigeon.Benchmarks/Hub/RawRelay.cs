using System.Collections.Concurrent;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Benchmarks;

/// <summary>
/// The hub's baseline: a minimal Kestrel WebSocket relay that forwards each message unparsed to the sender's partner. Partners' ids differ only in
/// the last digit.
/// </summary>
internal sealed class RawRelay : IAsyncDisposable
{
    private readonly WebApplication _web;
    private readonly ConcurrentDictionary<string, Client> _clients = [];

    private RawRelay(WebApplication web) => _web = web;

    public string Url => _web.Urls.First();

    public static async Task<RawRelay> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var relay = new RawRelay(builder.Build());
        relay._web.Urls.Add("http://127.0.0.1:0");
        relay._web.UseWebSockets(new() { KeepAliveInterval = Timeout.InfiniteTimeSpan });
        relay._web.Run(relay.ServeAsync);
        await relay._web.StartAsync();
        return relay;
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _web.StopAsync(timeout.Token);
        await _web.DisposeAsync();
    }

    private async Task ServeAsync(HttpContext http)
    {
        using WebSocket socket = await http.WebSockets.AcceptWebSocketAsync();
        string id = http.Request.Query["peerId"]!, partner = id[..^1] + (id[^1] == '0' ? '1' : '0');
        using var client = new Client(socket);
        _clients[id] = client;
        var buffer = new byte[4096];
        try
        {
            while (await ReadAsync(socket, buffer) is var length and >= 0)
            {
                if (_clients.TryGetValue(partner, out Client? other))
                    await other.SendAsync(buffer.AsMemory(0, length));
            }
        }
        catch (WebSocketException)
        {
            _clients.TryRemove(id, out _);
        }
    }

    private static async Task<int> ReadAsync(WebSocket socket, byte[] buffer)
    {
        var length = 0;
        while (true)
        {
            ValueWebSocketReceiveResult read = await socket.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None);
            if (read.MessageType == WebSocketMessageType.Close)
                return -1;
            length += read.Count;
            if (read.EndOfMessage)
                return length;
        }
    }

    private sealed class Client(WebSocket socket) : IDisposable
    {
        private readonly SemaphoreSlim _sendLock = new(1);

        public async Task SendAsync(ReadOnlyMemory<byte> message)
        {
            await _sendLock.WaitAsync();
            try
            {
                await socket.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
            }
            finally
            {
                _sendLock.Release();
            }
        }

        public void Dispose() => _sendLock.Dispose();
    }
}
