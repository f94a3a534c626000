using System.Runtime.CompilerServices;
using Akka.Actor;

namespace PeerPigeon.Actors.Internal.Base.Runtime;

/// <summary>A clock for deadlines. It begins at the wall clock's time, and does not follow when the machine's clock is set.</summary>
/// <remarks>All actors of a system share it, so they can exchange its times.</remarks>
internal sealed class MonotonicTime : ITimeProvider
{
    private static readonly ConditionalWeakTable<IScheduler, MonotonicTime> Shared = [];

    private readonly IScheduler _scheduler;
    private readonly DateTimeOffset _epoch;

    private MonotonicTime(IScheduler scheduler) => (_scheduler, _epoch) = (scheduler, scheduler.Now - scheduler.HighResMonotonicClock);

    public DateTimeOffset Now => _epoch + HighResMonotonicClock;

    public TimeSpan MonotonicClock => _scheduler.MonotonicClock;

    public TimeSpan HighResMonotonicClock => _scheduler.HighResMonotonicClock;

    /// <summary>Converts a monotonic time to wall-clock time, by the current clock setting. Null means now.</summary>
    public DateTimeOffset ToWallClock(DateTimeOffset? time) => _scheduler.Now - (Now - time ?? TimeSpan.Zero);

    public static MonotonicTime Of(IScheduler scheduler) => Shared.GetValue(scheduler, static scheduler => new(scheduler));
}
