using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Sends the calls about durable messages in a <see cref="CommandQueue"/>, so that concurrent ones share a commit. Thread-safe.</summary>
/// <remarks>They pass the <see cref="MeshActor"/> in order with its other commands, because each of those ends the current queue.</remarks>
/// <param name="ended">Fails the calls that are still waiting when the mesh ends.</param>
internal sealed class QueueCallSender(CancellationToken ended)
{
    private readonly Lock _gate = new();
    private volatile CommandQueue? _open;

    // Real time, because only callers on the thread pool hold a queue back.
    private static MonotonicTime Now => MonotonicTime.Start + TimeProvider.System.GetElapsedTime(startingTimestamp: 0);

    /// <returns>The answer, or <see cref="MeshProtocol.Refused"/>.</returns>
    public async Task<object> AskAsync(IActorRef actor, MeshProtocol.UseQueues command, CancellationToken cancellationToken)
    {
        if (ended.IsCancellationRequested)
            throw MeshShutdown.HasEnded();
        CommandQueue queue = _open ?? Open(actor);

        // Any other scheduler could keep the caller, and so the queue, waiting indefinitely.
        bool resumesOnPool = SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default;
        Call call = new(command, resumesOnPool ? queue : null);
        using CancellationTokenRegistration ending = ended.UnsafeRegister(static call => ((Call)call!).Fail(MeshShutdown.HasEnded()), call);
        using CancellationTokenRegistration cancelling =
            cancellationToken.UnsafeRegister(static (call, token) => ((Call)call!).TrySetCanceled(token), call);
        queue.Add(call);
        object answer = await call.Task;
        if (resumesOnPool)
            queue.OnStarted(Now);
        return answer;
    }

    /// <summary>Call it before another command is sent, which then runs behind all earlier calls, and ahead of all later ones.</summary>
    public void Flush()
    {
        if (_open is null)
            return;

        // The field is cleared last, so that no call enters a new queue while the old one is unsent.
        lock (_gate)
        {
            _open?.Close();
            _open = null;
        }
    }

    private CommandQueue Open(IActorRef actor)
    {
        lock (_gate)
        {
            _open ??= new(queue => actor.Tell(new Calls(queue), ActorRefs.NoSender));
            return _open;
        }
    }

    /// <summary>A call with the promise of its answer. Its caller never continues on the thread that answers.</summary>
    internal sealed class Call(MeshProtocol.UseQueues command, CommandQueue? queue)
        : TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously), IHasPromise
    {
        public MeshProtocol.UseQueues Command => command;

        public void Reply(object answer)
        {
            queue?.OnScheduled(Now);
            if (!TrySetResult(answer))
                queue?.OnStarted(Now);
        }

        public void Fail(MeshException error) => Reply(new MeshProtocol.Refused(error.Code, error.Message));
    }

    /// <summary>The actor message.</summary>
    internal sealed record Calls(CommandQueue Queue) : MeshProtocol.ICommand, IHasPromise
    {
        public void Run(Action<Call> execute) => Queue.Run(call => execute((Call)call));

        public void Fail(MeshException error) => Queue.Fail(error);
    }
}
