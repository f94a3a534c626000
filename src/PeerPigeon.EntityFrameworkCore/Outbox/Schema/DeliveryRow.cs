namespace PeerPigeon.EntityFrameworkCore;

/// <summary>One subscriber's part of an event. It exists for as long as the subscriber owes an outcome.</summary>
/// <remarks>Other instances only turn its state into a request. The holder of the lease makes every other change.</remarks>
internal record DeliveryRow
{
    /// <summary>The subscriber of the part that stands for those which may not be known yet.</summary>
    public const string Unknown = "*";

    /// <summary>The event's <see cref="OutboxMessage.Id"/>.</summary>
    public Guid RowId { get; init; }

    /// <summary>The <see cref="LaneOf"/> its subscriber.</summary>
    public Guid Lane { get; init; }

    /// <summary>The hash of the event's network.</summary>
    public Guid Network { get; init; }

    public required string Subscriber { get; init; }

    /// <summary>Its place in the lane: the event's sequence number, or for a scheduled event the highest one at its due time.</summary>
    public long Position { get; init; }

    public DeliveryState State { get; init; }

    public int Retries { get; init; }

    public int Attempts { get; init; }

    public bool IsRejected { get; init; }

    public string? Error { get; init; }

    /// <summary>The replay that has added it; null if the subscriber was selected.</summary>
    public Guid? ReplayId { get; init; }

    /// <inheritdoc cref="ReplayRow.BooksAgain" />
    public bool BooksAgain { get; init; }

    /// <summary>A key for a subscriber, so that the length of its name and the database's collation do not matter.</summary>
    public static Guid LaneOf(string subscriber) => Tables.Hash(subscriber);

    public DeliveryRow Retried() =>
        this with { State = DeliveryState.Waiting, Retries = Retries + 1, Attempts = 0, IsRejected = false, Error = null };
}

/// <summary>The state of a <see cref="DeliveryRow"/>. The values are stored.</summary>
internal enum DeliveryState
{
    Waiting = 0,
    Failed = 1,

    /// <summary>An operator has retried it.</summary>
    Retrying = 2,

    /// <summary>An operator has cancelled or purged it.</summary>
    Discarding = 3,

    /// <summary>The part of <see cref="DeliveryRow.Unknown"/>. It stays until the selection is complete.</summary>
    Open = 4,

    /// <summary>It was handled or discarded. It stays while the event is open, so that its subscriber is not selected again.</summary>
    Finished = 5,
}
