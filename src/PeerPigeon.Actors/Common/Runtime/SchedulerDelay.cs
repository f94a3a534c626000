using Akka.Actor;

namespace PeerPigeon.Actors.Common;

/// <summary>A delay on the clock of the actor system, which is virtual in tests.</summary>
internal static class SchedulerDelay
{
    public static async Task DelayAsync(this IScheduler scheduler, TimeSpan delay, CancellationToken stop)
    {
        if (delay <= TimeSpan.Zero)
            return;
        var due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Advanced.ScheduleOnce(delay, () => due.TrySetResult());
        await using CancellationTokenRegistration cancelled = stop.UnsafeRegister(_ => due.TrySetCanceled(stop), null);
        await due.Task;
    }
}
