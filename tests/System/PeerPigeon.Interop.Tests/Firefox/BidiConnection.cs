using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text.Json;
using PeerPigeon.Interop.Tests.Browser;

namespace PeerPigeon.Interop.Tests.Firefox;

/// <summary>A minimal WebDriver BiDi client: it sends commands over a WebSocket and matches the responses by id.</summary>
internal sealed class BidiConnection : IAsyncDisposable
{
    private readonly ClientWebSocket _socket;
    private readonly SemaphoreSlim _sendLock = new(1);
    private readonly ConcurrentDictionary<int, TaskCompletionSource<JsonElement>> _pending = new();
    private readonly Task _receiving;
    private int _lastId;

    private BidiConnection(ClientWebSocket socket)
    {
        _socket = socket;
        _receiving = ReceiveAsync();
    }

    public bool IsOpen => !_receiving.IsCompleted;

    public static async Task<BidiConnection> ConnectAsync(Uri address)
    {
        ClientWebSocket socket = new();
        socket.Options.Proxy = null;
        try
        {
            await socket.ConnectAsync(address, CancellationToken.None);
            return new(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Sends a command and returns its result. Several commands may be pending at once.</summary>
    /// <exception cref="BrowserException">The browser returned an error, or the connection closed.</exception>
    public async Task<JsonElement> SendAsync(string method, object parameters)
    {
        int id = Interlocked.Increment(ref _lastId);
        TaskCompletionSource<JsonElement> pending = _pending[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        byte[] command = JsonSerializer.SerializeToUtf8Bytes(new { id, method, @params = parameters });
        await _sendLock.WaitAsync();
        try
        {
            await _socket.SendAsync(command, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        }
        catch (WebSocketException failure)
        {
            throw new BrowserException($"{method}: {failure.Message}", failure);
        }
        finally
        {
            _sendLock.Release();
        }

        if (await Task.WhenAny(pending.Task, _receiving) != pending.Task)
            throw new BrowserException($"{method}: the connection to the browser closed", _receiving.Exception);
        JsonElement response = await pending.Task;
        return response.TryGetProperty("result", out JsonElement result)
            ? result
            : throw new BrowserException($"{method}: {response.GetProperty("error")}: {response.GetProperty("message")}");
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        await _receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);      // disposing the socket fails the pending receive
        _sendLock.Dispose();
    }

    private async Task ReceiveAsync()
    {
        var buffer = new byte[16 * 1024];
        using MemoryStream message = new();
        while (await _socket.ReceiveAsync(buffer, CancellationToken.None) is { MessageType: not WebSocketMessageType.Close } part)
        {
            message.Write(buffer, 0, part.Count);
            if (!part.EndOfMessage)
                continue;
            JsonElement response = JsonSerializer.Deserialize<JsonElement>(message.ToArray());
            message.SetLength(0);
            if (response.TryGetProperty("id", out JsonElement id) && _pending.TryRemove(id.GetInt32(), out TaskCompletionSource<JsonElement>? pending))
                pending.SetResult(response);
        }
    }
}
