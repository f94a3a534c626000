using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A durable subscriber, and the events that this peer keeps for it. Each publisher has its own backlog.</summary>
/// <param name="Name">Its <see cref="ReceiveOptions.Subscriber"/>.</param>
/// <param name="Topics">The topics and patterns for which it is registered.</param>
public sealed record SubscriberStatus(string Name, IReadOnlyList<string> Topics)
{
    /// <summary>The members that run it now. A leaf knows only those to which it sends events.</summary>
    public IReadOnlyList<PeerId> Replicas { get; init; } = [];

    /// <summary>The number of this peer's events that wait for it.</summary>
    public int Waiting { get; init; }

    /// <summary>The part of the quota that they keep in use.</summary>
    public long Bytes { get; init; }

    /// <summary>How long the oldest of them has waited; null if none is due.</summary>
    public TimeSpan? OldestAge { get; init; }

    /// <summary>The number of this peer's events that have failed for it, and can be retried.</summary>
    public int Failed { get; init; }

    /// <summary>Its replay; null if none is running.</summary>
    public ReplayStatus? Replay { get; init; }
}

/// <summary>The progress of <see cref="IMeshQueue.ReplayAsync"/>.</summary>
/// <param name="Since">The time from which events are replayed.</param>
/// <param name="BooksAgain">Whether an inbox also runs the events that it has booked.</param>
/// <param name="Total">The number of its events; null until the subscriber has registered, and they have all been found.</param>
/// <param name="Remaining">How many of those that were found have no outcome yet.</param>
public sealed record ReplayStatus(DateTimeOffset Since, bool BooksAgain, int? Total, int Remaining);
