using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The state of durable messaging at one moment. The durable actor publishes it within a second of a change.</summary>
internal sealed record QueueSnapshot
{
    /// <summary>Null until the messages have been loaded.</summary>
    public MeasuredUsage? Usage { get; init; }

    /// <summary>Why an operator should look at the queues, such as a quota that is nearly reached, or messages that have failed.</summary>
    public ImmutableArray<Diagnosis> Warnings { get; init; } = [];

    /// <summary>Replaced whenever a home network is loaded.</summary>
    public OtherNetworkQueues OtherNetworks { get; init; } = new();

    /// <summary>The subscribers of the home network, for an outbox that keeps them in its database.</summary>
    public RegistrationSet Registry { get; init; } = RegistrationSet.Empty;

    /// <summary>Whether an outbox has supplied the subscribers that its database had.</summary>
    public bool HasRestoredRegistry { get; init; }

    /// <summary>The guessed topics, with whether each is still expected.</summary>
    public ImmutableDictionary<SubscriberTopic, bool> Expected { get; init; } = [];

    /// <summary>The topics of the subscribers that this peer runs.</summary>
    public ImmutableArray<SubscriberTopic> OwnTopics { get; init; } = [];

    /// <summary>Whether the registration of this peer's subscribers in its home network was confirmed, or has reached its time limit.</summary>
    public bool HasSubscribed { get; init; }

    /// <summary>All <see cref="Warnings"/>; null if there is none.</summary>
    public string? Warning => Warnings.IsEmpty ? null : string.Join(". ", Warnings);

    /// <summary>The number of expected topics that an operator has deleted.</summary>
    public int Dismissals => Expected.Count(topic => !topic.Value);

    /// <summary>The topics that are registered or still expected.</summary>
    public IEnumerable<SubscriberTopic> KnownSubscribers => Registry.Registered.Select(entry => entry.Topic)
        .Concat(Expected.Where(topic => topic.Value && Registry.Find(topic.Key) is null).Select(topic => topic.Key));

    public bool IsDismissed(SubscriberTopic topic) => !Expected.GetValueOrDefault(topic, true);
}
