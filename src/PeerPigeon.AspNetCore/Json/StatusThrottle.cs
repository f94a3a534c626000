using Newtonsoft.Json.Linq;

namespace PeerPigeon.AspNetCore;

/// <summary>Throttles status updates: emits the first at once, then at most one per <see cref="Interval"/>, and always the last.</summary>
internal sealed class StatusThrottle : IDisposable
{
    /// <summary>The minimum time between two updates.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly Func<JObject> _read;
    private readonly Action<JObject> _show;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private JObject? _shown;
    private long _shownAt;
    private bool _waiting;

    /// <summary>Creates a throttle.</summary>
    /// <param name="time">The clock, timers included.</param>
    /// <param name="read">The value as it is now.</param>
    /// <param name="show">Takes a value that differs from the one before.</param>
    public StatusThrottle(TimeProvider time, Func<JObject> read, Action<JObject> show)
    {
        _time = time;
        _read = read;
        _show = show;
        _timer = time.CreateTimer(_ => Flush(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The value may have changed.</summary>
    public void Changed()
    {
        lock (_gate)
        {
            if (_waiting)
                return;
            TimeSpan since = _shown is null ? Interval : _time.GetElapsedTime(_shownAt);
            if (since >= Interval)
            {
                Show();
                return;
            }

            _waiting = true;
            _timer.Change(Interval - since, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Emits a pending update at once.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (!_waiting)
                return;
            _waiting = false;
            Show();
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Show()
    {
        JObject value = _read();
        // The byte counts grow all the time, so they are not a change.
        JObject state = new(value.Properties().Where(field => field.Name != "traffic"));
        if (JToken.DeepEquals(state, _shown))
            return;
        _shown = state;
        _shownAt = _time.GetTimestamp();
        _show(value);
    }
}
