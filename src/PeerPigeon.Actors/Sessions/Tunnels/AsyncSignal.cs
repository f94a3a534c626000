using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Wakes the reader or the writer of a tunnel, never on the thread that sets it. Its owner's lock guards it.</summary>
/// <remarks>
/// The helpers of <see cref="Stream"/> await with <c>ConfigureAwait(false)</c>, which in a simulation would move them to the thread pool. They stay
/// on the waking thread if that has no context, so the wake-up runs on the mesh's scheduler and hides it.
/// </remarks>
internal sealed class AsyncSignal
{
    private readonly TaskScheduler _scheduler = TaskScheduler.Current;
    private TaskCompletionSource? _waiter;

    /// <summary>Completes at the next <see cref="Set"/>, or when the token is cancelled.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "The wake-up has chosen the scheduler.")]
    public async Task WaitAsync(CancellationToken cancel)
    {
        if (_waiter is not { Task.IsCompleted: false })
            _waiter = new();

        TaskCompletionSource waiter = _waiter;
        using (cancel.UnsafeRegister(state => Wake((TaskCompletionSource)state!), waiter))
            await waiter.Task.ConfigureAwait(false);
    }

    public void Set()
    {
        if (_waiter is { } waiter)
            Wake(waiter);
        _waiter = null;
    }

    private static void Complete(object? waiter)
    {
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        ((TaskCompletionSource)waiter!).TrySetResult();
        SynchronizationContext.SetSynchronizationContext(context);
    }

    private void Wake(TaskCompletionSource waiter) =>
        Task.Factory.StartNew(Complete, waiter, CancellationToken.None, TaskCreationOptions.HideScheduler, _scheduler);
}
