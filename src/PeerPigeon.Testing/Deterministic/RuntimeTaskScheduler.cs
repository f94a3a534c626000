using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>
/// A task scheduler that runs await continuations as work items of the runtime. It is not a SynchronizationContext, because Akka.NET runs
/// asynchronous handlers on the actor's own task scheduler and a context would take precedence over that.
/// </summary>
/// <remarks>Each simulated process has its own. An await captures the scheduler that it began on, so a crash can drop its continuation.</remarks>
internal sealed class RuntimeTaskScheduler(DeterministicRuntime runtime) : TaskScheduler
{
    private Task? _root;

    /// <inheritdoc />
    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Whether the process has crashed. Its awaiting methods then never resume, and do not run their <c>finally</c> blocks.</summary>
    public bool HasEnded { get; set; }

    /// <inheritdoc cref="Enter{TState, T}" />
    public void Enter<TState>(TState state, Action<TState> work) => Enter((state, work), static call =>
    {
        call.work(call.state);
        return true;
    });

    /// <summary>Runs a loop as a task of this scheduler, so that awaits inside it resume on this scheduler.</summary>
    public T Enter<TState, T>(TState state, Func<TState, T> loop)
    {
        var root = new Task<T>(() => loop(state));
        _root = root;
        root.RunSynchronously(this);
        // The task has completed: this returns its result or rethrows its exception.
        return root.GetAwaiter().GetResult();
    }

    /// <inheritdoc />
    protected override void QueueTask(Task task) => runtime.Add(new Continuation(this, task));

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

    /// <summary>A task that is ready to run.</summary>
    internal sealed class Continuation(RuntimeTaskScheduler scheduler, Task task)
    {
        // A task that hides its scheduler only signals a byte stream's reader or writer, which may be the test itself.
        public void Run()
        {
            if (!scheduler.HasEnded || task.CreationOptions.HasFlag(TaskCreationOptions.HideScheduler))
                scheduler.TryExecuteTask(task);
        }

        public override string ToString() => "the continuation of an await";
    }
}
