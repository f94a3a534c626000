namespace PeerPigeon.Dashboard.Feed;

/// <summary>
/// Notifies open pages of changes, at most four times a second. Without listeners it has no timer and does no work.
/// </summary>
internal sealed class ChangeNotifier : IDisposable
{
    /// <summary>The minimum time between two notifications.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private const int TicksPerSecond = 4;

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly Action _first;
    private readonly Action _last;
    private readonly Action _second;
    private readonly List<Action> _listeners = [];
    private ITimer? _timer;
    private int _dirty;
    private int _ticks;

    /// <summary>Creates a notifier.</summary>
    /// <param name="time">The clock of the timer.</param>
    /// <param name="first">Called when the first listener subscribes.</param>
    /// <param name="last">Called when the last listener unsubscribes.</param>
    /// <param name="second">Called once a second while there are listeners.</param>
    public ChangeNotifier(TimeProvider time, Action first, Action last, Action second)
    {
        _time = time;
        _first = first;
        _last = last;
        _second = second;
    }

    public int Listeners
    {
        get
        {
            lock (_gate)
                return _listeners.Count;
        }
    }

    /// <summary>Marks the data as changed, so that listeners are notified at the next tick.</summary>
    public void Changed() => Volatile.Write(ref _dirty, 1);

    /// <summary>Signals <paramref name="changed"/> after changes, and once a second, until the result is disposed.</summary>
    public IDisposable Listen(Action changed)
    {
        lock (_gate)
        {
            _listeners.Add(changed);
            if (_listeners.Count == 1)
            {
                _first();
                _timer = _time.CreateTimer(_ => Tick(), null, Interval, Interval);
            }
        }

        return new Subscription(this, changed);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_listeners.Count > 0)
                _last();
            _listeners.Clear();
            _timer?.Dispose();
            _timer = null;
        }
    }

    private void Leave(Action changed)
    {
        lock (_gate)
        {
            if (!_listeners.Remove(changed) || _listeners.Count > 0)
                return;
            _timer?.Dispose();
            _timer = null;
            _last();
        }
    }

    private void Tick()
    {
        Action[] listeners;
        lock (_gate)
        {
            bool second = ++_ticks % TicksPerSecond == 0;
            if (second)
                _second();
            if (Interlocked.Exchange(ref _dirty, 0) == 0 && !second)
                return;
            listeners = [.. _listeners];
        }

        foreach (Action listener in listeners)
            listener();
    }

    private sealed class Subscription(ChangeNotifier notifier, Action changed) : IDisposable
    {
        private int _ended;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _ended, 1) == 0)
                notifier.Leave(changed);
        }
    }
}
