namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The row of an event and its deliveries, while <see cref="DeliveryTable"/> changes them.</summary>
internal sealed class StoredEvent(RowHead row, Guid network, IEnumerable<DeliveryRow> stored)
{
    // An operator may have moved the row to this network.
    private readonly Dictionary<string, DeliveryRow> _parts =
        stored.ToDictionary(part => part.Subscriber, part => part with { Network = network }, StringComparer.Ordinal);

    public RowHead Row => row;

    public IReadOnlyCollection<DeliveryRow> Parts => _parts.Values;

    /// <summary>Whether its selection has ended without a subscriber.</summary>
    public bool IsUnheard { get; private set; }

    public DeliveryRow? Find(string subscriber) => _parts.GetValueOrDefault(subscriber);

    /// <summary>Replaces the part of a subscriber, if it is in a certain state.</summary>
    public void Change(string subscriber, DeliveryState state, Func<DeliveryRow, DeliveryRow> change)
    {
        if (Find(subscriber) is { } part && part.State == state)
            _parts[subscriber] = change(part);
    }

    /// <summary>Ends what a subscriber owes.</summary>
    public void Finish(string subscriber)
    {
        if (Find(subscriber) is { } part)
            _parts[subscriber] = part with { State = DeliveryState.Finished, Error = null };
    }

    /// <summary>Adds a part, unless the subscriber has one.</summary>
    public void Add(string subscriber, long position, DeliveryState state, ReplayRow? replay = null) => _parts.TryAdd(subscriber, new DeliveryRow
    {
        RowId = row.Id, Lane = DeliveryRow.LaneOf(subscriber), Network = network, Subscriber = subscriber, Position = position, State = state,
        ReplayId = replay?.Id, BooksAgain = replay?.BooksAgain ?? false,
    });

    /// <summary>Gives subscribers their parts.</summary>
    /// <param name="subscribers">Those that match now.</param>
    /// <param name="position">Its place in their lanes.</param>
    /// <param name="isComplete">Whether there can be no others.</param>
    public void Select(string[] subscribers, long position, bool isComplete)
    {
        foreach (string subscriber in subscribers)
            Add(subscriber, position, DeliveryState.Waiting);
        if (isComplete)
            _parts.Remove(DeliveryRow.Unknown);
        else
            Add(DeliveryRow.Unknown, position, DeliveryState.Open);
        IsUnheard = _parts.Count == 0;
    }

    /// <summary>Applies a retry of the row, and drops the parts that are no longer needed.</summary>
    /// <returns>The state and the error that the row gets.</returns>
    public (OutboxState State, string? Error) Settle()
    {
        bool isOpen = Find(DeliveryRow.Unknown) is { State: not DeliveryState.Finished };
        foreach (DeliveryRow part in _parts.Values.ToArray())
        {
            if (part.State == DeliveryState.Finished && !isOpen)
                _parts.Remove(part.Subscriber);
            else if (part.State == DeliveryState.Failed && row.State == OutboxState.Retrying)
                _parts[part.Subscriber] = part.Retried();
        }

        if (IsUnheard)
            return (OutboxState.Failed, Failure.NoSubscriber);
        DeliveryRow[] troubled = [.. _parts.Values.Where(part => part.Error is not null).OrderBy(part => part.Subscriber, StringComparer.Ordinal)];
        DeliveryRow? failed = Array.Find(troubled, part => part.State == DeliveryState.Failed);
        if (_parts.Values.All(part => part.State == DeliveryState.Failed))
            return failed is null ? (OutboxState.Handled, null) : (OutboxState.Failed, failed.Error);
        string? error = failed is null ? troubled.FirstOrDefault()?.Error : $"it has failed for the subscriber '{failed.Subscriber}': {failed.Error}";
        return (OutboxState.Enqueued, error);
    }
}
