using System.Security.Cryptography;
using System.Text;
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

    /// <summary>The id of a durable message's row. It is stored, so the formula must never change.</summary>
    public static Guid IdOf<T>(TopicMessage<T> message)
    {
        // A row of an outbox can come from any instance on its database, or from a machine that has a new identity.
        string identity = message.DeduplicationKey switch
        {
            null => $"id\n{message.From.ToLowerCase()}\n{message.MessageId}",
            var key when OutboxKey.Matches(key) => key,
            var key => $"key\n{message.From.ToLowerCase()}\n{key}",
        };
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{message.NetworkName.WireName}\n{Topics.Normalize(message.Topic)}\n{identity}"));
        return new(hash.AsSpan(0, 16), bigEndian: true);
    }
}
