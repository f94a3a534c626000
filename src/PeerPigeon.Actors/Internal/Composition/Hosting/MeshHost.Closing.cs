using Akka.Actor;
using PeerPigeon.Actors.Internal.Base.State;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using static System.Threading.Tasks.ConfigureAwaitOptions;

namespace PeerPigeon.Actors;

internal sealed partial class MeshHost
{
    private static readonly TimeSpan LastCallsTimeout = TimeSpan.FromSeconds(2), DisconnectTimeout = TimeSpan.FromSeconds(6);

    private readonly CancellationTokenSource _leaving = new(), _closing = new(), _givingUp = new();
    private readonly Lazy<Task> _drained, _closed;
    private readonly TaskCompletionSource<bool> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isAborted;

    /// <summary>Called when the host is disposed. A mesh that never started fails its calls and releases its state directory.</summary>
    public void Release()
    {
        _view.EarlyStart.Disable();
        if (Interlocked.Exchange(ref _isClaimed, true))
            return;
        Mesh.Fail(new MeshException(MeshErrors.NotConnected, "the mesh has not started, and its host is disposed"));
        _traced.Dispose();
        // Preferences set before the start must be on disk before another mesh opens the directory. The write runs on another thread and depends on
        // nothing else, so blocking here is safe.
        _keeper?.CloseAsync().GetAwaiter().GetResult();
        _state?.Dispose();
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
            await _leaving.CancelAsync();
            await DrainAsync();
            // PostStop cannot await its calls.
            await FinishCallsAsync().WaitAsync(LastCallsTimeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(SuppressThrowing);
            await CommitQueueAsync();
            await Mesh.FlushFinallyAsync(timeout);
            await Mesh.DisconnectAsync(CancellationToken.None).WaitAsync(DisconnectTimeout, TimeProvider.System, CancellationToken.None)
                .ConfigureAwait(SuppressThrowing);
            await CommitQueueAsync();
            // Other members may already count this peer's copies of their documents.
            await AskAsync(_view.Documents.Actor, new StorageProtocol.CommitDocuments());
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
        await _leaving.CancelAsync();
        _view.Ending.End();
        await CloseAsync(new CancellationToken(canceled: true));
        // The test undoes the writes of a handler that ignores its token, but only those that precede the end of this call.
        await _view.Endpoints.Running.WhenIdle().WaitAsync(LastCallsTimeout, TimeProvider.System, CancellationToken.None)
            .ConfigureAwait(SuppressThrowing);
    }

    private async Task LeaveAndReleaseAsync()
    {
        await Task.Yield();      // out of the lock of the lazy value
        if (!await _started.Task)
            return;
        try
        {
            await (_isAborted ? CloseStateAsync() : LeaveAsync(_givingUp.Token));
        }
        finally
        {
            await ReleaseActorsAndSocketsAsync();
        }
    }

    private async Task UndoStartAsync()
    {
        try
        {
            if (_actor is not null)
                _view.Ending.End();
            await CloseStateAsync();
            await ReleaseActorsAndSocketsAsync();
        }
        finally
        {
            _started.SetResult(false);
        }
    }

    private async Task ReleaseActorsAndSocketsAsync()
    {
        try
        {
            IEnumerable<IActorRef> actors = new[] { _actor, PubSub?.Mediator }.OfType<IActorRef>();
            Task stopped = Task.WhenAll(actors.Select(actor => actor.GracefulStop(DisconnectTimeout)));
            await stopped.ConfigureAwait(SuppressThrowing);
            if (_connectors is not null)
                await _connectors.ReleaseAsync();
        }
        finally
        {
            _shutdown?.Remove(this);
        }
    }

    // Otherwise the durable messages that the drained handlers have completed would be delivered again after the next start.
    private Task CommitQueueAsync() => _view.Queue.Usage is null
        ? Task.CompletedTask
        : AskAsync(_view.Queue.Durable, new MeshProtocol.UseQueues(new DurableProtocol.CommitQueue()));

    private static async Task AskAsync(IActorRef? actor, object message)
    {
        if (actor is null)
            return;
        Task answered = actor.Ask(message, CancellationToken.None);
        await answered.WaitAsync(LastCallsTimeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(SuppressThrowing);
    }

    private async Task FinishCallsAsync()
    {
        // The mediator's mailbox may hold the last messages of the user's actors.
        if (PubSub?.Mediator is { } mediator)
            await mediator.Ask<ActorIdentity>(new Identify(null), LastCallsTimeout, _view.Ending.Ended);
        await Mesh.WhenIdleAsync();
    }

    private async Task CloseStateAsync()
    {
        _view.Ports?.Dispose();
        _metered?.Dispose();
        _traced.Dispose();
        if (_keeper is not null)
            await _keeper.CloseAsync();
        _context?.Ports.Members.Save(GetUtcNow().ToUnixTimeMilliseconds());
        await Task.WhenAll(new[] { _lanFile, _membersFile }.OfType<BackgroundFile>().Select(file => file.CloseAsync()));
        if (_records is not null)
            await _records.DisposeAsync();
        if (_documents is not null)
        {
            await _closing.CancelAsync();
            // Waits for the messages in progress, which may still read the file.
            await Task.WhenAll(AskAsync(_view.Documents.Actor, new Identify(null)), AskAsync(_view.Queue.Durable, new Identify(null)));
            await _documents.DisposeAsync();
        }

        _keyExpiry?.Dispose();
        _cipher?.Dispose();
        _state?.Dispose();
    }
}
