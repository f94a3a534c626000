using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The keys of one message at one consumer. <see cref="InboxClaim"/> explains them.</summary>
internal abstract class InboxEntry(Guid shared, string consumer, string? replayRound, DateTimeOffset createdAt)
{
    private readonly Guid _booked = InboxKey.OfConsumer(shared, consumer);
    private readonly Guid _inRound = string.IsNullOrEmpty(replayRound) ? default : InboxKey.InRound(shared, consumer, replayRound);

    public Guid Shared { get; } = shared;

    /// <summary>Whether a replay wants its effect again, so that only a repetition within that replay is skipped.</summary>
    public bool BooksAgain { get; } = !string.IsNullOrEmpty(replayRound);

    /// <summary>The key that decides whether it has run.</summary>
    public Guid Own => BooksAgain ? _inRound : _booked;

    public Guid Marker { get; } = InboxKey.MarkerOf(shared);

    /// <summary>The keys that are inserted after its effect, unless they exist.</summary>
    public Guid[] Others => BooksAgain ? [Shared, Marker, _booked] : [Shared, Marker];

    /// <summary>The keys of other messages are never stored.</summary>
    public abstract bool IsDurable { get; }

    public DateTimeOffset CreatedAt => createdAt;

    public InboxKey RowOf(Guid id) => new() { Id = id, CreatedAt = createdAt };
}

/// <summary>A message with its keys.</summary>
internal sealed class InboxEntry<T>(TopicMessage<T> message, string consumer, DateTimeOffset now)
    : InboxEntry(InboxKey.IdOf(message), consumer, message.ReplayRound, message.CreatedAt ?? now)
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
