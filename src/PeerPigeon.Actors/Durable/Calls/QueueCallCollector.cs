using Akka.Actor;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Collects the calls about durable messages, so that concurrent ones share an actor message, and therefore a commit. Thread-safe.</summary>
/// <remarks>
/// A batch passes the <see cref="MeshActor"/>, in order with its other commands, and takes further calls until the <see cref="DurableActor"/> reads
/// it. One commit releases many callers, each of which often calls again a moment later, so a batch is held back until the thread pool has resumed
/// them all. A lone call is never held.
/// </remarks>
/// <param name="ended">Fails the calls that are still waiting when the mesh ends.</param>
internal sealed class QueueCallCollector(CancellationToken ended)
{
    // Lets the actor read packets during a long burst.
    private const int MaxBatch = 512;

    // In real time, because only callers on the thread pool hold a batch back.
    private static readonly TimeSpan MaxHold = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private Batch? _open;
    private volatile IActorRef? _heldFor;      // the recipient of the open batch, until that is sent
    private long _heldSince;
    private int _resuming;

    /// <returns>The answer, or <see cref="MeshProtocol.Refused"/>.</returns>
    public async Task<object> AskAsync(IActorRef actor, MeshProtocol.UseQueues command, CancellationToken cancellationToken)
    {
        if (ended.IsCancellationRequested)
            throw MeshShutdown.HasEnded();

        // Any other scheduler could keep the caller, and so the next batch, waiting indefinitely.
        bool resumesOnPool = SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default;
        Call call = new(command, resumesOnPool ? this : null);
        using CancellationTokenRegistration ending = ended.UnsafeRegister(static call => ((Call)call!).Fail(MeshShutdown.HasEnded()), call);
        using CancellationTokenRegistration cancelling =
            cancellationToken.UnsafeRegister(static (call, token) => ((Call)call!).TrySetCanceled(token), call);
        Add(actor, call);
        object answer = await call.Task;
        if (resumesOnPool)
            OnResumed();
        return answer;
    }

    /// <summary>Sends a batch that is held back, so that another command cannot overtake it.</summary>
    public void Flush()
    {
        if (_heldFor is null)
            return;
        lock (_gate)
            SendHeld();
    }

    /// <summary>Sends a command behind all earlier calls, and ahead of all later ones.</summary>
    public void TellInOrder(IActorRef actor, MeshProtocol.ICommand command)
    {
        lock (_gate)
        {
            SendHeld();
            _open = null;
            actor.Tell(command, ActorRefs.NoSender);
        }
    }

    private void Add(IActorRef actor, Call call)
    {
        lock (_gate)
        {
            if (_open is not { Calls.Count: < MaxBatch })
            {
                SendHeld();
                _open = new(this);
                _heldFor = actor;
                _heldSince = TimeProvider.System.GetTimestamp();
            }

            _open.Calls.Add(call);
            SendIfDue();
        }
    }

    private void OnResumed()
    {
        lock (_gate)
        {
            Interlocked.Decrement(ref _resuming);
            SendIfDue();
        }
    }

    private void SendIfDue()
    {
        if (_heldFor is not null && (Volatile.Read(ref _resuming) == 0 || TimeProvider.System.GetElapsedTime(_heldSince) >= MaxHold))
            SendHeld();
    }

    // The field is cleared last, because Flush reads it without the lock.
    private void SendHeld()
    {
        _heldFor?.Tell(_open, ActorRefs.NoSender);
        _heldFor = null;
    }

    /// <summary>A call with the promise of its answer. Its caller never continues on the thread that answers.</summary>
    internal sealed class Call(MeshProtocol.UseQueues command, QueueCallCollector? collector)
        : TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public MeshProtocol.UseQueues Command => command;

        public void Reply(object answer)
        {
            if (collector is not null)
                Interlocked.Increment(ref collector._resuming);
            if (!TrySetResult(answer))
                collector?.OnResumed();
        }

        public void Fail(MeshException error) => Reply(new MeshProtocol.Refused(error.Code, error.Message));
    }

    /// <summary>The actor message.</summary>
    internal sealed class Batch(QueueCallCollector collector) : MeshProtocol.ICommand, IHasPromise
    {
        /// <summary>Only the collector may use this until the batch is closed.</summary>
        public List<Call> Calls { get; } = [];

        /// <summary>Makes later calls start another batch, and returns those of this one.</summary>
        public List<Call> Close()
        {
            lock (collector._gate)
            {
                if (collector._open == this)
                    collector._open = null;
            }

            return Calls;
        }

        public void Fail(MeshException error) => Close().ForEach(call => call.Fail(error));
    }
}
