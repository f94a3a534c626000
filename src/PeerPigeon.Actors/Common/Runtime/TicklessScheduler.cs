using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>
/// A scheduler for <c>akka.scheduler.implementation</c> that sleeps until work is due. Akka.NET's default scheduler wakes a hundred times a
/// second, which takes 2 % of a core in an idle process.
/// </summary>
/// <remarks>
/// Work runs sequentially, in the order of its due times. As with the default scheduler, a long action delays the rest, and work that is still
/// pending runs when the actor system terminates.
/// </remarks>
public sealed class TicklessScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private static readonly TimeSpan MaxSleep = TimeSpan.FromDays(1);

    // On Windows, the clock counts the time that the machine is suspended and timers do not, so an older alarm may be late by any amount.
    private static readonly TimeSpan MaxAlarmAge = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly TimerHeap _timers = new();
    private readonly Lock _gate = new();
    private readonly ITimer _alarm;
    private long _alarmAt = long.MaxValue;
    private long _alarmSetAt;
    private bool _isRunning;
    private bool _isDisposed;

    /// <summary>Called by Akka.NET.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "This is where the actors' time comes from.")]
    public TicklessScheduler(Config scheduler, ILoggingAdapter log) : this(scheduler, log, TimeProvider.System)
    {
    }

    internal TicklessScheduler(Config scheduler, ILoggingAdapter log, TimeProvider time) : base(scheduler, log)
    {
        _time = time;
        _start = time.GetTimestamp();
        _alarm = time.CreateTimer(static state => ((TicklessScheduler)state!).RunDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <inheritdoc />
    public override TimeSpan MonotonicClock => _time.GetElapsedTime(_start);

    /// <inheritdoc />
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc />
    [SuppressMessage("ApiDesign", "RS0030", Justification = "This is the source of the date for MeshClock.")]
    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    /// <summary>Stops the scheduler and runs all pending work.</summary>
    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _alarm.Dispose();
        while (TakePending() is { } work)
            Run(work);
    }

    /// <inheritdoc />
    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(new ScheduledTell(receiver, message, sender, cancelable), delay, TimeSpan.Zero);

    /// <inheritdoc />
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(new ScheduledTell(receiver, message, sender, cancelable), initialDelay, interval);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(new ScheduledAction(action, cancelable), delay, TimeSpan.Zero);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(new ScheduledAction(action, cancelable), initialDelay, interval);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    private void Schedule(ScheduledWork work, TimeSpan delay, TimeSpan interval)
    {
        lock (_gate)
        {
            if (_isDisposed)
                throw new SchedulerException("the actor system has ended; nothing can be scheduled any more");
            long now = MonotonicClock.Ticks;
            work.Due = now + delay.Ticks;
            work.Interval = interval.Ticks;
            _timers.Add(work);
            SetAlarm(now);
        }
    }

    // While RunDue is running, it sets the alarm itself when it finishes.
    private void SetAlarm(long now)
    {
        if (_isRunning || _timers.First is not { } first)
            return;

        bool isSetInTime = first.Due >= _alarmAt && now - _alarmSetAt < MaxAlarmAge.Ticks;
        if (isSetInTime)
            return;
        _alarmAt = first.Due;
        _alarmSetAt = now;
        var sleep = new TimeSpan(Math.Clamp(first.Due - now, 0, MaxSleep.Ticks));
        _alarm.Change(TimeSpan.FromMilliseconds(Math.Ceiling(sleep.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
    }

    private void RunDue()
    {
        lock (_gate)
        {
            if (_isRunning || _isDisposed)
                return;
            _isRunning = true;
        }

        while (TakeDue() is { } work)
            Run(work);
    }

    private ScheduledWork? TakeDue()
    {
        lock (_gate)
        {
            long now = MonotonicClock.Ticks;
            if (_isDisposed || _timers.First is not { } first || first.Due > now)
            {
                _isRunning = false;
                _alarmAt = long.MaxValue;
                if (!_isDisposed)
                    SetAlarm(now);
                return null;
            }

            // After the machine was suspended, repeating work runs once and skips the intervals that it missed.
            if (first.Interval > 0)
                _timers.PostponeFirst(first.Due + first.Interval > now ? first.Due + first.Interval : now + first.Interval);
            else
                _timers.RemoveFirst();
            return first;
        }
    }

    private ScheduledWork? TakePending()
    {
        lock (_gate)
        {
            if (_timers.First is not { } first)
                return null;
            _timers.RemoveFirst();
            return first;
        }
    }

    private void Run(ScheduledWork work)
    {
        try
        {
            work.Run();
        }
        catch (SchedulerException) when (_isDisposed)
        {
            // The work tried to schedule more work during shutdown.
        }
        catch (Exception error)
        {
            MeshLog.ScheduledActionThrew.To(Log, error);
        }
    }
}
