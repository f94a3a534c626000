using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>The admission and ban checks that apply to a relay connection after its WebSocket upgrade.</summary>
/// <param name="AdmitAsync">Whether the client may enter a network.</param>
/// <param name="Revoked">Why the client may no longer use the hub; null while it may.</param>
/// <param name="HelloTimeout">How long the client may take to name its network.</param>
internal sealed record RelayAccess(Func<NetworkName, Task<HubVerdict>> AdmitAsync, Func<Refusal?> Revoked, TimeSpan HelloTimeout);

/// <summary>
/// One client's relay connection, in one network. Frames are handled one at a time, and the socket is not read while one waits for a rate limit,
/// so a sender that is too fast is slowed down by TCP.
/// </summary>
internal sealed class RelaySession(RelayServer server, SocketChannel socket, RelayLimiter.Lease lease, RelayAccess access) : ISocketReceiver
{
    /// <summary>Bounds of the socket. A receive window of 0 stops reading until the current frame is released.</summary>
    public static readonly SocketChannelLimits Limits = new(RelayFrame.MaxBytes, SendLimit: 512 << 10, ReceiveWindow: 0, TimeSpan.FromSeconds(2))
    {
        // Most connections only stand by, and their peers check them before use. Pings merely free the dead ones.
        KeepAlive = new(Idle: TimeSpan.FromMinutes(10), Timeout: TimeSpan.FromSeconds(30)) { WhileSending = TimeSpan.FromSeconds(30) },
    };

    private const int PolicyViolation = 1008;

    // The minimum charge per frame, because small frames cost more CPU than bandwidth. A bind is sent to every process of a cluster.
    private const int MinCost = 256;
    private const int BindCost = 4096;

    private readonly HashSet<UInt128> _keys = [];
    private readonly MonotonicTime _openedAt = server.Clock.Now;
    private Task _handling = Task.CompletedTask;
    private NetworkName _network;
    private volatile bool _isAdmitted;
    private int _isClosed;

    public long QueuedBytes => socket.PendingBytes;

    public async Task RunAsync()
    {
        socket.Start(this);
        await socket.Completion;
        await _handling;
        foreach (UInt128 key in _keys)
            server.Unbind(new(_network, key), this);
    }

    public bool TrySend(ReadOnlyMemory<byte> frame) => socket.TrySend(new(frame, IsBinary: true)) == SendOutcome.Sent;

    /// <returns>False if it was closed before.</returns>
    public bool Close(int code, string reason)
    {
        if (Interlocked.Exchange(ref _isClosed, 1) != 0)
            return false;
        socket.Close(code, reason);
        return true;
    }

    public void CloseIfExpired()
    {
        if (access.Revoked() is { } reason)
            Refuse(reason, reason == Refusal.Banned ? "Banned" : "Token has ended");
        else if (!_isAdmitted && server.Clock.Now - _openedAt > access.HelloTimeout)
            Refuse(Refusal.RelayProtocol, $"no network named within {access.HelloTimeout.TotalSeconds} s");
    }

    void ISocketReceiver.OnMessage(ReadOnlyMemory<byte> payload, bool isBinary) => _handling = HandleAsync(_handling, payload, isBinary);

    void ISocketReceiver.OnClosed(int? code, string reason) => Volatile.Write(ref _isClosed, 1);

    private async Task HandleAsync(Task previous, ReadOnlyMemory<byte> frame, bool isBinary)
    {
        // A socket that is being aborted ignores its receive window, so frames could overlap.
        await previous;
        RelayFrameType type = isBinary ? RelayFrame.TypeOf(frame.Span) : RelayFrameType.Invalid;
        if (Volatile.Read(ref _isClosed) == 0)
        {
            await ThrottleAsync(type == RelayFrameType.Bind ? BindCost : Math.Max(frame.Length, MinCost));
            if (Volatile.Read(ref _isClosed) == 0)
                await (_isAdmitted ? HandleAdmittedAsync(type, frame) : GreetAsync(type, frame));
        }

        socket.Release(frame.Length);
    }

    private async ValueTask GreetAsync(RelayFrameType type, ReadOnlyMemory<byte> frame)
    {
        if (type != RelayFrameType.Hello || !RelayFrame.TryReadNetwork(frame.Span, out _network))
            Refuse(Refusal.RelayProtocol, "the first frame must name a network");
        else if (await access.AdmitAsync(_network) is { IsAdmitted: false } verdict)
            Refuse(Refusal.NetworkNotAdmitted, verdict.Reason);
        else if (_network.IsGlobal && !server.Limiter.TryEnterGlobal(lease))
            Refuse(Refusal.RelayConnections, RelayClient.GlobalShareUsed);
        else
            _isAdmitted = true;
    }

    private async ValueTask HandleAdmittedAsync(RelayFrameType type, ReadOnlyMemory<byte> frame)
    {
        switch (type)
        {
            case RelayFrameType.Data:
                await ForwardAsync(frame);
                break;
            case RelayFrameType.Bind when _keys.Count >= RelayFrame.MaxChannels:
                Refuse(Refusal.RelayProtocol, $"more than {RelayFrame.MaxChannels} channels");
                break;
            case RelayFrameType.Bind:
                _keys.Add(EndOf(frame).Key);
                server.Bind(EndOf(frame), this);
                break;
            case RelayFrameType.Unbind:
                _keys.Remove(EndOf(frame).Key);
                server.Unbind(EndOf(frame), this);
                break;
            case RelayFrameType.Ping:
                TrySend(RelayFrame.Pong);
                break;
            default:
                Refuse(Refusal.RelayProtocol, "malformed frame");
                break;
        }
    }

    private async ValueTask ForwardAsync(ReadOnlyMemory<byte> frame)
    {
        RelayEnd to = EndOf(frame), from = to.Counterpart();
        if (!RelayFrame.IsEncryptedLink(frame.Span))
        {
            Refuse(Refusal.RelayProtocol, "the relay carries only ICE checks and DTLS records");
            return;
        }

        if (!_keys.Contains(from.Key))
        {
            server.Counters.Traversal.Drop(RelayDrop.NoReceiver);
            return;
        }

        // The binds of a peer's old and new connection may arrive in either order. The one that still sends is the live one.
        if (!server.IsBoundTo(from, this))
        {
            await ThrottleAsync(BindCost);
            server.Bind(from, this);
        }

        server.Forward(to, frame);
    }

    private async ValueTask ThrottleAsync(int cost)
    {
        await WaitAsync(server.Limiter.ChargeAddress(lease, cost, server.Clock.Now));
        await WaitAsync(server.Limiter.ChargeShared(lease, cost, server.Clock.Now));
    }

    private async ValueTask WaitAsync(TimeSpan wait)
    {
        // Timers count whole milliseconds. A shorter debt stays in its bucket and lengthens a later wait.
        if (wait < TimeSpan.FromMilliseconds(1) || Volatile.Read(ref _isClosed) != 0)
            return;
        if (!server.Memory.TryBeginThrottle())
        {
            if (Close(HubMemory.OverloadedCode, HubMemory.OverloadedReason))
                server.Counters.Refuse(Refusal.Memory);
            return;
        }

        server.Counters.Traversal.AddRelayThrottled();
        Task pause = socket.Completion.WaitAsync(wait, server.Time);
        await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        server.Memory.EndThrottle();
    }

    private RelayEnd EndOf(ReadOnlyMemory<byte> frame) => new(_network, RelayFrame.KeyOf(frame.Span));

    private void Refuse(Refusal refusal, string reason)
    {
        if (Close(PolicyViolation, reason))
            server.Counters.Refuse(refusal);
    }
}
