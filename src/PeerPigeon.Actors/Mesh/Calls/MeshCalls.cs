using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>
/// Sends API calls to the <see cref="MeshActor"/>. Each call waits for the actor to start, and returns its reply or throws a
/// <see cref="MeshException"/>.
/// </summary>
/// <param name="view">Signals the shutdown of the mesh.</param>
internal sealed class MeshCalls(MeshView view)
{
    private readonly TaskCompletionSource<IActorRef> _actor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _starting = new();
    private readonly List<MeshProtocol.ICommand> _beforeStart = [];
    private readonly QueueCallSender _queueCalls = new(view.Ending.Ended);
    private int _maxInFlight;
    private int _inFlight;
    private int _awaited;
    private TaskCompletionSource? _finished;
    private volatile bool _refusesDocumentWrites;

    /// <summary>The state of the start. A call waits with <see cref="WhenStarted"/> instead.</summary>
    public Task<IActorRef> Actor => _actor.Task;

    /// <summary>Whether code that awaits a broadcast currently continues without blocking; null if the host does not promise that.</summary>
    public Func<bool>? AreSendersQuick { get; set; }

    /// <summary>Sets the started actor and sends it the buffered commands.</summary>
    /// <param name="maxInFlight">The maximum number of concurrent publications (<c>peerpigeon.publications.in-flight</c>).</param>
    public void Attach(IActorRef actor, int maxInFlight)
    {
        _maxInFlight = maxInFlight;
        lock (_starting)
        {
            foreach (MeshProtocol.ICommand command in _beforeStart)
                actor.Tell(command, ActorRefs.NoSender);
            _beforeStart.Clear();
            _actor.TrySetResult(actor);
        }
    }

    /// <summary>Completes when the actor has started. If the host does not start it soon, this call does.</summary>
    public Task<IActorRef> WhenStarted()
    {
        view.EarlyStart.OnCall();
        return _actor.Task;
    }

    /// <summary>Makes all calls fail with this exception, because the actor did not start.</summary>
    public void Fail(Exception reason) => _actor.TrySetException(reason);

    /// <summary>Sends a command without waiting for a reply. Commands sent before the actor starts are buffered, and precede all requests.</summary>
    public void Tell(MeshProtocol.ICommand command)
    {
        if (!_actor.Task.IsCompleted)
        {
            lock (_starting)
            {
                if (!_actor.Task.IsCompleted)
                {
                    _beforeStart.Add(command);
                    return;
                }
            }
        }

        if (!_actor.Task.IsCompletedSuccessfully)
            return;
        _queueCalls.Flush();
        _actor.Task.Result.Tell(command, ActorRefs.NoSender);
    }

    /// <summary>Sends a request that counts against the in-flight limit.</summary>
    public Task<T> PublishAsync<T>(MeshProtocol.ICommand command, CancellationToken cancellationToken) =>
        CallAsync<T>(command, isPublication: true, cancellationToken);

    /// <summary>Sends a request and waits for the reply.</summary>
    public Task<T> AskAsync<T>(MeshProtocol.ICommand command, CancellationToken cancellationToken) =>
        CallAsync<T>(command, isPublication: false, cancellationToken);

    /// <summary>Makes a stop wait for a call of several steps as a whole.</summary>
    public async Task<T> RunStepsAsync<T>(Func<Task<T>> steps)
    {
        bool isAwaited = TryBeginAwaited();
        try
        {
            return await steps();
        }
        finally
        {
            if (isAwaited)
                OnAwaitedEnded();
        }
    }

    /// <summary>Completes when the calls of <see cref="PublishAsync{T}"/> that are now in progress have ended. A stop calls it once.</summary>
    /// <remarks>Later calls do not count, because those of a steady caller overlap for ever.</remarks>
    public Task FinishAsync()
    {
        var finished = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _finished, finished);
        return Volatile.Read(ref _awaited) == 0 ? Task.CompletedTask : finished.Task;
    }

    /// <summary>Makes later writes fail, because a mesh without a state directory is handing over its documents and would lose them.</summary>
    public void RefuseDocumentWrites() => _refusesDocumentWrites = true;

    private async Task<T> CallAsync<T>(MeshProtocol.ICommand command, bool isPublication, CancellationToken cancellationToken)
    {
        IActorRef actor = await WhenStarted().WaitAsync(cancellationToken);
        if (isPublication && view.Managed?.Admission is { IsPending: true } admission)
            await admission.FirstAttempt.WaitAsync(cancellationToken);
        if (_refusesDocumentWrites && command is MeshProtocol.UseStorage { Command: StorageProtocol.IWrite })
            throw MeshShutdown.HasEnded();
        if (isPublication)
            BeginPublication();
        bool isAwaited = isPublication && TryBeginAwaited();
        try
        {
            bool mayBeOutdated = view.Managed?.MayBeOutdated == true;
            object answer = await AskOnceAsync(actor, command, cancellationToken);
            if (mayBeOutdated && answer is MeshProtocol.Refused { Code: MeshErrors.Forbidden })
            {
                await view.Managed!.WaitForComparisonAsync(cancellationToken);
                answer = await AskOnceAsync(actor, command, cancellationToken);
            }

            return answer switch
            {
                T expected => expected,
                MeshProtocol.Refused refused => throw new MeshException(refused.Code, refused.Message) { BatchIndex = refused.BatchIndex },
                NetworkRouterProtocol.PublishFailed failed => throw new MeshException(failed.Code, failed.Message),
                _ => throw new MeshException(MeshErrors.Internal, $"unexpected answer {answer.GetType().Name} to {command.GetType().Name}"),
            };
        }
        finally
        {
            if (isPublication)
                Interlocked.Decrement(ref _inFlight);
            if (isAwaited)
                OnAwaitedEnded();
        }
    }

    private Task<object> AskOnceAsync(IActorRef actor, MeshProtocol.ICommand command, CancellationToken cancellationToken)
    {
        if (command is MeshProtocol.UseQueues call)
            return _queueCalls.AskAsync(actor, call, cancellationToken);
        _queueCalls.Flush();
        return AskUntilEndedAsync(actor, command, cancellationToken);
    }

    private void BeginPublication()
    {
        if (Interlocked.Increment(ref _inFlight) <= _maxInFlight)
            return;
        Interlocked.Decrement(ref _inFlight);
        throw new MeshException(
            MeshErrors.Busy, $"{_maxInFlight} publications (publications.in-flight) are in progress at once; await some of them first");
    }

    private bool TryBeginAwaited()
    {
        if (Volatile.Read(ref _finished) is not null)
            return false;
        Interlocked.Increment(ref _awaited);
        return true;
    }

    private void OnAwaitedEnded()
    {
        if (Interlocked.Decrement(ref _awaited) == 0)
            Volatile.Read(ref _finished)?.TrySetResult();
    }

    // A stopped actor never replies, and a stopping host waits for these callers, so shutdown must cancel the wait.
    private async Task<object> AskUntilEndedAsync(IActorRef actor, MeshProtocol.ICommand command, CancellationToken cancellationToken)
    {
        bool cannotBeSent = command is MeshProtocol.SendBroadcast or MeshProtocol.SendJson && view.Ending.HasBegun && view.IsAlone;
        if (view.Ending.Ended.IsCancellationRequested || cannotBeSent)
            throw MeshShutdown.HasEnded();
        using MeshShutdown.CallScope wait = view.Ending.CreateScope(CommandLimits.Of(command, view), cancellationToken);
        try
        {
            return await SendAsync(actor, command, wait.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw MeshShutdown.HasEnded();
        }
    }

    // PendingAnswer needs real threads, and no simulation sets AreSendersQuick. Code that awaits a record may block, so the pool resumes it.
    private Task<object> SendAsync(IActorRef actor, MeshProtocol.ICommand command, CancellationToken stop) => (command, AreSendersQuick) switch
    {
        (MeshProtocol.SendBroadcast, { } areQuick) => PendingAnswer.AskAsync(actor, command, LocalRunQueue.Shared, areQuick, stop),
        (MeshProtocol.UseDht, not null) => PendingAnswer.AskAsync(actor, command, LocalRunQueue.Shared, static () => false, stop),
        _ => actor.Ask<object>(command, Timeout.InfiniteTimeSpan, stop),
    };
}
