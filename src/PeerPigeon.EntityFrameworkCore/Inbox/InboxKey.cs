using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The row that records that a message has had its effect.</summary>
internal class InboxKey
{
    /// <summary>A hash, so that the length of a key and the database's collation do not matter.</summary>
    public Guid Id { get; init; }

    /// <summary>When the message was created, on its sender's clock.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The key of a durable message that all consumers share. Keys are stored, so these formulas must never change.</summary>
    public static Guid IdOf<T>(TopicMessage<T> message)
    {
        // A row of an outbox can come from any instance on its database, or from a machine that has a new identity.
        string identity = message.DeduplicationKey switch
        {
            null => $"id\n{message.From.ToLowerCase()}\n{message.MessageId}",
            var key when OutboxKey.Matches(key) => key,
            var key => $"key\n{message.From.ToLowerCase()}\n{key}",
        };

        // Each subscriber has an effect of its own, whatever its consumer's name. A topic has no space, so this matches no other key.
        string topic = message.Subscriber is { } subscriber ? $"{message.Topic} {subscriber}" : message.Topic;
        return Tables.Hash($"{message.NetworkName.WireName}\n{Topics.Normalize(topic)}\n{identity}");
    }

    /// <summary>The key of a message at one named consumer.</summary>
    public static Guid OfConsumer(Guid shared, string consumer) => Tables.Hash($"consumer:{shared:N}:{consumer}");

    /// <summary>The key of a message at one consumer, in a replay that books again.</summary>
    public static Guid InRound(Guid shared, string consumer, string round) => Tables.Hash($"replay:{round}:{shared:N}:{consumer}");

    /// <summary>The key that records that a named consumer has written the shared key.</summary>
    public static Guid MarkerOf(Guid shared) => Tables.Hash($"named:{shared:N}");
}
