using System.Collections.Immutable;

namespace PeerPigeon.Actors;

/// <summary>A publication on its way to one member of a subscription group.</summary>
/// <param name="Id">Increases in the order of queueing.</param>
/// <param name="Queue">The queue that owns it.</param>
/// <param name="Publication">The publication.</param>
/// <param name="IsReplay">Whether it was published before the group was known, so that it may be older than the group's subscriptions.</param>
internal sealed record GroupOffer(long Id, GroupQueue Queue, Publication Publication, bool IsReplay)
{
    public int Cost => Publication.Payload.Cost;

    /// <summary>Whether the publisher may be waiting for it.</summary>
    public bool IsHeld { get; set; }

    public TimeSpan SentAt { get; set; }

    /// <summary>The number of lost messages that was sent with it.</summary>
    public long Missed { get; set; }

    /// <summary>The members that have handed it back.</summary>
    public ImmutableList<MemberQueue> Refusers { get; set; } = [];
}
