using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace PeerPigeon.Transport;

/// <summary>
/// A thread-local work queue: work that a thread schedules runs on that thread right after its current work, because waking another thread often
/// takes longer than the work itself.
/// </summary>
/// <remarks>
/// <para>
/// A thread has such a queue while it is inside <see cref="Run{TState}"/>. The thread pool gets all other work: items added outside of it, items left
/// after <see cref="MostTime"/>, and all items under high load, so that other cores share the work.
/// </para>
/// <para>A work item must not wait for another one, because both may run on the same thread.</para>
/// </remarks>
internal sealed class LocalRunQueue
{
    [ThreadStatic]
    private static TimeSlice? _slice;

    private readonly TimeProvider _time;
    private long _lastRun;

    /// <summary>Creates an empty queue. Its work is never mixed with that of other instances.</summary>
    /// <param name="time">Measures how long a thread keeps its work.</param>
    public LocalRunQueue(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        _time = time;
        _lastRun = time.GetTimestamp();
    }

    /// <summary>The process-wide instance.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "Threads live in real time.")]
    public static LocalRunQueue Shared { get; } = new(TimeProvider.System);

    /// <summary>How long a thread keeps its work, 2 ms. Raising it saves wake-ups, and leaves other cores idle for longer.</summary>
    /// <remarks>It includes the time in which the thread does not run: a process that it wakes on the same machine often takes its core.</remarks>
    public static TimeSpan MostTime { get; } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// The high-load threshold, 200 µs: if the previous <see cref="Run{TState}"/> began more recently, work goes to the thread pool. Its threads are
    /// awake then, and deferring allows batching, such as messages that share a signature or frames that share a system call.
    /// </summary>
    public static TimeSpan Rush { get; } = TimeSpan.FromMicroseconds(200);

    /// <summary>Runs an action, and then the work items that it added.</summary>
    /// <param name="work">The action. The caller must hold no lock, because other work runs too.</param>
    /// <param name="state">The action's argument.</param>
    /// <typeparam name="TState">The type of <paramref name="state"/>.</typeparam>
    public void Run<TState>(Action<TState> work, TState state)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (_slice is not null)
        {
            work(state);
            return;
        }

        long now = _time.GetTimestamp();
        if (_time.GetElapsedTime(Interlocked.Exchange(ref _lastRun, now), now) >= Rush)
            new TimeSlice(this, now).Run(work, state);
        else
            work(state);
    }

    /// <summary>Queues work to run on this thread after its current work, or else on the thread pool.</summary>
    /// <param name="work">Must not throw.</param>
    public void Add(IThreadPoolWorkItem work)
    {
        if (!TryAdd(work))
            QueueOnThreadPool(work);
    }

    /// <summary>
    /// Queues work to run on this thread after its current work, if the thread is inside <see cref="Run{TState}"/> and has time left.
    /// </summary>
    /// <param name="work">Must not throw.</param>
    /// <returns>Whether it was queued. If false, the caller must schedule it.</returns>
    public bool TryAdd(IThreadPoolWorkItem work)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (SliceWithTimeLeft() is not { } slice)
            return false;
        slice.Added.Enqueue(work);
        return true;
    }

    /// <summary>Like <see cref="Add"/>, with low priority: on this thread it runs after all other work, including work added later.</summary>
    /// <param name="work">Must not throw.</param>
    public void AddLast(IThreadPoolWorkItem work)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (SliceWithTimeLeft() is { } slice)
            (slice.Last ??= new()).Enqueue(work);
        else
            QueueOnThreadPool(work);
    }

    private TimeSlice? SliceWithTimeLeft()
    {
        if (_slice is not { } slice || slice.Queue != this)
            return null;
        if (!slice.IsExpired)
            return slice;
        slice.MoveToThreadPool();
        return null;
    }

    [SuppressMessage("ApiDesign", "RS0030", Justification = "This is where work of links and actors runs.")]
    private static void QueueOnThreadPool(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    private sealed class TimeSlice(LocalRunQueue queue, long start)
    {
        public LocalRunQueue Queue => queue;

        public Queue<IThreadPoolWorkItem> Added { get; } = new();

        public Queue<IThreadPoolWorkItem>? Last { get; set; }

        public bool IsExpired => queue._time.GetElapsedTime(start) >= MostTime;

        public void Run<TState>(Action<TState> work, TState state)
        {
            _slice = this;
            try
            {
                work(state);
                while (TakeNext() is { } next)
                    RunAdded(next);
            }
            finally
            {
                _slice = null;
                MoveToThreadPool();
            }
        }

        public void MoveToThreadPool()
        {
            while (TakeNext() is { } rest)
                QueueOnThreadPool(rest);
        }

        private IThreadPoolWorkItem? TakeNext() =>
            Added.TryDequeue(out IThreadPoolWorkItem? next) || Last?.TryDequeue(out next) == true ? next : null;

        private void RunAdded(IThreadPoolWorkItem work)
        {
            if (IsExpired)
            {
                QueueOnThreadPool(work);
                return;
            }

            try
            {
                work.Execute();
            }
            catch (Exception fault)
            {
                // Rethrow on the pool, which ends the process as usual. The caller that scheduled the work must not see the exception.
                QueueOnThreadPool(new Fault(ExceptionDispatchInfo.Capture(fault)));
            }
        }
    }

    private sealed class Fault(ExceptionDispatchInfo thrown) : IThreadPoolWorkItem
    {
        public void Execute() => thrown.Throw();
    }
}
