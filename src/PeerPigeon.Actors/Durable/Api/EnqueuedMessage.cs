using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A durable message that is on the sender's disk.</summary>
/// <param name="MessageId">Identifies it in <see cref="IPeerPigeonMesh.WaitForReceiptAsync"/> and <see cref="TopicMessage{T}.MessageId"/>.</param>
/// <param name="To">The id of the addressee. For a work queue or several addressees, it is the default id, which is all zeros.</param>
/// <param name="ExpiresAt">When it expires, on the sender's clock; <see cref="DateTimeOffset.MaxValue"/> if it does not.</param>
public sealed record EnqueuedMessage(string MessageId, PeerId To, DateTimeOffset ExpiresAt) : IDeadLetterSuppression
{
    /// <summary>Whether this is an earlier message with the same <see cref="CallOptions.DeduplicationKey"/>, so nothing was enqueued.</summary>
    public bool IsDuplicate { get; init; }

    /// <summary>The addressees of <see cref="IPeerPigeonMesh.EnqueueAllAsync"/>; otherwise empty.</summary>
    public IReadOnlyList<PeerId> Addressees { get; init; } = [];

    /// <summary>
    /// Whether the selection of <see cref="IPeerPigeonMesh.EnqueueAllAsync"/> may have further members, which get nothing. That is so if the
    /// sender had no link, for example, and could not know who has joined. Compare <see cref="Addressees"/> with the members later.
    /// </summary>
    public bool MayLackAddressees { get; init; }
}
