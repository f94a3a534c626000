namespace PeerPigeon.Actors.Common;

/// <summary>
/// Starts a mesh before its turn among the hosted services, because code that runs earlier may be awaiting it. A task does not show whether it is
/// awaited, so a delay gives the host the chance to start the mesh in order.
/// </summary>
internal sealed class EarlyStart
{
    // Programs often open a reader that nothing awaits, and then migrate the database that its loop uses.
    private static readonly TimeSpan CallDelay = TimeSpan.FromSeconds(1), ReaderDelay = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private volatile Action? _start;
    private TimeSpan _delay = TimeSpan.MaxValue;
    private ITimer? _timer;

    /// <summary>Sets how to start the mesh. Without this call, as in a simulation, nothing starts early.</summary>
    public void Enable(Action start) => _start = start;

    /// <summary>The mesh is starting, or never will.</summary>
    public void Disable()
    {
        lock (_gate)
        {
            _start = null;
            _timer?.Dispose();
        }
    }

    /// <summary>A call needs the mesh.</summary>
    public void OnCall() => Schedule(CallDelay);

    /// <summary>A subscription or watcher was opened.</summary>
    public void OnReader() => Schedule(ReaderDelay);

    private void Schedule(TimeSpan delay)
    {
        if (_start is null)
            return;
        lock (_gate)
        {
            if (_start is null || delay >= _delay)
                return;
            _delay = delay;
            _timer?.Dispose();
            // The mesh must not inherit the span and the async-local values of the first caller.
            using (ExecutionContext.SuppressFlow())
                _timer = TimeProvider.System.CreateTimer(_ => _start?.Invoke(), null, delay, Timeout.InfiniteTimeSpan);
        }
    }
}
