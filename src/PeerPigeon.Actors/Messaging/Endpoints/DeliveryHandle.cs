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

/// <summary>The application did not complete a message: it asked for a retry after a delay or, without one, rejected it.</summary>
internal sealed record Decline(string Reason, TimeSpan? RetryAfter)
{
    /// <summary>The reason of a retry that the application has asked for. Senders recognize it by its text.</summary>
    public const string Postponed = "the receiver asked for a later retry";

    /// <summary>Whether a rejected message becomes a dead letter, which its sender never evicts.</summary>
    public bool IsDeadLetter { get; init; }

    /// <summary>Whether the application has postponed an earlier message of the batch, and may not have seen this one.</summary>
    public bool IsInherited { get; init; }
}
