using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Connects the durable actor to the other threads of its mesh.</summary>
internal sealed class QueueView
{
    /// <summary>The two actors that exchange queue packets. The mesh actor sets them.</summary>
    internal volatile IActorRef? Durable, Messaging;

    private QueueSnapshot _snapshot = new();
    private QueueHost _host = new();

    /// <summary>Raised on the durable actor when the registered or the expected subscribers have changed.</summary>
    public event Action? RegistryChanged;

    /// <summary>
    /// Raised on the durable actor when an own message has a new outcome: its id, and the error that waiting for its receipt gives, if any.
    /// </summary>
    public event Action<string, MeshException?>? Finished;

    /// <summary>A reader that needs several facts must read this once, so that they agree.</summary>
    public QueueSnapshot Snapshot => Volatile.Read(ref _snapshot);

    public QueueHost Host => Volatile.Read(ref _host);

    public bool IsFinishObserved => Finished is not null;

    /// <summary>If every process has lost its state, only the outbox's database still has the subscribers that are off.</summary>
    public bool AwaitsStoredRegistry => !Host.Outboxes.IsEmpty && !Snapshot.HasRestoredRegistry;

    public void Publish(Func<QueueSnapshot, QueueSnapshot> change) => ImmutableInterlocked.Update(ref _snapshot, change);

    /// <summary>Also raises <see cref="RegistryChanged"/>.</summary>
    public void PublishSubscribers(Func<QueueSnapshot, QueueSnapshot> change)
    {
        Publish(change);
        RegistryChanged?.Invoke();
    }

    public void ChangeHost(Func<QueueHost, QueueHost> change) => ImmutableInterlocked.Update(ref _host, change);

    public void OnFinished(DurableId id, MeshException? error) => Finished?.Invoke(id.ToString(), error);
}
