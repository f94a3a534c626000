using Akka.Actor;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The waits of a stop. They never throw, because the remaining steps have to run whether a step succeeds, fails or hangs.</summary>
/// <remarks>
/// They stay on the caller's scheduler. <c>Task.WaitAsync</c>, <c>Task.WhenAll</c>, <c>CancelAsync</c> and the timeout of <c>Ask</c> use the thread
/// pool, so a stop in virtual time could not be replayed with them.
/// </remarks>
internal static class BoundedWaits
{
    /// <summary>Completes when the task does, the limit has passed, or the token is cancelled.</summary>
    public static async Task WaitAtMostAsync(this TimeProvider timers, Task task, TimeSpan limit, CancellationToken giveUp = default)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using ITimer timer = timers.CreateTimer(_ => done.TrySetResult(), state: null, limit, Timeout.InfiniteTimeSpan);
        using CancellationTokenRegistration givenUp = giveUp.UnsafeRegister(_ => done.TrySetResult(), null);
        _ = SignalAsync();
        await done.Task;

        async Task SignalAsync()
        {
            await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            done.TrySetResult();
        }
    }

    /// <summary>Sends a message to an actor, if there is one, and waits for its reply like <see cref="WaitAtMostAsync"/>.</summary>
    public static Task AskAtMostAsync(
        this TimeProvider timers, IActorRef? actor, object message, TimeSpan limit, CancellationToken giveUp = default) => actor is null
        ? Task.CompletedTask
        : timers.WaitAtMostAsync(actor.Ask<object>(message, Timeout.InfiniteTimeSpan, giveUp), limit, giveUp);

    /// <summary>Runs the token's callbacks on this thread, also in an asynchronous method. They must not block.</summary>
    public static void CancelInline(this CancellationTokenSource source) => source.Cancel();
}
