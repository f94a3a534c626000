using Akka.Actor;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors;

// The ends of a mesh. Each closes the state directory first, and then stops the actors and frees the connectors.
internal sealed partial class MeshHost
{
    private static readonly TimeSpan ActorStopTimeout = TimeSpan.FromSeconds(6), AbortedHandlersTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource<bool> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _leaving = new();       // ends the wait for the handlers
    private readonly CancellationTokenSource _givingUp = new();      // ends the start and the sending
    private readonly Lazy<Task> _drained;
    private readonly Lazy<Task> _closed;
    private volatile bool _isAborted;

    private TimeProvider Timers => _environment.Timers;

    /// <summary>Stops a mesh on its own, with the steps that the <see cref="ShutdownSequence"/> takes for all meshes of a host.</summary>
    /// <param name="timeout">Limits the wait for handlers and the sending together.</param>
    public async Task StopAsync(TimeSpan timeout)
    {
        using CancellationTokenSource limit = new(timeout, Timers);
        await Timers.WaitAtMostAsync(DrainAsync(), Timeout.InfiniteTimeSpan, limit.Token);
        await CloseAsync(limit.Token);
        if (_room is null)
            return;
        if (limit.IsCancellationRequested)
            MeshLog.RoomCloseTimedOut.To(_log, timeout);
        else
            MeshLog.RoomClosed.To(_log);
    }

    /// <summary>Withdraws the request handlers, and completes when the running ones have finished. Calls still work.</summary>
    public Task DrainAsync() => _drained.Value;

    /// <summary>Leaves, and releases everything. A room's owner and its host may both call it, and then wait for the same result.</summary>
    /// <param name="timeout">Ends the sending.</param>
    public async Task CloseAsync(CancellationToken timeout)
    {
        await using CancellationTokenRegistration limit = timeout.UnsafeRegister(_ => _givingUp.Cancel(), null);
        await _closed.Value;
    }

    /// <summary>Sends what is queued, disconnects and closes the state directory. Call it once. Calls that are still waiting then fail.</summary>
    /// <param name="timeout">Ends the sending.</param>
    public async Task LeaveAsync(CancellationToken timeout)
    {
        try
        {
            _leaving.CancelInline();
            await DrainAsync();
            await new CleanStop(Mesh, PubSub?.Mediator, Timers, _log).RunAsync(timeout);
        }
        finally
        {
            _view.Ending.End();
            await CloseStateAsync();
        }
    }

    /// <summary>Takes the place of <see cref="CloseAsync"/> in a simulated crash: it sends nothing, and cancels the handlers.</summary>
    public async Task AbortAsync()
    {
        _isAborted = true;
        _leaving.CancelInline();
        _view.Ending.End();
        await CloseAsync(new CancellationToken(canceled: true));
        // The test undoes the writes of a handler that ignores its token, but only those that precede the end of this call.
        await Timers.WaitAtMostAsync(_view.Endpoints.Running.WhenIdle(), AbortedHandlersTimeout);
    }

    /// <summary>Called when the host is disposed. A mesh that never started fails its calls and releases its state directory.</summary>
    public void Release()
    {
        _view.EarlyStart.Disable();
        bool hasNeverStarted = TryClaim();
        if (!hasNeverStarted)
            return;
        Mesh.Fail(new MeshException(MeshErrors.NotConnected, "the mesh has not started, and its host is disposed"));
        _tracer.Dispose();
        // Preferences set before the start must be on disk before another mesh opens the directory. The write runs on another thread and depends on
        // nothing else, so blocking here is safe.
        _preferences?.CloseAsync().GetAwaiter().GetResult();
        _peer.State?.Dispose();
    }

    private async Task LeaveAndReleaseAsync()
    {
        await Task.Yield();      // out of the lock of the lazy value
        bool hasStarted = await _started.Task;
        if (!hasStarted)
            return;
        try
        {
            await (_isAborted ? CloseStateAsync() : LeaveAsync(_givingUp.Token));
        }
        finally
        {
            await ReleaseActorsAndConnectorsAsync();
        }
    }

    private async Task UndoStartAsync()
    {
        try
        {
            if (_actor is not null)
                _view.Ending.End();
            await CloseStateAsync();
            await ReleaseActorsAndConnectorsAsync();
        }
        finally
        {
            _started.SetResult(false);
        }
    }

    private async Task CloseStateAsync()
    {
        if (UnusedDirectories is not null)
            await UnusedDirectories.DisposeAsync();
        _tracer.Dispose();
        if (_preferences is not null)
            await _preferences.CloseAsync();
        if (_resources is not null)
            await _resources.CloseAsync();
        _peer.State?.Dispose();
    }

    private async Task ReleaseActorsAndConnectorsAsync()
    {
        try
        {
            Task meshStopped = StopActorAsync(_actor);
            Task mediatorStopped = StopActorAsync(PubSub?.Mediator);
            await meshStopped;
            await mediatorStopped;
            if (_resources is not null)
                await _resources.ReleaseConnectorsAsync();
        }
        finally
        {
            _shutdown?.Remove(this);
        }
    }

    private Task StopActorAsync(IActorRef? actor)
    {
        if (actor is null)
            return Task.CompletedTask;
        actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        return Timers.WaitAtMostAsync(actor.WatchAsync(), ActorStopTimeout);
    }
}
