using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>
/// A task scheduler that runs await continuations as work items of the runtime. It is not a SynchronizationContext, because Akka.NET runs
/// asynchronous handlers on the actor's own task scheduler and a context would take precedence over that.
/// </summary>
internal sealed class RuntimeTaskScheduler(DeterministicRuntime runtime) : TaskScheduler
{
    private Task? _root;

    /// <inheritdoc />
    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Runs a loop as a task of this scheduler, so that awaits inside it resume on this scheduler.</summary>
    public T Enter<TState, T>(TState state, Func<TState, T> loop)
    {
        var root = new Task<T>(() => loop(state));
        _root = root;
        root.RunSynchronously(this);
        // The task has completed: this returns its result or rethrows its exception.
        return root.GetAwaiter().GetResult();
    }

    /// <summary>Runs a continuation.</summary>
    public void Execute(Task continuation) => TryExecuteTask(continuation);

    /// <inheritdoc />
    protected override void QueueTask(Task task) => runtime.Add(task);

    /// <inheritdoc />
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued)
    {
        if (!ReferenceEquals(task, _root))
            return false;
        _root = null;
        return TryExecuteTask(task);
    }

    /// <inheritdoc />
    protected override IEnumerable<Task> GetScheduledTasks() => [];
}
