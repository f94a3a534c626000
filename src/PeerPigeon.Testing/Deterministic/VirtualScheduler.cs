using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.TestKit;

/// <summary>
/// The scheduler of a deterministic system: time advances only on request. Akka.NET creates it first, so it creates the runtime.
/// </summary>
internal sealed class VirtualScheduler : SchedulerBase
{
    private readonly TimerHeap _timers = new();
    private readonly DateTimeOffset _start;
    private long _queues, _skipped;

    /// <summary>Called by Akka.NET.</summary>
    public VirtualScheduler(Config scheduler, ILoggingAdapter log) : base(scheduler, log)
    {
        ArgumentNullException.ThrowIfNull(scheduler);
        _start = DateTimeOffset.Parse(scheduler.GetString(DeterministicConfig.Start), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
        MaxSteps = scheduler.GetLong(DeterministicConfig.MaxSteps, 5_000_000);
        string seed = scheduler.GetString(DeterministicConfig.Seed);
        Runtime = ulong.TryParse(seed, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? new(this, number)
            : throw new ConfigurationException($"{DeterministicConfig.Seed} ({seed}) must be a whole number from 0 to {ulong.MaxValue}");
    }

    /// <inheritdoc />
    public override TimeSpan MonotonicClock => new(Ticks + _skipped);

    /// <inheritdoc />
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc />
    protected override DateTimeOffset TimeNow => Now + WallClockStep;

    internal DeterministicRuntime Runtime { get; }

    /// <summary>The maximum number of work items at one virtual instant. Exceeding it is reported as a livelock.</summary>
    internal long MaxSteps { get; }

    internal DateTimeOffset Now => _start + MonotonicClock;

    /// <summary>Shifts the wall clock that actors read from their scheduler, as setting the machine's clock does.</summary>
    internal TimeSpan WallClockStep { get; set; }

    /// <summary>The virtual time since the start, in ticks, without the skipped time.</summary>
    internal long Ticks { get; private set; }

    /// <summary>When the next timer is due; the maximum value if there is none.</summary>
    internal long NextDue => _timers.First?.Due ?? long.MaxValue;

    internal int Pending => _timers.Count;

    internal void Schedule(ScheduledWork work, TimeSpan delay, TimeSpan interval = default)
    {
        Runtime.Thread.Check("a timer", "was set");
        work.Due = Ticks + delay.Ticks;
        work.Interval = interval.Ticks;
        _timers.Add(work);
    }

    internal void Remove(ScheduledWork work)
    {
        if (work.Entry == 0)
            return;
        Runtime.Thread.Check("a timer", "was cancelled");
        work.Entry = 0;
    }

    /// <summary>Numbers the mailboxes as they are made.</summary>
    internal long NextQueueNumber() => ++_queues;

    internal void MoveTo(long ticks) => Ticks = Math.Max(Ticks, ticks);

    /// <summary>Advances the wall and monotonic clocks, but no timer. A test can then cover a year without simulating its keep-alives.</summary>
    internal void Skip(TimeSpan time) => _skipped += time.Ticks;

    /// <summary>Fires the one timer that is due first; false if none is due now.</summary>
    internal bool FireOne()
    {
        if (_timers.First is not { } work || work.Due > Ticks)
            return false;
        if (work.Interval > 0)
            _timers.PostponeFirst(work.Due + work.Interval);
        else
            _timers.RemoveFirst();
        work.Run();
        return true;
    }

    /// <inheritdoc />
    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(new ScheduledTell(receiver, message, sender, Owned(cancelable)), delay);

    /// <inheritdoc />
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(new ScheduledTell(receiver, message, sender, Owned(cancelable)), initialDelay, interval);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(new ScheduledAction(Owned(action), Owned(cancelable)), delay);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(new ScheduledAction(Owned(action), Owned(cancelable)), initialDelay, interval);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    // The timers of the user's actors end with their process.
    private ICancelable Owned(ICancelable cancelable) =>
        Runtime.CurrentProcess is { IsApplication: true } process ? new ProcessCancelable(process, cancelable) : cancelable;

    private Action Owned(Action action) => Runtime.CurrentProcess is { IsApplication: true } process ? () => process.Fire(action) : action;
}
