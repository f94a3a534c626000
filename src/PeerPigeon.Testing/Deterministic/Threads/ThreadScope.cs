using PeerPigeon.ActorKernel;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.TestKit;

/// <summary>Gives the calling thread's own state to a runtime, for as long as the thread drives it.</summary>
internal readonly struct ThreadScope : IDisposable
{
    private readonly SynchronizationContext? _context = SynchronizationContext.Current;
    private readonly DeterministicRuntime? _outer = RuntimeEvents.Runtime;
    private readonly Action<Exception, bool>? _observer = ApplicationFaults.Observer;
    private readonly Random _random = AkkaInternals.Random;
    private readonly object? _queue;
    private readonly bool _hasQueue;

    public ThreadScope(DeterministicRuntime runtime, Random random, Action<Exception, bool> onHandlerFailed)
    {
        SynchronizationContext.SetSynchronizationContext(null);
        RuntimeEvents.Runtime = runtime;
        ApplicationFaults.Observer = onHandlerFailed;
        AkkaInternals.Random = random;
        _hasQueue = runtime.Pool is not null;
        _queue = runtime.Pool?.Install();
    }

    public void Dispose()
    {
        if (_hasQueue)
            PrivateQueue.Restore(_queue);
        AkkaInternals.Random = _random;
        ApplicationFaults.Observer = _observer;
        RuntimeEvents.Runtime = _outer;
        SynchronizationContext.SetSynchronizationContext(_context);
    }
}
