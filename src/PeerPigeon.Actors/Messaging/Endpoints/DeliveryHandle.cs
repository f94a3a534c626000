using System.Diagnostics;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Connects a <see cref="TopicMessage{T}"/> to its delivery. All handles are equal, so that messages compare by their content.</summary>
/// <param name="Delivery">Null for a publication, which cannot be declined.</param>
/// <param name="Span">The span in which the mesh passed the message to the application, if any.</param>
internal readonly record struct DeliveryHandle(Delivery? Delivery, Activity? Span = null)
{
    /// <summary>Whether it is a publication outside a group, of which each replica of a service gets its own copy.</summary>
    public bool ReachesEveryReplica { get; init; }

    public void Set(Decline decline) => Delivery?.Decline = decline;

    public bool Equals(DeliveryHandle other) => true;

    public override int GetHashCode() => 0;
}

/// <summary>Why a receiver has not completed a message.</summary>
internal enum DeclineKind
{
    Rejected,

    /// <summary>Rejected, and kept as a dead letter, which its sender never evicts.</summary>
    DeadLetter,

    /// <summary>The application has asked for a later retry.</summary>
    Postponed,

    /// <summary>It has postponed an earlier message of the batch, and may not have seen this one.</summary>
    BehindPostponed,

    /// <summary>The network's policy forbids it for now.</summary>
    Denied,
}

/// <summary>A message that was not completed.</summary>
/// <param name="Kind">Why.</param>
/// <param name="Reason">The text for its sender.</param>
/// <param name="RetryAfter">Null if it is not delivered again.</param>
internal sealed record Decline(DeclineKind Kind, string Reason, TimeSpan? RetryAfter = null);
