namespace PeerPigeon.Actors.Common;

/// <summary>Cancellable waits that stay on the caller's task scheduler, which in a simulation is the only thread.</summary>
internal static class SchedulerWait
{
    /// <summary>Replaces <c>Task.WaitAsync</c>, which continues on the thread pool if the source runs its continuations asynchronously.</summary>
    public static Task WaitAsync(this TaskCompletionSource source, CancellationToken stop) => ResumeAsync(source.Task).WaitAsync(stop);

    /// <inheritdoc cref="WaitAsync(TaskCompletionSource, CancellationToken)" />
    public static async Task<T> WaitAsync<T>(this TaskCompletionSource<T> source, CancellationToken stop)
    {
        await ResumeAsync(source.Task).WaitAsync(stop);
        return await source.Task;
    }

    private static async Task ResumeAsync(Task task) => await task;
}
