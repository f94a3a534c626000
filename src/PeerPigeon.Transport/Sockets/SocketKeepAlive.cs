namespace PeerPigeon.Transport;

/// <summary>When a WebSocket is pinged.</summary>
/// <param name="Idle">The silence after which it is pinged in any case.</param>
/// <param name="Timeout">How long after a ping anything must arrive.</param>
internal sealed record KeepAliveTimes(TimeSpan Idle, TimeSpan Timeout)
{
    /// <summary>The silence after which it is pinged if a message was sent meanwhile. Default 5 s.</summary>
    public TimeSpan WhileSending { get; init; } = TimeSpan.FromSeconds(5);
}

/// <summary>The WebSocket opcodes that a keep-alive sends.</summary>
internal enum ControlFrame : byte
{
    None = 0,
    Ping = 0x9,
    Pong = 0xA,
}

/// <summary>
/// Detects a dead WebSocket: rarely while it is idle, and soon after a message got nothing in return. .NET's own keep-alive has only one interval.
/// A ping from the other side counts like any other data, so the side with the shorter interval does all the pinging. Thread-safe.
/// </summary>
internal sealed class SocketKeepAlive : IDisposable
{
    // RFC 6455 §5.5, with the header and the mask.
    private const int MaxControlFrameBytes = 131;

    // A reply that comes within this time saves the ping. It is also the time to read what arrived while the process was suspended.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly KeepAliveTimes _times;
    private readonly TimeProvider _time;
    private readonly Action<ControlFrame> _send;
    private readonly Action _dead;
    private readonly ITimer _timer;
    private long _receivedAt;
    private long _sentAt;
    private long _pingedAt;
    private long _heartbeatAt;
    private volatile bool _isMessageArriving;
    private volatile bool _hasSent;
    private volatile bool _hasPinged;
    private bool _isWatchingSends;
    private bool _hadGrace;

    /// <summary>Starts the timer.</summary>
    /// <param name="send">Sends an empty control frame.</param>
    /// <param name="dead">Called once, when a ping got nothing in return.</param>
    public SocketKeepAlive(KeepAliveTimes times, TimeProvider time, Action<ControlFrame> send, Action dead)
    {
        _times = times;
        _time = time;
        _send = send;
        _dead = dead;
        _receivedAt = time.GetTimestamp();
        _timer = time.CreateTimer(static self => ((SocketKeepAlive)self!).OnDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(times.Idle, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The timestamp of the last read.</summary>
    public long ReceivedAt => Volatile.Read(ref _receivedAt);

    /// <summary>Whether a part of a message has been read.</summary>
    public bool IsMessageArriving => _isMessageArriving;

    /// <summary>Any bytes have arrived.</summary>
    public void OnReceived(int bytes)
    {
        long now = _time.GetTimestamp();
        Volatile.Write(ref _receivedAt, now);
        _hasSent = _hasPinged = false;
        if (bytes > MaxControlFrameBytes)
            OnMessageBytes(now);
    }

    /// <summary>A message has arrived completely.</summary>
    public void OnMessageEnded() => _isMessageArriving = false;

    /// <summary>A message is being sent. On a busy socket this changes the timer about once a second.</summary>
    public void OnSending()
    {
        if (_hasSent)
            return;
        lock (_gate)
        {
            _sentAt = _time.GetTimestamp();
            _hasSent = true;
            if (_isWatchingSends || _hasPinged)
                return;
            _isWatchingSends = true;
            _timer.Change(Max(TimeSpan.Zero, Min(Grace, UntilPing())), Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => _timer.Dispose();

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    // On a slow line, the sender's ping waits behind its large message, so it needs an unsolicited pong (RFC 6455 §5.5.3) as a sign of life.
    // A ping would not do: .NET's WebSocket stops reading until it has answered one, which waits behind that message too.
    private void OnMessageBytes(long now)
    {
        if (!_isMessageArriving)
        {
            _isMessageArriving = true;
            _heartbeatAt = now;
        }
        else if (_time.GetElapsedTime(_heartbeatAt, now) >= HeartbeatInterval)
        {
            _heartbeatAt = now;
            _send(ControlFrame.Pong);
        }
    }

    private TimeSpan UntilPing()
    {
        TimeSpan silence = _time.GetElapsedTime(ReceivedAt), idle = _times.Idle - silence;
        return _hasSent ? Min(idle, Max(_times.WhileSending - silence, Grace - _time.GetElapsedTime(_sentAt))) : idle;
    }

    private void OnDue()
    {
        Action? action;
        lock (_gate)
            action = Step();
        action?.Invoke();
    }

    private Action? Step()
    {
        Action? action = null;
        TimeSpan wait = _hasPinged ? _times.Timeout - _time.GetElapsedTime(_pingedAt) : UntilPing();
        if (!_hasPinged && wait <= TimeSpan.Zero)
        {
            action = () => _send(ControlFrame.Ping);
            wait = _times.Timeout;
            _pingedAt = _time.GetTimestamp();
            _hasPinged = true;
            _hadGrace = false;
        }
        else if (wait < -Grace && !_hadGrace)
        {
            wait = Grace;
            _hadGrace = true;
        }
        else if (wait <= TimeSpan.Zero)
        {
            return _dead;
        }

        // The next ping may be due before the timeout of this one, if the pong comes.
        _isWatchingSends = _hasSent && !_hasPinged;
        _timer.Change(Max(Min(wait, _times.Idle), TimeSpan.FromMilliseconds(1)), Timeout.InfiniteTimeSpan);
        return action;
    }
}
