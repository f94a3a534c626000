using System.Collections.Immutable;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>What the host of a mesh adds to its durable messaging: outboxes, other rooms, and the directories of other replicas.</summary>
internal sealed record QueueHost
{
    /// <summary>The outboxes that send through this mesh. Each keeps the subscribers in its database.</summary>
    public ImmutableArray<IOutboxQueue> Outboxes { get; init; } = [];

    /// <summary>Whether an outbox sends through this mesh. Its database keeps the messages, so the peer needs no state directory for them.</summary>
    public bool HasOutbox { get; init; }

    /// <summary>The problems of messages that are still in an application's outbox, by the type of its database.</summary>
    public ImmutableDictionary<Type, Diagnosis[]> OutboxProblems { get; init; } = [];

    /// <summary>The problems of messages in the state directories of replicas that no longer run.</summary>
    public ImmutableArray<Diagnosis> UnusedDirectories { get; init; } = [];

    /// <summary>If this mesh drains an unused state directory, the replica whose handlers get its messages. It is set before the start.</summary>
    public MessagingView? Replica { get; init; }

    /// <summary>The current snapshots of the host's other rooms; null unless this mesh is a room.</summary>
    public IEnumerable<QueueSnapshot>? OtherRooms { get; init; }

    /// <summary>The guess from the host's other rooms.</summary>
    public SubscriberTopic[] FindCommonSubscribers() => FindCommonSubscribers(OtherRooms?.Select(room => room.KnownSubscribers) ?? []);

    /// <summary>The topics that all of some rooms have, apart from those without any.</summary>
    /// <remarks>One that this host runs is left out. It is no stopped service, and its name may be meant for one tenant.</remarks>
    public SubscriberTopic[] FindCommonSubscribers(IEnumerable<IEnumerable<SubscriberTopic>> rooms) =>
        [.. ExpectedSubscribers.CommonTo(rooms).Except(OtherRooms?.SelectMany(room => room.OwnTopics) ?? [])];
}
