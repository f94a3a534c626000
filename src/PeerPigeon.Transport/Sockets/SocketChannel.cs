using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net.WebSockets;
using System.Text;

namespace PeerPigeon.Transport;

/// <summary>An open WebSocket with a bounded send queue, a receive window and no thread of its own while idle.</summary>
/// <remarks>
/// Senders enqueue without a lock. The first one schedules a drain, which writes until the queue is empty, so frames that accumulate meanwhile share
/// a system call. A single receive loop delivers messages, and only that loop ends the channel.
/// </remarks>
internal sealed class SocketChannel : IThreadPoolWorkItem
{
    /// <summary>Message too big (RFC 6455 §7.4.1).</summary>
    public const int TooLargeCode = 1009;

    /// <summary>Policy violation (RFC 6455 §7.4.1): a message that the other end did not seal.</summary>
    public const int NotSealedCode = 1008;

    private static readonly TimeSpan StallCheck = TimeSpan.FromSeconds(1);   // a failed write may end the socket while nobody reads
    private const int NotStarted = 0, Started = 1, ClosedBeforeStart = 2;

    private readonly ConcurrentQueue<LinkFrame> _queue = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WebSocket _socket;
    private readonly CoalescingStream _stream;
    private readonly SocketChannelLimits _limits;
    private readonly TimeProvider _time;
    private readonly MessageReader _reader;
    private readonly LinkCipher? _seal;
    private TaskCompletionSource? _window;
    private ITimer? _closeTimer;
    private volatile CloseInfo? _close;
    private volatile bool _closing;
    private volatile bool _remoteClosed;
    private volatile bool _isPingDue;
    private volatile bool _isPongDue;
    private volatile bool _isUnresponsive;
    private int _closeCalls;
    private int _startState;
    private int _draining;
    private long _pending;
    private long _unreleased;
    private long _bytesIn;
    private long _bytesOut;
    private long _framesIn;
    private long _framesOut;
    private long _fullSends;

    /// <summary>Wraps an open socket; nothing is sent or read yet.</summary>
    /// <param name="limits">Queue sizes, message size and timeouts.</param>
    /// <param name="seal">The negotiated encryption; null sends plaintext.</param>
    public SocketChannel(WebSocket socket, CoalescingStream stream, SocketChannelLimits limits, TimeProvider time, LinkCipher? seal = null)
    {
        _socket = socket;
        _stream = stream;
        _limits = limits;
        _time = time;
        _seal = seal;
        _reader = new(socket, limits.MaxMessageBytes + (seal is null ? 0 : LinkCipher.Overhead));
    }

    public long PendingBytes => Interlocked.Read(ref _pending);

    /// <summary>See <see cref="ILink.FrameProgress"/>. While a message is sent, the receiver's pongs show that it advances.</summary>
    public long FrameProgress => _stream.KeepAlive is { } keepAlive && (keepAlive.IsMessageArriving || PendingBytes > 0) ? keepAlive.ReceivedAt : 0;

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    public long FramesIn => Interlocked.Read(ref _framesIn);

    public long FramesOut => Interlocked.Read(ref _framesOut);

    public long FullSends => Interlocked.Read(ref _fullSends);

    /// <summary>Completes, never faulted, when the socket is disposed and the receiver has been notified.</summary>
    public Task Completion => _completion.Task;

    private bool IsControlDue => _isPingDue || _isPongDue;

    public void Start(ISocketReceiver receiver)
    {
        switch (Interlocked.CompareExchange(ref _startState, Started, NotStarted))
        {
            case NotStarted:
                if (_limits.KeepAlive is { } times)
                    _stream.KeepAlive = new(times, _time, ScheduleControl, OnUnresponsive);
                _ = ReceiveAsync(receiver);
                break;
            case ClosedBeforeStart:
                _ = Task.Run(() => receiver.OnClosed(_close?.Code, _close?.Reason ?? "closed"));
                break;
            default:
                throw new InvalidOperationException("this connection was already started; it can have only one receiver");
        }
    }

    public SendOutcome TrySend(LinkFrame frame)
    {
        if (frame.Payload.Length > _limits.MaxMessageBytes)
        {
            throw new ArgumentException(
                $"frame of {frame.Payload.Length} bytes exceeds the limit of {_limits.MaxMessageBytes}; split it", nameof(frame));
        }

        if (_closing)
            return SendOutcome.Closed;
        long cost = LinkCost.Of(frame.Payload.Length);
        if (Interlocked.Add(ref _pending, cost) > _limits.SendLimit)
        {
            Interlocked.Add(ref _pending, -cost);
            Interlocked.Increment(ref _fullSends);
            return SendOutcome.Full;
        }

        _queue.Enqueue(frame);
        _stream.KeepAlive?.OnSending();
        ScheduleDrain();
        return SendOutcome.Sent;
    }

    public void Release(int length)
    {
        if (Interlocked.Add(ref _unreleased, -LinkCost.Of(length)) <= _limits.ReceiveWindow && Volatile.Read(ref _window) is not null)
            Interlocked.Exchange(ref _window, null)?.TrySetResult();
    }

    public void Close(int code, string reason)
    {
        if (Interlocked.Exchange(ref _closeCalls, 1) != 0)
            return;
        _close = new(code, TruncateReason(reason));
        _closing = true;
        _closeTimer = _time.CreateTimer(static channel => ((SocketChannel)channel!).Abort(), this, _limits.CloseTimeout, Timeout.InfiniteTimeSpan);
        ScheduleDrain();
        if (Interlocked.CompareExchange(ref _startState, ClosedBeforeStart, NotStarted) == NotStarted)
            _ = ReceiveAsync(DiscardingReceiver.Instance);
    }

    void IThreadPoolWorkItem.Execute() => _ = DrainAsync();

    private void ScheduleControl(ControlFrame frame)
    {
        if (frame == ControlFrame.Ping)
            _isPingDue = true;
        else
            _isPongDue = true;
        ScheduleDrain();
    }

    private void OnUnresponsive()
    {
        _isUnresponsive = true;
        Abort();
    }

    private void ScheduleDrain()
    {
        if (Interlocked.Exchange(ref _draining, 1) == 0)
            LocalRunQueue.Shared.Add(this);
    }

    private async Task DrainAsync()
    {
        try
        {
            do
            {
                if (IsControlDue && !_closing)
                    await SendControlAsync();
                while (!_remoteClosed && _queue.TryDequeue(out LinkFrame frame))
                {
                    // A ping does not wait behind the queue, which a slow line may never empty.
                    if (IsControlDue)
                        await SendControlAsync();
                    _stream.DeferFlush = !_queue.IsEmpty;
                    if (_seal is null)
                        await SendAsync(frame.Payload, frame.IsBinary);
                    else
                        await SendSealedAsync(_seal, frame);
                    Interlocked.Add(ref _pending, -LinkCost.Of(frame.Payload.Length));
                    Interlocked.Add(ref _bytesOut, frame.Payload.Length);
                    Interlocked.Increment(ref _framesOut);
                }

                if (_closing)
                {
                    await SendCloseAsync();
                    return;
                }

                Interlocked.Exchange(ref _draining, 0);
            }
            while ((!_queue.IsEmpty || _closing || IsControlDue) && Interlocked.Exchange(ref _draining, 1) == 0);
        }
        catch (Exception e) when (ConnectionFault.Is(e))
        {
            _closing = true;
            Abort();
            _drained.TrySetResult();
        }
    }

    private ValueTask SendAsync(ReadOnlyMemory<byte> message, bool isBinary) => _socket.SendAsync(
        message,
        isBinary ? WebSocketMessageType.Binary : WebSocketMessageType.Text,
        WebSocketMessageFlags.EndOfMessage | WebSocketMessageFlags.DisableCompression,
        CancellationToken.None);

    private ValueTask SendControlAsync()
    {
        // A ping is a sign of life too, so it replaces a pong.
        ControlFrame frame = _isPingDue ? ControlFrame.Ping : ControlFrame.Pong;
        if (frame == ControlFrame.Ping)
            _isPingDue = false;
        _isPongDue = false;
        _stream.DeferFlush = false;
        _stream.TurnNextMessageInto(frame);
        return SendAsync(ReadOnlyMemory<byte>.Empty, isBinary: true);
    }

    private async ValueTask SendSealedAsync(LinkCipher seal, LinkFrame frame)
    {
        int length = frame.Payload.Length + LinkCipher.Overhead;
        byte[] message = ArrayPool<byte>.Shared.Rent(length);
        seal.Seal(frame, message.AsSpan(0, length));
        await SendAsync(message.AsMemory(0, length), isBinary: true);
        ArrayPool<byte>.Shared.Return(message);     // a send that failed may still read it, and keeps it
    }

    private async Task SendCloseAsync()
    {
        _stream.DeferFlush = false;
        (int code, string reason) = _close ?? new(1000, "");
        if (_socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
            await _socket.CloseOutputAsync((WebSocketCloseStatus)code, reason, CancellationToken.None);
        _drained.TrySetResult();
    }

    private async Task ReceiveAsync(ISocketReceiver receiver)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        (int? Code, string Reason) end = (null, "connection lost");
        try
        {
            end = await ReadAllAsync(receiver);
        }
        catch (Exception e) when (ConnectionFault.Is(e))
        {
            end.Reason = $"connection lost: {(_isUnresponsive ? "no answer to a ping" : e.Message)}";
        }
        finally
        {
            _closing = true;
            _stream.KeepAlive?.Dispose();
            if (_closeTimer is { } closeTimer)
                await closeTimer.DisposeAsync();
            _reader.Return();
            _seal?.Dispose();
            _socket.Dispose();
            await _stream.DisposeAsync();
            try
            {
                receiver.OnClosed(_close?.Code ?? end.Code, _close?.Reason ?? end.Reason);
            }
            finally
            {
                _completion.TrySetResult();
            }
        }
    }

    private async Task<(int? Code, string Reason)> ReadAllAsync(ISocketReceiver receiver)
    {
        while (true)
        {
            await WindowAsync();
            MessageKind kind = await _reader.ReadAsync();
            _stream.KeepAlive?.OnMessageEnded();
            switch (kind)
            {
                case MessageKind.TooLarge:
                    await RefuseAsync(TooLargeCode, $"message exceeds {_limits.MaxMessageBytes} bytes");
                    return (TooLargeCode, $"the remote sent a message of more than {_limits.MaxMessageBytes} bytes");
                case MessageKind.Close:
                    _remoteClosed = true;
                    _closing = true;
                    _stream.Finish();
                    ScheduleDrain();
                    await _drained.Task.WaitAsync(_limits.CloseTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (!_drained.Task.IsCompleted)
                        Abort();
                    return ((int?)_socket.CloseStatus, _socket.CloseStatusDescription is { Length: > 0 } words ? words : "closed by the remote");
                default:
                    if (!TryTake(kind, out byte[]? payload, out bool isBinary))
                    {
                        await RefuseAsync(NotSealedCode, "a message was modified or dropped in transit");
                        return (NotSealedCode, "a message was modified or dropped in transit");
                    }

                    Interlocked.Add(ref _bytesIn, payload.Length);
                    Interlocked.Increment(ref _framesIn);
                    Interlocked.Add(ref _unreleased, LinkCost.Of(payload.Length));
                    LocalRunQueue.Shared.Run(
                        static received => received.receiver.OnMessage(received.payload, received.isBinary), (receiver, payload, isBinary));
                    break;
            }
        }
    }

    private bool TryTake(MessageKind kind, [NotNullWhen(true)] out byte[]? payload, out bool isBinary)
    {
        if (_seal is not null)
            return _reader.TryTake(_seal, out payload, out isBinary);
        payload = _reader.Take();
        isBinary = kind == MessageKind.Binary;
        return true;
    }

    private async Task RefuseAsync(int code, string reason)
    {
        Close(code, reason);
        await _drained.Task;
        _stream.Finish();
    }

    // Reading stops here. The socket's buffers then fill up, which blocks the remote sender.
    private ValueTask WindowAsync() =>
        Interlocked.Read(ref _unreleased) <= _limits.ReceiveWindow ? ValueTask.CompletedTask : WaitForWindowAsync();

    private async ValueTask WaitForWindowAsync()
    {
        var window = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _window, window);
        if (Interlocked.Read(ref _unreleased) <= _limits.ReceiveWindow)
            window.TrySetResult();
        while (!window.Task.IsCompleted && _socket.State is not WebSocketState.Aborted)
            await window.Task.WaitAsync(StallCheck, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Abort()
    {
        _stream.Abort();
        _socket.Abort();
        Interlocked.Exchange(ref _window, null)?.TrySetResult();
    }

    private static string TruncateReason(string reason)
    {
        // 123 bytes fit into a close frame (RFC 6455 §5.5); cut between characters.
        while (Encoding.UTF8.GetByteCount(reason) > 120)
            reason = reason[..(char.IsLowSurrogate(reason[^1]) ? ^2 : ^1)];
        return reason;
    }

    /// <summary>The local close code and reason. One object, so that a concurrent remote close never reads only one of them.</summary>
    private sealed record CloseInfo(int Code, string Reason);

    private sealed class DiscardingReceiver : ISocketReceiver
    {
        public static readonly DiscardingReceiver Instance = new();

        public void OnMessage(ReadOnlyMemory<byte> payload, bool isBinary)
        {
            // The connection was closed before it was started; late messages are dropped, within the receive window.
        }

        public void OnClosed(int? code, string reason)
        {
            // A receiver that starts it later is notified then.
        }
    }
}
