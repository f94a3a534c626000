using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Calls back at times in milliseconds since 1970, with one timer for any number of deadlines.</summary>
internal sealed class Deadlines(IActorClock clock, Func<long> now)
{
    // The timer fires early, because the wall clock may be set meanwhile.
    private const long MinCheck = 60_000, MaxCheck = 3_600_000;

    // More would keep the actor from its other messages when a whole backlog expires.
    private const int MaxPerTurn = 1024;

    private readonly SortedSet<Deadline> _pending =
        new(Comparer<Deadline>.Create(static (left, right) => (left.At, left.Order).CompareTo((right.At, right.Order))));

    private long _order;
    private MonotonicTime _armedFor = MonotonicTime.MaxValue;

    public long Now => now();

    public Deadline Add(long at, Action then)
    {
        Deadline deadline = new(this, at, _order++, then);
        _pending.Add(deadline);
        Arm(at);
        return deadline;
    }

    public void Cancel(Deadline? deadline)
    {
        if (deadline is not null)
            _pending.Remove(deadline);
    }

    private void Arm(long at)
    {
        long left = at - now();
        TimeSpan delay = TimeSpan.FromMilliseconds(Math.Clamp(left, 0, Math.Clamp(left / 16, MinCheck, MaxCheck)));
        if (clock.Now + delay >= _armedFor)
            return;
        _armedFor = clock.Now + delay;
        clock.Once(this, delay, OnTimer);
    }

    private void OnTimer()
    {
        _armedFor = MonotonicTime.MaxValue;
        long started = now();
        for (var i = 0; i < MaxPerTurn && _pending.Min is { } next && next.At <= started; i++)
        {
            _pending.Remove(next);
            next.Then();
        }

        if (_pending.Min is { } first)
            Arm(first.At);
    }
}

/// <summary>An entry of <see cref="Deadlines"/>.</summary>
internal sealed record Deadline(Deadlines Owner, long At, long Order, Action Then)
{
    public void Cancel() => Owner.Cancel(this);
}
