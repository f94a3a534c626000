using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Runs the sessions of one network when they have output or a deadline. It never visits the others.</summary>
internal sealed class SessionScheduler(IActorClock clock)
{
    // Deadlines that are close together share a timer.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(10);

    private readonly Queue<Session> _writable = [];
    private readonly SortedSet<Alarm> _alarms = new(Comparer<Alarm>.Create((one, other) => (one.At, one.Order).CompareTo((other.At, other.Order))));
    private MonotonicTime _armedFor = MonotonicTime.MaxValue;
    private long _order;

    public MonotonicTime Now => clock.Now;

    /// <summary>Lets a session transmit after the messages that are already in the mailbox, so that their output shares packets.</summary>
    public void TransmitSoon(Session session)
    {
        _writable.Enqueue(session);
        if (_writable.Count == 1)
            clock.Next(TransmitAll);
    }

    public Alarm Set(Session session, MonotonicTime time)
    {
        Alarm alarm = new(session, time, _order++);
        _alarms.Add(alarm);
        Arm(time);
        return alarm;
    }

    public void Cancel(Alarm? alarm)
    {
        if (alarm is not null)
            _alarms.Remove(alarm);
    }

    private void Arm(MonotonicTime time)
    {
        if (time >= _armedFor)
            return;
        _armedFor = time;
        clock.Once(this, TimeSpan.FromTicks(Math.Max((time - Now).Ticks, Resolution.Ticks)), OnTimer);
    }

    private void OnTimer()
    {
        MonotonicTime now = Now;
        Alarm[] due = [.. _alarms.TakeWhile(alarm => alarm.At <= now)];
        foreach (Alarm alarm in due)
        {
            if (_alarms.Remove(alarm))
                alarm.Session.OnAlarm();
        }

        _armedFor = MonotonicTime.MaxValue;
        if (_alarms.Min is { } next)
            Arm(next.At);
    }

    private void TransmitAll()
    {
        while (_writable.TryDequeue(out Session? session))
            session.Transmit();
    }

    public sealed record Alarm(Session Session, MonotonicTime At, long Order);
}
