using Akka.Actor;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>
/// A task scheduler that runs await continuations as work items of the runtime. It is not a SynchronizationContext, because Akka.NET runs
/// asynchronous handlers on the actor's own task scheduler and a context would take precedence over that.
/// </summary>
/// <remarks>Each simulated process has its own. An await captures the scheduler that it began on, so a crash can drop its continuation.</remarks>
internal sealed class RuntimeTaskScheduler(DeterministicRuntime runtime) : TaskScheduler
{
    private readonly List<object> _parked = [];
    private Task? _root;
    private int _pauses;

    /// <inheritdoc />
    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Whether the process has crashed. Its awaiting methods then never resume, and do not run their <c>finally</c> blocks.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The name of the peer or service in logs; null for code that belongs to the test.</summary>
    public string? Name { get; init; }

    /// <summary>Whether it runs the user's actors. A mesh's actors run on after a crash, cut off, to release what they hold.</summary>
    public bool IsApplication { get; init; }

    /// <summary>Whether its actors and timers never run again.</summary>
    public bool IsDead => HasEnded && IsApplication;

    public bool IsPaused => _pauses > 0 && !HasEnded;

    /// <summary>Called with an actor of this process, and the message that it is about to handle.</summary>
    public Action<IActorRef, object>? OnMessage { get; set; }

    /// <summary>Called while this process commits to a <see cref="TestDatabase"/>.</summary>
    public Action? OnCommit { get; init; }

    public void End()
    {
        HasEnded = true;
        Unpark();
    }

    /// <summary>Holds back all work of the process until the result is disposed.</summary>
    public IDisposable Pause()
    {
        _pauses++;
        return new Cleanup(() =>
        {
            _pauses--;
            Unpark();
        });
    }

    public void EndPauses()
    {
        _pauses = 0;
        Unpark();
    }

    /// <summary>Keeps a mailbox or continuation whose turn has come during a pause.</summary>
    public void Park(object item) => _parked.Add(item);

    /// <summary>Runs the callback of a timer in this process: now, or after a pause, or never if the process has ended.</summary>
    public void Fire(Action callback)
    {
        if (IsPaused)
            new Task(callback).Start(this);
        else if (!HasEnded)
            Enter(callback, static callback => callback());
    }

    /// <summary>Runs what this process has queued to the thread pool. A new task becomes a part of it, so a crash or a pause applies.</summary>
    /// <remarks>Any other item always runs, because it may complete a task that another process or the test awaits.</remarks>
    public void RunPoolItem(object item)
    {
        if (item is not Task task || !TaskInternals.TryMove(task, this))
            Enter(item, PrivateQueue.Run);
        else if (IsPaused)
            Park(new Continuation(this, task));
        else
            Resume(task);
    }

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
        RuntimeTaskScheduler outer = runtime.SwitchTo(this);
        root.RunSynchronously(this);
        runtime.SwitchTo(outer);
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

    private void Unpark()
    {
        if (IsPaused)
            return;
        _parked.ForEach(runtime.AddAgain);
        _parked.Clear();
    }

    // A task that hides its scheduler only signals a byte stream's reader or writer, which may be the test itself.
    private void Resume(Task task)
    {
        if (HasEnded && !task.CreationOptions.HasFlag(TaskCreationOptions.HideScheduler))
            return;
        RuntimeTaskScheduler outer = runtime.SwitchTo(this);
        TryExecuteTask(task);
        runtime.SwitchTo(outer);
    }

    /// <summary>A task that is ready to run.</summary>
    internal sealed class Continuation(RuntimeTaskScheduler scheduler, Task task)
    {
        public RuntimeTaskScheduler Process => scheduler;

        public void Run() => scheduler.Resume(task);

        public override string ToString() => "the continuation of an await";
    }
}
