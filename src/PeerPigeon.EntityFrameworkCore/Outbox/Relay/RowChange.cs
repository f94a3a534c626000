namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What a network has. A request is a retry or a discard. The first three leave out the events that have deliveries.</summary>
internal sealed record RowKinds(
    bool HasPending, bool HasEnqueued, bool HasFailed, bool HasScheduled, bool HasDue, bool HasRequests, bool HasSelected, bool HasReplay)
{
    public static RowKinds None { get; } = new(false, false, false, false, false, false, false, false);

    /// <summary>Whether the database has an <see cref="EventRetention"/>.</summary>
    public bool KeepsEvents { get; init; }

    public bool IsEmpty => this with { KeepsEvents = false } == None;
}

/// <summary>The rows of an addressee, or only those on one topic.</summary>
internal readonly record struct RowQueue(string Addressee, string? Topic = null);

/// <summary>A row without its content.</summary>
internal sealed record RowHead(
    long Sequence, Guid Id, string Addressee, string Topic, OutboxState State, int Retries, string? MessageId, string? Error)
{
    public bool IsSelected => Addressee == StoredAddressee.Selected;

    public static RowHead Of(OutboxMessage row) =>
        new(row.Sequence, row.Id, row.Addressee, row.Topic, row.State, row.Retries, row.MessageId, row.Error);
}

/// <summary>The new values of a row.</summary>
internal sealed record RowChange(RowHead Row, OutboxState State, string? MessageId, string? Error = null)
{
    /// <summary>Null unless the row has failed for good.</summary>
    public Failure? Failure { get; init; }

    public bool IsEffective => State != Row.State || MessageId != Row.MessageId || Error != Row.Error || Failure is not null;
}
