using System.Collections.Concurrent;
using PeerPigeon.ActorKernel;

#pragma warning disable RS0030 // This is what keeps the thread pool out of a run.

namespace PeerPigeon.TestKit;

/// <summary>Holds back the worker that has taken an item from the pool's global queue, until the driving thread waits for it.</summary>
internal sealed class WorkerTurn
{
    // The pool resets the name of a worker after each item, which is the only sign of its end.
    private const string Running = "PeerPigeon test";

    private static readonly TimeSpan BlockedAfter = TimeSpan.FromMilliseconds(200), Limit = TimeSpan.FromMinutes(2);
    private static readonly ConcurrentDictionary<long, WorkerTurn> Expected = [];

    private readonly TaskCompletionSource<Thread> _worker = new();
    private readonly TaskCompletionSource<DeterministicRuntime?> _granted = new();
    private readonly DrivingThread _driver;
    private readonly Thread _queuing = Thread.CurrentThread;
    private readonly long _id;

    /// <summary>Call it before the item is in the queue.</summary>
    public WorkerTurn(long id, DrivingThread driver)
    {
        _id = id;
        _driver = driver;
        Expected[id] = this;
    }

    /// <summary>Call it on a worker, before it runs any item.</summary>
    public static void OnDequeued(long id)
    {
        // Its last item may have had a turn, whose end the driving thread has not seen yet.
        RuntimeEvents.Runtime = null;
        if (!Expected.TryRemove(id, out WorkerTurn? turn))
            return;
        turn._worker.SetResult(Thread.CurrentThread);

        // Code that blocks on this item, as Task.Wait does, would otherwise hang.
        while (!turn._granted.Task.Wait(BlockedAfter))
        {
            if (!turn._driver.IsLending && turn._queuing.ThreadState.HasFlag(ThreadState.WaitSleepJoin))
                turn._granted.TrySetResult(null);
        }

        RuntimeEvents.Runtime = turn._granted.Task.Result;
    }

    /// <summary>Lets the item run without the runtime, if a worker gets it at all.</summary>
    public void Abandon()
    {
        Expected.TryRemove(KeyValuePair.Create(_id, this));
        _granted.TrySetResult(null);
    }

    /// <summary>Lets the worker drive the runtime until the item has returned.</summary>
    public void Run(DeterministicRuntime runtime)
    {
        using IDisposable lending = _driver.BeginLending();
        if (!_worker.Task.Wait(Limit) || !TryRunOn(_worker.Task.Result, runtime))
        {
            Abandon();
            _driver.Fail($"work on the thread pool has not ended within {Limit.TotalMinutes} minutes of real time; do not block in it");
        }
    }

    private bool TryRunOn(Thread worker, DeterministicRuntime runtime)
    {
        if (_granted.Task.IsCompleted)
            return true;
        worker.Name = Running;
        _driver.LendTo(worker);
        return !_granted.TrySetResult(runtime) || SpinWait.SpinUntil(() => worker.Name != Running, Limit);
    }
}
