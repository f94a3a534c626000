namespace PeerPigeon.Transport;

/// <summary>When a WebSocket is pinged.</summary>
/// <param name="Idle">The silence after which it is pinged in any case.</param>
/// <param name="Timeout">How long after a ping anything must arrive.</param>
internal sealed record KeepAliveTimes(TimeSpan Idle, TimeSpan Timeout)
{
    /// <summary>The silence after which it is pinged if a message was sent meanwhile. Default 5 s.</summary>
    public TimeSpan WhileSending { get; init; } = TimeSpan.FromSeconds(5);
}

/// <summary>
/// Detects a dead WebSocket: rarely while it is idle, and soon after a message got nothing in return. .NET's own keep-alive has only one interval.
/// A ping from the other side counts like any other data, so the side with the shorter interval does all the pinging. Thread-safe.
/// </summary>
internal sealed class SocketKeepAlive : IDisposable
{
    // A reply that comes within this time saves the ping. It is also the time to read what arrived while the process was suspended.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly KeepAliveTimes _times;
    private readonly TimeProvider _time;
    private readonly Action _ping;
    private readonly Action _dead;
    private readonly ITimer _timer;
    private long _receivedAt;
    private long _sentAt;
    private long _pingedAt;
    private volatile bool _hasSent;
    private volatile bool _hasPinged;
    private bool _isWatchingSends;
    private bool _hadGrace;

    /// <summary>Starts the timer.</summary>
    /// <param name="dead">Called once, when a ping got nothing in return.</param>
    public SocketKeepAlive(KeepAliveTimes times, TimeProvider time, Action ping, Action dead)
    {
        _times = times;
        _time = time;
        _ping = ping;
        _dead = dead;
        _receivedAt = time.GetTimestamp();
        _timer = time.CreateTimer(static self => ((SocketKeepAlive)self!).OnDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(times.Idle, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Any bytes have arrived.</summary>
    public void OnReceived()
    {
        Volatile.Write(ref _receivedAt, _time.GetTimestamp());
        _hasSent = _hasPinged = false;
    }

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

    private TimeSpan UntilPing()
    {
        TimeSpan silence = _time.GetElapsedTime(Volatile.Read(ref _receivedAt)), idle = _times.Idle - silence;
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
            action = _ping;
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
