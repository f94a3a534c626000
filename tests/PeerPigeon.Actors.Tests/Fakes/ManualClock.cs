using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>A manually advanced clock, for testing the components of an actor without the actor.</summary>
internal sealed class ManualClock : IActorClock
{
    private readonly Dictionary<object, (MonotonicTime Due, TimeSpan? Interval, Action Then)> _timers = [];

    public MonotonicTime Now { get; private set; } = MonotonicTime.Start;

    public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch.AddYears(30) + (Now - MonotonicTime.Start) + Offset;

    /// <summary>How far the date has been set forward.</summary>
    public TimeSpan Offset { get; set; }

    public void Once(object key, TimeSpan delay, Action then) => _timers[key] = (Now + delay, null, then);

    public void Every(object key, TimeSpan interval, Action then) => _timers[key] = (Now + interval, interval, then);

    // There is no mailbox, so nothing comes before it.
    public void Next(Action then) => then();

    public bool IsRunning(object key) => _timers.ContainsKey(key);

    public void Cancel(object key) => _timers.Remove(key);

    /// <summary>Advances the clock, and runs the callbacks that fall due in order.</summary>
    public void Advance(TimeSpan by)
    {
        MonotonicTime end = Now + by;
        while (_timers.Count > 0 && _timers.MinBy(timer => timer.Value.Due) is var (key, next) && next.Due <= end)
        {
            Now = next.Due;
            if (next.Interval is { } interval)
                _timers[key] = next with { Due = Now + interval };
            else
                _timers.Remove(key);
            next.Then();
        }

        Now = end;
    }
}
