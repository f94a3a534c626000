using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Interop.Tests;

/// <summary>A raw WebSocket client of a hub, which sends exactly the messages that a test specifies.</summary>
internal sealed class RawPeer : IAsyncDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private static long s_serial;

    private readonly ClientWebSocket _web = new();
    private readonly Channel<JObject> _inbox = Channel.CreateUnbounded<JObject>();
    private readonly TaskCompletionSource<(int? Code, string Reason)> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<JObject> _unclaimed = [];

    private RawPeer(string id) => Id = id;

    public string Id { get; }

    /// <summary>The code and reason of the server's close frame, once the close handshake is complete.</summary>
    public Task<(int? Code, string Reason)> Closed => _closed.Task.WaitAsync(HangGuard);

    public static string NewId() => Interlocked.Increment(ref s_serial).ToString("x40", System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>Opens a socket.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="id">The peer id in the query string.</param>
    /// <param name="reads">False for a client that never reads, so that its close handshake never completes.</param>
    public static async Task<RawPeer> ConnectAsync(Uri hub, string id, bool reads = true)
    {
        RawPeer peer = new(id);
        peer._web.Options.KeepAliveInterval = TimeSpan.Zero;
        await peer._web.ConnectAsync(new Uri(hub, $"/?peerId={id}"), CancellationToken.None).WaitAsync(HangGuard);
        if (reads)
            _ = peer.ReadAsync();
        return peer;
    }

    /// <summary>Connects with a new id, announces, and waits until the hub has introduced the existing peers.</summary>
    public static async Task<RawPeer> JoinAsync(Uri hub, string network)
    {
        RawPeer peer = await ConnectAsync(hub, NewId());
        await peer.AnnounceAsync(network);
        await peer.PingAsync();
        return peer;
    }

    public Task AnnounceAsync(string network) =>
        SendAsync($$$"""{"type":"announce","data":{"peerId":"{{{Id}}}"},"maxPeers":3,"networkName":"{{{network}}}"}""");

    public Task GoodbyeAsync(string network) =>
        SendAsync($$$"""{"type":"goodbye","data":{"peerId":"{{{Id}}}","timestamp":1},"maxPeers":3,"networkName":"{{{network}}}"}""");

    public Task OfferAsync(string target, string network, string sdp) =>
        SendAsync($$$"""{"type":"offer","data":{"type":"offer","sdp":"{{{sdp}}}"},"maxPeers":3,"networkName":"{{{network}}}","targetPeerId":"{{{target}}}"}""");

    public Task SendAsync(string text) =>
        _web.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None).WaitAsync(HangGuard);

    /// <summary>Waits for a pong, which the server sends after all its earlier replies.</summary>
    public async Task PingAsync()
    {
        await SendAsync("""{"type":"ping"}""");
        await ExpectAsync("pong");
    }

    /// <summary>The first message of a type that no earlier call has returned.</summary>
    public async Task<JObject> ExpectAsync(string type, Func<JObject, bool>? where = null, TimeSpan? within = null)
    {
        for (var i = 0; ; i++)
        {
            if (i == _unclaimed.Count)
                _unclaimed.Add(await NextAsync(type, within ?? HangGuard));
            JObject message = _unclaimed[i];
            if ((string?)message["type"] != type || where?.Invoke(message) == false)
                continue;
            _unclaimed.RemoveAt(i);
            return message;
        }
    }

    /// <summary>Whether an unclaimed message of this type has arrived.</summary>
    public bool HasReceived(string type, string about) => _unclaimed.Exists(message =>
        (string?)message["type"] == type && ((string?)message["data"]?["peerId"] == about || (string?)message["fromPeerId"] == about));

    /// <summary>Sends the close frame. A client that reads also receives the server's close frame and ends the connection.</summary>
    public Task CloseAsync() =>
        _web.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "Client disconnect", CancellationToken.None).WaitAsync(HangGuard);

    /// <summary>Drops the TCP connection.</summary>
    public void Abort() => _web.Abort();

    public ValueTask DisposeAsync()
    {
        _web.Abort();
        _web.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<JObject> NextAsync(string wanted, TimeSpan within)
    {
        try
        {
            return await _inbox.Reader.ReadAsync().AsTask().WaitAsync(within);
        }
        catch (Exception failure) when (failure is TimeoutException or ChannelClosedException)
        {
            throw new TimeoutException(
                $"{Id} waited for '{wanted}', got [{string.Join(", ", _unclaimed.Select(message => (string?)message["type"]))}]", failure);
        }
    }

    private async Task ReadAsync()
    {
        byte[] buffer = new byte[64 * 1_024];
        try
        {
            while (true)
            {
                WebSocketReceiveResult read = await _web.ReceiveAsync(buffer, CancellationToken.None);
                if (read.MessageType == WebSocketMessageType.Close)
                {
                    if (_web.State == WebSocketState.CloseReceived)
                        await _web.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "", CancellationToken.None);
                    break;
                }

                _inbox.Writer.TryWrite(JObject.Parse(Encoding.UTF8.GetString(buffer, 0, read.Count)));
            }
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The close is recorded below, with a code only if a close frame arrived.
        }
        finally
        {
            _inbox.Writer.TryComplete();
            _closed.TrySetResult(((int?)_web.CloseStatus, _web.CloseStatusDescription ?? ""));
        }
    }
}
