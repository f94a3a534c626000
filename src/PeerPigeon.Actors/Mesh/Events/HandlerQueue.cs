using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>
/// Runs the application's event handlers in order, outside the actors. A handler can therefore wait for the mesh without deadlock, and one that never
/// returns does not block shutdown.
/// </summary>
internal sealed class HandlerQueue : IHandlers, IThreadPoolWorkItem
{
    [ThreadStatic]
    private static HandlerQueue? _running;

    private readonly ConcurrentQueue<Action> _waiting = new();
    private int _count;
    private bool _isLocal;

    /// <summary>The queue length at which further events are dropped (<c>peerpigeon.events.waiting</c>).</summary>
    public int Capacity { get; set; } = int.MaxValue;

    /// <summary>
    /// Whether handlers currently return immediately, so that they can run without waking another thread. Null if the host makes no such promise.
    /// </summary>
    public Func<bool>? AreQuick { get; set; }

    public bool IsHandling => _running == this;

    public void Run(Action handler)
    {
        _waiting.Enqueue(handler);
        if (Interlocked.Increment(ref _count) == 1)
            Start();
    }

    public bool TryRun(Action handler)
    {
        if (Volatile.Read(ref _count) >= Capacity)
            return false;
        Run(handler);
        return true;
    }

    public async Task<bool> FlushAsync(TimeSpan bound)
    {
        var settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!TryRun(settled.SetResult))
            return false;
        try
        {
            await settled.Task.WaitAsync(bound, TimeProvider.System);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        _running = this;
        try
        {
            do
            {
                if (_waiting.TryDequeue(out Action? handler))
                    handler();
                if (Interlocked.Decrement(ref _count) == 0)
                    return;
            }
            while (!_isLocal);
        }
        finally
        {
            _running = null;
        }

        Start();
    }

    [SuppressMessage("ApiDesign", "RS0030", Justification = "An actor that ran handlers could not end before they return.")]
    private void Start()
    {
        // The local run queue shares its thread with other work, so it runs one handler at a time.
        _isLocal = AreQuick?.Invoke() == true && LocalRunQueue.Shared.TryAdd(this);
        if (!_isLocal)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
