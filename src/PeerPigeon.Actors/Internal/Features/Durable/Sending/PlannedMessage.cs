using PeerPigeon.Actors.Internal.Base.Queues;
using static PeerPigeon.Actors.Internal.Features.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>What one element of a batch will be: a new message, a revival or a duplicate. <see cref="EnqueuePlanner"/> fills it in.</summary>
/// <param name="request">What the application has asked for.</param>
/// <param name="to">The resolved addressee, or the selection of a work queue.</param>
/// <param name="publicKey">The key for which it is sealed.</param>
internal sealed class PlannedMessage(Enqueue request, To to, string publicKey)
{
    public Enqueue Request => request;

    public To To => to;

    public string PublicKey => publicKey;

    /// <inheritdoc cref="OutgoingMessage.DueAt" />
    public long DueAt { get; set; }

    /// <inheritdoc cref="OutgoingMessage.OrderingKey" />
    public long OrderingKey => Scheduling.HashOf(to, request.Options.OrderingKey);

    /// <summary>The new message, or the earlier one with the same key. An event has none.</summary>
    public OutgoingMessage Message { get; set; } = null!;

    /// <summary>The new event, or the earlier one with the same key; null for any other message.</summary>
    public FanOut? Event { get; set; }

    /// <summary>The parts of a new event.</summary>
    public OutgoingMessage[] Parts { get; set; } = [];

    /// <summary>The number of messages that it adds to the table.</summary>
    public int Count => IsDuplicate ? 0 : Math.Max(Parts.Length, 1);

    /// <summary>Whether nothing is stored for it, so that it has no id, content or body of its own.</summary>
    public bool IsDuplicate { get; set; }

    public bool IsRevival { get; set; }

    /// <summary>The id under which it will travel.</summary>
    public DurableId Id { get; set; } = null!;

    public MessageContent Content { get; set; } = null!;

    public byte[] Body { get; set; } = [];

    /// <summary>The bytes that it adds to the quota.</summary>
    public int Growth { get; set; }

    /// <summary>The bytes that it adds to the part of the quota that no eviction can free.</summary>
    public int PinnedGrowth { get; set; }

    public Action? UndoRevival { get; set; }

    public EnqueuedMessage Describe() => Event is { } whole
        ? new(whole.Id.ToString(), default, whole.Id.ExpiresAt) { IsDuplicate = IsDuplicate }
        : new(Message.MessageId.ToString(), Message.To.MemberId ?? default, Message.ExpiresAt) { IsDuplicate = IsDuplicate };
}
