namespace PeerPigeon.Actors.Rooms;

/// <summary>
/// Starts work that outlives its caller. It must neither keep a request's async-local values, nor continue on the scheduler of an actor that may
/// stop.
/// </summary>
internal static class Detached
{
    public static Task Run(Func<Task> work, TaskScheduler scheduler) => Start(work, scheduler).Unwrap();

    public static Task<T> Run<T>(Func<Task<T>> work, TaskScheduler scheduler) => Start(work, scheduler).Unwrap();

    private static Task<T> Start<T>(Func<T> work, TaskScheduler scheduler)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, scheduler);
    }
}
