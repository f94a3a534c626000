using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace PeerPigeon.Transport;

/// <summary>
/// Work that a thread sets going, and does itself right after what it is doing: to wake another thread often takes longer than the work.
/// </summary>
/// <remarks>
/// <para>
/// A thread has such a queue while it is within <see cref="Run{TState}"/>. Everything else goes to the thread pool, as usual: work that is added
/// elsewhere, what is left after <see cref="MostTime"/>, and all of it while there is much to do. So other cores take their share.
/// </para>
/// <para>What is added must not wait for other work that was added: both may have one thread.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LocalRunQueue
{
    [ThreadStatic]
    private static Turn? _turn;

    private readonly TimeProvider _time;
    private long _lastRun;

    /// <summary>Nothing is queued. Work of other instances is never mixed with that of this one.</summary>
    /// <param name="time">Measures how long a thread keeps its work.</param>
    public LocalRunQueue(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        _time = time;
        _lastRun = time.GetTimestamp();
    }

    /// <summary>The one of this process.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "Threads live in real time.")]
    public static LocalRunQueue Shared { get; } = new(TimeProvider.System);

    /// <summary>How long a thread keeps its work, 2 ms. Raising it saves wake-ups, and leaves other cores idle for longer.</summary>
    /// <remarks>It includes the time in which the thread does not run: a process that it wakes on the same machine often takes its core.</remarks>
    public static TimeSpan MostTime { get; } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// There is much to do if the last <see cref="Run{TState}"/> began so long ago at most: 200 µs. Threads are awake then, and each finds more to do
    /// at once if nothing is done too early: messages that share a signature, frames that share a system call.
    /// </summary>
    public static TimeSpan Rush { get; } = TimeSpan.FromMicroseconds(200);

    /// <summary>Runs something, and then what it added.</summary>
    /// <param name="work">What to run. No lock may be held, since others run too.</param>
    /// <param name="state">What it gets.</param>
    /// <typeparam name="TState">The type of <paramref name="state"/>.</typeparam>
    public void Run<TState>(Action<TState> work, TState state)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (_turn is not null)
        {
            work(state);
            return;
        }

        long now = _time.GetTimestamp();
        if (_time.GetElapsedTime(Interlocked.Exchange(ref _lastRun, now), now) >= Rush)
            new Turn(this, now).Run(work, state);
        else
            work(state);
    }

    /// <summary>Runs it on this thread when that is done with what it does now, or on the thread pool.</summary>
    /// <param name="work">Must not throw.</param>
    public void Add(IThreadPoolWorkItem work)
    {
        if (!TryAdd(work))
            Pool(work);
    }

    /// <summary>
    /// Runs it on this thread when that is done with what it does now, if this is within <see cref="Run{TState}"/> and there is time left.
    /// </summary>
    /// <param name="work">Must not throw.</param>
    /// <returns>Whether it will run. False: it is the caller's still.</returns>
    public bool TryAdd(IThreadPoolWorkItem work)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (TurnWithTimeLeft() is not { } turn)
            return false;
        turn.Added.Enqueue(work);
        return true;
    }

    /// <summary>As <see cref="Add"/>, for what is in no hurry: on this thread it waits for all other work, also for what is added later.</summary>
    /// <param name="work">Must not throw.</param>
    public void AddLast(IThreadPoolWorkItem work)
    {
        ArgumentNullException.ThrowIfNull(work);
        if (TurnWithTimeLeft() is { } turn)
            (turn.Last ??= new()).Enqueue(work);
        else
            Pool(work);
    }

    private Turn? TurnWithTimeLeft()
    {
        if (_turn is not { } turn || turn.Queue != this)
            return null;
        if (!turn.IsOver)
            return turn;
        turn.HandOver();
        return null;
    }

    [SuppressMessage("ApiDesign", "RS0030", Justification = "This is where work of links and actors runs.")]
    private static void Pool(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    private sealed class Turn(LocalRunQueue queue, long start)
    {
        public LocalRunQueue Queue => queue;

        public Queue<IThreadPoolWorkItem> Added { get; } = new();

        public Queue<IThreadPoolWorkItem>? Last { get; set; }

        public bool IsOver => queue._time.GetElapsedTime(start) >= MostTime;

        public void Run<TState>(Action<TState> work, TState state)
        {
            _turn = this;
            try
            {
                work(state);
                while (TakeNext() is { } next)
                    RunAdded(next);
            }
            finally
            {
                _turn = null;
                HandOver();
            }
        }

        public void HandOver()
        {
            while (TakeNext() is { } rest)
                Pool(rest);
        }

        private IThreadPoolWorkItem? TakeNext() =>
            Added.TryDequeue(out IThreadPoolWorkItem? next) || Last?.TryDequeue(out next) == true ? next : null;

        private void RunAdded(IThreadPoolWorkItem work)
        {
            if (IsOver)
            {
                Pool(work);
                return;
            }

            try
            {
                work.Execute();
            }
            catch (Exception fault)
            {
                // It ends the process, as it would on the pool. Whoever set it going has nothing to do with it.
                Pool(new Fault(ExceptionDispatchInfo.Capture(fault)));
            }
        }
    }

    private sealed class Fault(ExceptionDispatchInfo thrown) : IThreadPoolWorkItem
    {
        public void Execute() => thrown.Throw();
    }
}
