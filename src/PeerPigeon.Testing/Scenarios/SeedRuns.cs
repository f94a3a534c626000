namespace PeerPigeon.TestKit;

/// <summary>Runs independent simulations in parallel, and yields their results in order. User scenarios and <c>pigeon sim</c> share it.</summary>
internal static class SeedRuns
{
    // Lets the other threads go on while the oldest run is a slow one, and bounds the results that wait for it.
    private const int AheadPerThread = 4;

    public static IEnumerable<ulong> Range(ulong first, int count) => Enumerable.Range(0, count).Select(offset => first + (ulong)offset);

    /// <summary>When the caller stops early, or a run throws, this waits for the runs in progress and skips the others.</summary>
    public static IEnumerable<TResult> Run<TInput, TResult>(IEnumerable<TInput> inputs, int parallelism, Func<TInput, TResult> run)
    {
        using CancellationTokenSource abandoned = new();
        Queue<Task<TResult>> ahead = new();

        // It starts the tasks in the order in which they were queued.
        TaskScheduler threads = new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, parallelism).ConcurrentScheduler;
        try
        {
            foreach (TInput input in inputs)
            {
                if (ahead.Count >= AheadPerThread * (long)parallelism)
                    yield return Take();
                ahead.Enqueue(Task.Factory.StartNew(() => run(input), abandoned.Token, TaskCreationOptions.HideScheduler, threads));
            }

            while (ahead.Count > 0)
                yield return Take();
        }
        finally
        {
            abandoned.Cancel();
            foreach (Task task in ahead)
                task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        }

        TResult Take() => ahead.Dequeue().GetAwaiter().GetResult();
    }
}
