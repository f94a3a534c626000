using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace PeerPigeon.TestKit;

/// <summary>The scheduler of a <see cref="TestHost"/>'s own actor system. It shares the time and the runtime of the world.</summary>
/// <remarks>Akka.NET creates it by reflection, so it finds its host through <see cref="Creating"/>.</remarks>
internal sealed class HostScheduler(Config scheduler, ILoggingAdapter log) : SchedulerBase(scheduler, log)
{
    /// <summary>The run whose actor system this thread may be about to create.</summary>
    [field: ThreadStatic]
    public static VirtualMachine? Creating { get; set; }

    public VirtualMachine Machine { get; } = Creating ?? throw new ConfigurationException("only a TestHost can use this scheduler");

    public VirtualScheduler World => Machine.Runtime.Scheduler;

    /// <inheritdoc />
    public override TimeSpan MonotonicClock => World.MonotonicClock;

    /// <inheritdoc />
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc />
    protected override DateTimeOffset TimeNow => Machine.Application.Time.GetUtcNow();

    private IScheduler Timers => World;

    /// <inheritdoc />
    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Timers.ScheduleTellOnce(delay, receiver, message, sender, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Timers.ScheduleTellRepeatedly(initialDelay, interval, receiver, message, sender, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Timers.Advanced.ScheduleOnce(delay, action, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Timers.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);

    /// <inheritdoc />
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);
}
