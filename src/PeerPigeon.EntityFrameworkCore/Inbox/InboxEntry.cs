using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The keys of one message at one consumer. <see cref="InboxClaim"/> explains them.</summary>
internal abstract class InboxEntry(Guid shared, string consumer, DateTimeOffset createdAt)
{
    public Guid Shared { get; } = shared;

    public Guid Own { get; } = InboxKey.OfConsumer(shared, consumer);

    public Guid Marker { get; } = InboxKey.MarkerOf(shared);

    /// <summary>The keys of other messages are never stored.</summary>
    public abstract bool IsDurable { get; }

    public DateTimeOffset CreatedAt => createdAt;

    public InboxKey RowOf(Guid id) => new() { Id = id, CreatedAt = createdAt };
}

/// <summary>A message with its keys.</summary>
internal sealed class InboxEntry<T>(TopicMessage<T> message, string consumer, DateTimeOffset now)
    : InboxEntry(InboxKey.IdOf(message), consumer, message.CreatedAt ?? now)
{
    public TopicMessage<T> Message => message;

    public override bool IsDurable => message.MessageId is not null;

    public Decline? Decline
    {
        get => message.Handle.Delivery?.Decline;
        set => message.Handle.Delivery?.Decline = value;
    }

    public bool IsDeclined => Decline is not null;

    public bool IsPostponed => Decline?.RetryAfter is not null;
}
