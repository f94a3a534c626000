using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The state of durable messaging that any thread may read. The durable actor updates it within a second of a change.</summary>
internal sealed class QueueView
{
    /// <summary>A reader that reports both the usage and the warnings must read this once, so that they agree.</summary>
    internal volatile QueueSnapshot Snapshot = QueueSnapshot.NotLoaded;

    /// <summary>The problems of messages in the state directories of replicas that no longer run.</summary>
    internal volatile Diagnosis[] UnusedDirectories = [];

    /// <summary>If this mesh drains an unused state directory, the replica whose handlers get its messages. It is set before the start.</summary>
    internal volatile MessagingView? Replica;

    /// <summary>Replaced whenever a home network is loaded.</summary>
    internal volatile OtherNetworkQueues OtherNetworks = new();

    /// <summary>The two actors that exchange queue packets. The mesh actor sets them.</summary>
    internal volatile IActorRef? Durable, Messaging;

    /// <summary>Whether an outbox sends through this room. Its database keeps the messages, so the peer needs no state directory for them.</summary>
    internal volatile bool HasRoomOutbox;

    /// <summary>Whether the registration of this peer's subscribers in its home network was confirmed, or has reached its time limit.</summary>
    internal volatile bool HasSubscribed;

    /// <summary>The subscribers of the home network, for an outbox that keeps them in its database.</summary>
    internal volatile RegistrationSet Registry = RegistrationSet.Empty;

    /// <summary>The topics of the subscribers that this peer runs.</summary>
    internal volatile SubscriberTopic[] OwnTopics = [];

    /// <summary>The queues of the host's other rooms; null unless this mesh is a room.</summary>
    internal volatile Func<IEnumerable<QueueView>>? OtherRooms;

    /// <summary>Whether there is such an outbox, and whether it has supplied those that its database had.</summary>
    internal volatile bool HasOutbox, HasRestoredRegistry;

    // The guessed topics, with whether each is still expected.
    private volatile ImmutableDictionary<SubscriberTopic, bool> _expected = [];

    /// <summary>Raised on the durable actor when <see cref="Registry"/> or the expected subscribers have changed.</summary>
    public event Action? RegistryChanged;

    /// <summary>
    /// Raised on the durable actor when an own message has a new outcome: its id, and the error that waiting for its receipt gives, if any.
    /// </summary>
    public event Action<string, MeshException?>? Finished;

    /// <summary>The problems of messages that are still in an application's outbox, by the type of its database.</summary>
    public ConcurrentDictionary<Type, Diagnosis[]> OutboxProblems { get; } = new();

    public bool IsFinishObserved => Finished is not null;

    /// <summary>If every process has lost its state, only the outbox's database still has the subscribers that are off.</summary>
    public bool AwaitsStoredRegistry => HasOutbox && !HasRestoredRegistry;

    /// <inheritdoc cref="QueueSnapshot.Usage" />
    public Func<QueueUsage>? Usage => Snapshot.Usage;

    /// <inheritdoc cref="QueueSnapshot.Warnings" />
    public Diagnosis[] Warnings => Snapshot.Warnings;

    /// <summary>The number of expected topics that an operator has deleted.</summary>
    public int Dismissals => _expected.Count(topic => !topic.Value);

    private IEnumerable<SubscriberTopic> KnownSubscribers => Registry.Registered.Select(entry => entry.Topic)
        .Concat(_expected.Where(topic => topic.Value && Registry.Find(topic.Key) is null).Select(topic => topic.Key));

    public bool IsDismissed(SubscriberTopic topic) => !_expected.GetValueOrDefault(topic, true);

    /// <summary>The guess from the host's other rooms.</summary>
    public SubscriberTopic[] FindCommonSubscribers() => FindCommonSubscribers(OtherRooms?.Invoke().Select(room => room.KnownSubscribers) ?? []);

    /// <summary>The topics that all of some rooms have, apart from those without any.</summary>
    /// <remarks>One that this host runs is left out. It is no stopped service, and its name may be meant for one tenant.</remarks>
    public SubscriberTopic[] FindCommonSubscribers(IEnumerable<IEnumerable<SubscriberTopic>> rooms) =>
        [.. ExpectedSubscribers.CommonTo(rooms).Except(OtherRooms?.Invoke().SelectMany(room => room.OwnTopics) ?? [])];

    public void SetExpected(ImmutableDictionary<SubscriberTopic, bool> expected)
    {
        _expected = expected;
        RegistryChanged?.Invoke();
    }

    public void SetRegistry(RegistrationSet registry)
    {
        Registry = registry;
        RegistryChanged?.Invoke();
    }

    public void OnFinished(DurableId id, MeshException? error) => Finished?.Invoke(id.ToString(), error);
}
