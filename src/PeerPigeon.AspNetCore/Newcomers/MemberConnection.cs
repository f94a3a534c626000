using System.Threading.Channels;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore;

/// <summary>The in-process signaling connection between a member and its own <see cref="NewcomerHub"/>. It implements both ends.</summary>
/// <param name="ended">Called once when either side closes the connection.</param>
internal sealed class MemberConnection(HubGate hub, PeerId member, Action<MemberConnection> ended) : IHubSocket, ISignalingConnection
{
    // The limit on messages that the hub has not read yet: enough for a handshake with every possible newcomer.
    private const int MaxUnread = 4_096;

    private readonly Channel<ReadOnlyMemory<byte>> _outbound = Channel.CreateBounded<ReadOnlyMemory<byte>>(
        new BoundedChannelOptions(MaxUnread) { SingleReader = true });

    private ISignalingReceiver? _receiver;
    private int _isClosed;

    /// <inheritdoc />
    public string? RemoteAddress => null;

    /// <inheritdoc cref="IHubSocket.PendingBytes" />
    public long PendingBytes => 0;

    /// <inheritdoc />
    public void Start(ISignalingReceiver receiver)
    {
        if (Interlocked.CompareExchange(ref _receiver, receiver, null) is not null)
            throw new InvalidOperationException("the connection was already started; it can have only one receiver");
        _ = ReadAsync(hub.Open(member.ToString(), this));
    }

    SendOutcome IHubSocket.TrySend(ReadOnlyMemory<byte> utf8)
    {
        if (Volatile.Read(ref _isClosed) != 0)
            return SendOutcome.Closed;
        _receiver!.OnMessage(utf8, release: null);
        return SendOutcome.Sent;
    }

    SendOutcome ISignalingConnection.TrySend(ReadOnlyMemory<byte> utf8) =>
        _outbound.Writer.TryWrite(utf8) ? SendOutcome.Sent
        : Volatile.Read(ref _isClosed) != 0 ? SendOutcome.Closed
        : SendOutcome.Full;

    /// <inheritdoc />
    /// <remarks>An empty message serves as the pong. If the queue is full, the queued messages show activity instead.</remarks>
    public void Ping() => _outbound.Writer.TryWrite(default);

    /// <inheritdoc />
    public void Close(int code, string reason) => End(code, reason);

    /// <inheritdoc />
    public void Close(string reason) => End((int)System.Net.WebSockets.WebSocketCloseStatus.NormalClosure, reason);

    private void End(int code, string reason)
    {
        if (Interlocked.Exchange(ref _isClosed, 1) != 0)
            return;
        _outbound.Writer.Complete();
        _receiver?.OnClosed(code, reason);
        ended(this);
    }

    // Delivers messages no faster than the hub handles them, and reports the close last.
    private async Task ReadAsync(IHubSession session)
    {
        await foreach (ReadOnlyMemory<byte> message in _outbound.Reader.ReadAllAsync())
        {
            session.OnActivity();
            if (!message.IsEmpty)
                await session.OnMessageAsync(message, isBinary: false);
        }

        session.OnClosed(code: null, "left its network");
    }
}
