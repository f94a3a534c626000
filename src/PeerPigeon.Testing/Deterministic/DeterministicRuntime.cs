using System.Collections.Concurrent;
using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch.SysMsg;
using PeerPigeon.Core;
using PeerPigeon.TestKit;

// The public namespace of this type.
namespace PeerPigeon.ActorKernel;

/// <summary>
/// Drives an actor system that is configured with <see cref="Config"/>. The calling thread runs all actors, one message at a time, the seed
/// determines which ready actor runs next, and time advances only on request. The same seed, code and calls produce the same run, even in another
/// process.
/// </summary>
/// <remarks>
/// While the runtime is driving, no other thread may send messages to the system. The continuation of an await in a handler is a separate work item,
/// scheduled like a message.
/// </remarks>
public sealed class DeterministicRuntime
{
    private static readonly TimeSpan TerminationTimeout = TimeSpan.FromDays(1);
    private static readonly TimeSpan RealTimeTerminationTimeout = TimeSpan.FromMinutes(1);

    private readonly ReadyItems _ready;
    private readonly RuntimeTaskScheduler _tasks;
    private readonly Dictionary<ActorPath, (long Uid, RuntimeTaskScheduler Process)> _processes = [];
    private readonly ConcurrentQueue<object> _refused = [];      // mailboxes that another thread has scheduled
    private readonly RestartWindows _restartWindows = new();
    private readonly Action<Exception, bool> _onHandlerFailed;
    private ActorSystem? _system;
    private SeededRandom _akkaRandom;
    private long _now;
    private long _stepsNow;     // steps run at the instant _now

    internal DeterministicRuntime(VirtualScheduler scheduler, ulong seed)
    {
        Seed = seed;
        Scheduler = scheduler;
        Thread = new(() => Seed);
        _ready = new(seed);
        _tasks = new(this);
        CurrentProcess = _tasks;
        TimeProvider = new VirtualTimeProvider(scheduler);
        Pool = RuntimeEvents.AreAvailable && PrivateQueue.IsAvailable ? new(this) : null;
        RealTimers = new(this);
        RealClockUsers = new(Thread);
        _akkaRandom = new(~seed);
        _onHandlerFailed = (error, isAnswered) => Failures.OnThrown($"a handler of {CurrentProcess.Name ?? "the test"}", error, isAnswered);
    }

    /// <summary>
    /// The configuration that makes an actor system deterministic. Use it as a fallback for your own settings:
    /// <c>own.WithFallback(DeterministicRuntime.Config(7))</c>.
    /// </summary>
    /// <param name="seed">The same seed produces the same run.</param>
    /// <param name="start">The initial virtual time; the start of the year 2000 if null.</param>
    public static Config Config(ulong seed, DateTimeOffset? start = null) =>
        DeterministicConfig.Of(seed, start ?? new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero));

    /// <summary>The runtime of a system; null unless the system is deterministic.</summary>
    public static DeterministicRuntime? Of(ActorSystem system)
    {
        if (system?.Scheduler is not VirtualScheduler { Runtime: { } runtime })
            return null;
        runtime._system = system;
        (system.Settings.StdoutLogger as VirtualTimeLogger)?.Runtime = runtime;
        return runtime;
    }

    /// <summary>The seed that determines the execution order.</summary>
    public ulong Seed { get; private set; }

    /// <summary>The virtual time.</summary>
    public DateTimeOffset Now => Scheduler.Now;

    /// <summary>The virtual clock and timers, for code outside actors.</summary>
    public TimeProvider TimeProvider { get; }

    /// <summary>The number of work items run so far: messages, continuations and timers.</summary>
    public long Steps { get; private set; }

    /// <summary>The steps that ran a mailbox, rather than a timer or a continuation.</summary>
    internal long ActorTurns { get; private set; }

    /// <summary>Runs tasks as work items that belong to no simulated process.</summary>
    internal RuntimeTaskScheduler Tasks => _tasks;

    /// <summary>The simulated process whose code is running, or <see cref="Tasks"/>.</summary>
    internal RuntimeTaskScheduler CurrentProcess { get; private set; }

    internal TimeSpan Elapsed => Scheduler.MonotonicClock;

    internal UnobservedFailures Failures { get; } = new();

    /// <summary>Null if this process cannot keep the thread pool out of a run.</summary>
    internal PoolWork? Pool { get; }

    internal RealTimers RealTimers { get; }

    internal RealClockUsers RealClockUsers { get; }

    internal AwaitingActors Awaiting { get; } = new();

    /// <summary>Replaces the peer ids in a text by names. A world sets it.</summary>
    internal Func<string, string> NamePeers { get; set; } = static text => text;

    /// <summary>Describes the peers and faults for the message of a timeout. A world sets it.</summary>
    internal Func<string> DescribeWorld { get; set; } = static () => "";

    internal VirtualScheduler Scheduler { get; }

    /// <summary>Rejects access from other threads while one thread drives the system.</summary>
    internal DrivingThread Thread { get; }

    /// <summary>Runs one ready work item, or else one due timer, without advancing time. Returns false if there is neither.</summary>
    /// <exception cref="InvalidOperationException">Called from an actor or a continuation, or another thread has used the system.</exception>
    public bool Step() => Drive(this, static runtime => runtime.RunOne());

    /// <summary>Runs ready work items and due timers until the system is idle, without advancing time.</summary>
    /// <param name="maxSteps">The maximum number of work items to run.</param>
    /// <returns>The number of work items that ran.</returns>
    /// <exception cref="InvalidOperationException">Called from an actor or a continuation, or another thread has used the system.</exception>
    public long RunUntilIdle(long maxSteps = long.MaxValue) => Drive((this, maxSteps), static call => call.Item1.RunReady(call.maxSteps));

    /// <summary>Advances virtual time. Runs until idle, then fires each timer that falls due on the way, running until idle after each.</summary>
    /// <param name="by">How far to advance; must not be negative. Zero fires the timers that are due now.</param>
    /// <exception cref="InvalidOperationException">Called from an actor or a continuation, or another thread has used the system.</exception>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        Drive((this, by), static call => call.Item1.AdvanceTo(call.Item1.TicksIn(call.by)));
    }

    /// <summary>Runs until a condition holds, moving time to the next timer whenever nothing is ready.</summary>
    /// <param name="condition">Evaluated before each work item.</param>
    /// <param name="within">The timeout, in virtual time.</param>
    /// <returns>Whether the condition holds. If false, the system is idle and the timeout has elapsed.</returns>
    /// <exception cref="InvalidOperationException">Called from an actor or a continuation, or another thread has used the system.</exception>
    public bool RunUntil(Func<bool> condition, TimeSpan within)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return Drive((this, condition, within), static call => call.Item1.RunTo(call.condition, call.within));
    }

    /// <summary>Starts <paramref name="work"/> in the runtime and drives the system until it completes.</summary>
    /// <param name="work">The work to run. Its continuations run in the runtime.</param>
    /// <param name="within">The timeout, in virtual time.</param>
    /// <exception cref="TimeoutException">The work did not complete in time.</exception>
    public T Run<T>(Func<Task<T>> work, TimeSpan within) => ((Task<T>)DriveWork(work, within)).GetAwaiter().GetResult();      // already completed

    /// <inheritdoc cref="Run{T}(Func{Task{T}}, TimeSpan)" />
    public void Run(Func<Task> work, TimeSpan within) => DriveWork(work, within).GetAwaiter().GetResult();      // already completed

    /// <summary>Starts background work that makes progress whenever the runtime is driven.</summary>
    /// <param name="work">The work to run. Its continuations run in the runtime.</param>
    /// <returns>A task that completes when the work does. If it fails and no code observes that, <see cref="Terminate"/> throws.</returns>
    public Task Begin(Func<Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        Task task = Within(_tasks, work);
        Failures.Add(task, "background work");
        return task;
    }

    /// <inheritdoc cref="Begin(Func{Task})" />
    public Task<T> Begin<T>(Func<Task<T>> work) => (Task<T>)Begin((Func<Task>)work);

    /// <summary>Lets actors, handlers and background work throw this type of exception. Any other that no code observes fails the test.</summary>
    public void AllowException<TException>()
        where TException : Exception => Failures.Allow(typeof(TException));

    /// <summary>Terminates the actor system and drives it until every actor has stopped.</summary>
    /// <exception cref="TimeoutException">An actor has not stopped within a day of virtual time.</exception>
    /// <exception cref="InvalidOperationException">An actor, a handler or background work has failed, and no code has observed that.</exception>
    public void Terminate()
    {
        ActorSystem system = _system
            ?? throw new InvalidOperationException("the runtime has no actor system yet; get the runtime with DeterministicRuntime.Of(system)");

        // Work that fails from here on does so because its mesh ends.
        InvalidOperationException? unobserved = TakeFailure();
        bool hasFailedBefore = Thread.HasFailed || unobserved is not null;
        try
        {
            foreach ((_, RuntimeTaskScheduler process) in _processes.Values.Where(entry => entry.Process.IsPaused))
                process.EndPauses();

            // Akka.NET does not schedule such a mailbox again, so its actor could not stop.
            while (_refused.TryDequeue(out object? mailbox))
                AddAgain(mailbox);
            DriveToEnd(system);
        }
        catch (Exception error) when (hasFailedBefore && error is TimeoutException or InvalidOperationException)
        {
            // Thrown from a Dispose, this consequence would replace the first failure in the test's result.
        }

        if (unobserved is not null)
            throw unobserved;
    }

    /// <summary>The first unobserved failure, unless a failure that may have caused it has been thrown already.</summary>
    internal InvalidOperationException? TakeFailure()
    {
        InvalidOperationException? failure = Thread.HasFailed ? null : Failures.Take(Seed);
        Failures.Clear();
        return failure;
    }

    /// <summary>Call it when a child's failure is on its way to the supervisor.</summary>
    internal void OnActorFailed(ActorCell supervisor, Failed failed)
    {
        _restartWindows.Prepare(supervisor, failed.Child, Elapsed);

        // The other thread is reported itself.
        if (failed.Cause is not SchedulerException)
            Failures.OnThrown($"the actor {failed.Child.Path.ToStringWithoutAddress()}", failed.Cause, AkkaInternals.HasUsersStrategy(supervisor));
    }

    /// <summary>Creates the exception of a wait that has timed out. An unobserved failure is the likely cause, so it is named first.</summary>
    internal TimeoutException TimedOut(string message)
    {
        InvalidOperationException? cause = Failures.Take(Seed);
        string earlier = cause is null ? "" : $"; before that, {cause.Message}";
        string stuck = Awaiting.FindStuck(Elapsed) is { } actor ? $"; {actor}; {AwaitingActors.Remedy}" : "";
        return new TimeoutException(message + earlier + stuck + DescribeWorld(), cause?.InnerException);
    }

    /// <summary>Lets another seed order the work from now on.</summary>
    internal void Reseed(ulong seed)
    {
        Seed = seed;
        _ready.Reseed(seed);
        _akkaRandom = new(~seed);
    }

    /// <summary>Runs code as a part of a process, whether the caller is the test or runs inside the system.</summary>
    internal T Within<T>(RuntimeTaskScheduler process, Func<T> code) =>
        Thread.IsInside ? process.Enter(code, static code => code()) : Drive(code, code => process.Enter(code, static code => code()));

    /// <inheritdoc cref="Within{T}" />
    internal void Within(RuntimeTaskScheduler process, Action code) => Within(process, () =>
    {
        code();
        return true;
    });

    /// <returns>The process that was current.</returns>
    internal RuntimeTaskScheduler SwitchTo(RuntimeTaskScheduler process)
    {
        RuntimeTaskScheduler outer = CurrentProcess;
        CurrentProcess = process;
        return outer;
    }

    /// <summary>Schedules an item that was drawn, but has not run.</summary>
    internal void AddAgain(object item) => _ready.Add(item, long.MaxValue);

    private void DriveToEnd(ActorSystem system)
    {
        bool hasEnded = Drive((this, system), static call =>
        {
            Task end = call.system.Terminate();
            bool hasEnded = call.Item1.RunTo(() => end.IsCompleted, TerminationTimeout);

            // Akka.NET completes that task before it has run all termination callbacks.
            call.Item1.RunReady(long.MaxValue);
            return hasEnded;
        });
        if (!hasEnded)
        {
            throw new TimeoutException($"the actor system {system.Name} did not terminate within "
                + $"{TerminationTimeout.TotalDays:0} day of virtual time (seed {Seed}); an actor has not stopped");
        }
    }

    /// <summary>Schedules a mailbox that has messages to process.</summary>
    /// <param name="number">Sort key among the mailboxes that one work item has scheduled.</param>
    internal void Add(Akka.Dispatch.IRunnable mailbox, long number)
    {
        if (Thread.Refuses(mailbox))
            _refused.Enqueue(mailbox);
        else
            _ready.Add(mailbox, number);
    }

    /// <summary>Schedules the continuation of an await.</summary>
    internal void Add(RuntimeTaskScheduler.Continuation continuation)
    {
        if (!Thread.Refuses(continuation))
            _ready.Add(continuation, long.MaxValue);
    }

    /// <summary>Makes the actors that are created at or below a path from now on part of a simulated process.</summary>
    /// <param name="root">If it is the path of an existing actor, a later actor of the same name is not affected.</param>
    internal void AssignProcess(ActorPath root, RuntimeTaskScheduler process) => _processes[root] = (root.Uid, process);

    internal RuntimeTaskScheduler? ProcessOf(IActorRef? actor)
    {
        for (ActorPath? path = _processes.Count == 0 ? null : actor?.Path; path is not null; path = path.Parent)
        {
            if (_processes.TryGetValue(path, out (long Uid, RuntimeTaskScheduler Process) root) && (root.Uid == 0 || root.Uid == path.Uid))
                return root.Process;
        }

        return null;
    }

    private T Drive<TState, T>(TState state, Func<TState, T> loop)
    {
        Thread.Enter();
        try
        {
            using ThreadScope scope = new(this, _akkaRandom, _onHandlerFailed);
            return _tasks.Enter((this, state, loop), static call => call.Item1.RunWithPoolWork(call.state, call.loop));
        }
        finally
        {
            Pool?.Abandon();
            Thread.Leave();
        }
    }

    // A worker may be waiting for its turn, so none is left for the next call.
    private T RunWithPoolWork<TState, T>(TState state, Func<TState, T> loop)
    {
        T result = loop(state);
        while (Pool is { HasItems: true })
            RunOne();
        return result;
    }

    private Task DriveWork(Func<Task> work, TimeSpan within)
    {
        ArgumentNullException.ThrowIfNull(work);
        (Task task, bool hasEnded) = Drive((this, work, within), static call =>
        {
            Task task = call.work();
            return (task, call.Item1.RunTo(() => task.IsCompleted, call.within));
        });
        return hasEnded ? task : throw TimedOut(string.Create(
            CultureInfo.InvariantCulture,
            $"the work did not complete within {within} of virtual time (now {Now:O}, {Steps} steps, seed {Seed}); "
            + $"nothing is ready, and {Scheduler.Pending} timers are due later"));
    }

    // Saturates at long.MaxValue instead of overflowing.
    private long TicksIn(TimeSpan time) => time.Ticks < long.MaxValue - Scheduler.Ticks ? Scheduler.Ticks + time.Ticks : long.MaxValue;

    private bool AdvanceTo(long end)
    {
        RunReady(long.MaxValue);
        while (FireNext(end))
            RunReady(long.MaxValue);
        Scheduler.MoveTo(end);
        return true;
    }

    private bool RunTo(Func<bool> condition, TimeSpan within)
    {
        long end = within == Timeout.InfiniteTimeSpan ? long.MaxValue : TicksIn(within);
        while (!condition())
        {
            if (RunOne())
                continue;
            if (HasEnded())
                return condition();
            if (FireNext(end))
                continue;
            if (end != long.MaxValue)
                Scheduler.MoveTo(end);
            return condition();
        }

        return true;
    }

    // Once all actors have stopped, Akka.NET finishes termination on the thread pool. This is the only wait in real time.
    private bool HasEnded()
    {
        if (_system is not ExtendedActorSystem { Provider.TerminationTask.IsCompleted: true } system)
            return false;
        // Not Wait(): Akka.NET returns null for WhenTerminated during the instant in which it starts the termination callbacks.
        bool hasTerminated = SpinWait.SpinUntil(() => system.WhenTerminated is { IsCompleted: true }, RealTimeTerminationTimeout);
        if (!hasTerminated)
        {
            throw new TimeoutException($"the actor system {system.Name} has no actors left but did not terminate within "
                + $"{RealTimeTerminationTimeout.TotalSeconds:0} s; a termination callback has not returned");
        }

        return true;
    }

    private long RunReady(long maxSteps)
    {
        long steps = 0;
        while (steps < maxSteps && RunOne())
            steps++;
        return steps;
    }

    private bool RunOne()
    {
        Thread.ThrowIfFailed();
        if (Pool is { HasItems: true })
        {
            CountStep(item: null);
            Pool.RunNext();
            return true;
        }

        if (_ready.Draw() is not { } item)
            return FireNext(Scheduler.Ticks);

        Steps++;
        CountStep(item);
        if (item is Akka.Dispatch.IRunnable mailbox)
            RunMailbox(mailbox);
        else
            RunContinuation((RuntimeTaskScheduler.Continuation)item);
        return true;
    }

    /// <param name="item">Null for work of the thread pool.</param>
    private void CountStep(object? item)
    {
        if (Scheduler.Ticks != _now)
        {
            _now = Scheduler.Ticks;
            _stepsNow = 0;
        }

        _stepsNow++;
        if (_stepsNow > Scheduler.MaxSteps)
            throw LivelockError(item);
    }

    private static void RunContinuation(RuntimeTaskScheduler.Continuation continuation)
    {
        if (continuation.Process.IsPaused)
            continuation.Process.Park(continuation);
        else
            continuation.Run();
    }

    private void RunMailbox(Akka.Dispatch.IRunnable mailbox)
    {
        var queue = (mailbox as Akka.Dispatch.Mailbox)?.MessageQueue as SeededQueue;
        RuntimeTaskScheduler? process = queue?.Process;

        // Akka.NET counts the mailbox as scheduled until it has run, and so does not schedule it again.
        if (process is { IsDead: true })
            return;
        if (process is { IsPaused: true })
        {
            process.Park(mailbox);
            return;
        }

        // Akka.NET processes at least two messages per mailbox run, so the queue enforces the limit of one.
        queue?.BeginTurn();
        if (queue is not null)
            ActorTurns++;
        if (process is null)
            mailbox.Run();
        else
            process.Enter(mailbox, static mailbox => mailbox.Run());
        if (queue is { RunsStreams: true, Owner: ActorRefWithCell { Underlying: ActorCell cell } })
            RealClockUsers.CheckStreams(AkkaInternals.ActorOf(cell));
        if (process is { IsApplication: true })
            Awaiting.OnTurn(queue!, Elapsed);
    }

    private InvalidOperationException LivelockError(object? item)
    {
        _stepsNow = 0;
        if (item is not null)
            AddAgain(item);
        string who = item is Akka.Dispatch.Mailbox { MessageQueue: SeededQueue queue } ? $"{queue.Owner}" : "an awaiting method";
        return new($"{Scheduler.MaxSteps:#,0} work items ran at {Now:O} without time advancing (seed {Seed}); the next is {who}. "
            + $"Check for an endless message loop, or raise {DeterministicConfig.MaxSteps}");
    }

    private bool FireNext(long end)
    {
        long due = Scheduler.NextDue;
        if (due > end || due == long.MaxValue)
            return false;
        Scheduler.MoveTo(due);
        Steps++;
        return Scheduler.FireOne();
    }
}
