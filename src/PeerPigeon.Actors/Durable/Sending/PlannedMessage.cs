using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>What one element of a call will be: a new message, a revival or a duplicate.</summary>
/// <param name="request">What the application has asked for.</param>
/// <param name="to">The resolved addressee, or the selection of work or of an event.</param>
internal abstract class PlannedMessage(Enqueue request, To to)
{
    public Enqueue Request => request;

    public To To => to;

    /// <summary>The id that applications see.</summary>
    public abstract DurableId Id { get; }

    /// <summary>Whether nothing is stored for it, because an earlier message has its key.</summary>
    public bool IsDuplicate { get; init; }

    public bool IsRevival { get; init; }

    /// <summary>The number of messages or parts that it adds.</summary>
    public int Count { get; set; }

    /// <summary>The bytes that it adds to the quota.</summary>
    public int Growth { get; set; }

    /// <summary>The bytes that it adds to the part of the quota that no eviction can free.</summary>
    public int PinnedGrowth { get; set; }

    public Action? UndoRevival { get; set; }

    public abstract EnqueuedMessage Describe();
}

/// <summary>A message to one member, as the <see cref="EnqueuePlanner"/> has planned it.</summary>
/// <param name="request">What the application has asked for.</param>
/// <param name="addressee">Its addressee, and the key for which it is sealed.</param>
/// <param name="message">The new message, or the earlier one with the same key.</param>
internal sealed class PlannedNamedMessage(Enqueue request, (PeerId Id, string Key) addressee, OutgoingMessage message)
    : PlannedMessage(request, addressee.Id)
{
    public override DurableId Id => message.MessageId;

    public string PublicKey => addressee.Key;

    public OutgoingMessage Message => message;

    /// <summary>It differs from the <see cref="Id"/> in a revival. A duplicate has none, and no content or body either.</summary>
    public DurableId TravelId { get; init; } = null!;

    public MessageContent Content { get; init; } = null!;

    public byte[] Body { get; init; } = [];

    /// <inheritdoc cref="OutgoingMessage.DueAt" />
    public long DueAt { get; init; }

    public override EnqueuedMessage Describe() => new(Id.ToString(), message.Key.To, message.ExpiresAt) { IsDuplicate = IsDuplicate };
}
