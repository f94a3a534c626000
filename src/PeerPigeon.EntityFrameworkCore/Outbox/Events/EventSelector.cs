using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Fixes the subscribers of each event once.</summary>
/// <remarks>
/// The known subscribers get their deliveries at once. If there may be others, the event stays open. A pass over the open events adds the
/// deliveries of each further subscriber, and closes them when the mesh has caught up. New events wait for a pass, so they overtake none.
/// </remarks>
internal sealed class EventSelector(QueueCalls queue, OutboxEnvironment environment)
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(15);

    // The topics for which all open events have their deliveries; null if that is unknown.
    private SubscriberTopic[]? _passedFor;
    private SubscriberTopic[]? _passingFor;
    private int _passed;

    // When a former copy was first and last found on its way to a subscriber.
    private long? _firstPauseAt, _pausedAt;

    public bool MayHaveOpen { get; private set; } = true;

    public bool IsPassing => _passingFor is not null;

    public bool IsPaused => _pausedAt is { } since && environment.Time.GetElapsedTime(since) < environment.Options.PollInterval / 2;

    /// <summary>Call it when the network has no deliveries.</summary>
    public void OnEmpty()
    {
        MayHaveOpen = false;
        _passingFor = null;
    }

    /// <summary>Call it when open events may have come from elsewhere.</summary>
    public void Doubt()
    {
        if (!MayHaveOpen)
            _passedFor = null;
        MayHaveOpen = true;
    }

    /// <param name="table">The deliveries.</param>
    /// <param name="rows">Pending events, in the order in which they are to be sent.</param>
    /// <param name="audience">It must have been taken after the rows were read.</param>
    /// <param name="cancel">Cancels the statements.</param>
    /// <returns>False if the rows have to be read again.</returns>
    public async Task<bool> SelectAsync(DeliveryTable table, List<OutboxMessage> rows, AudienceSnapshot audience, CancellationToken cancel)
    {
        await PassAsync(table, audience, cancel);
        if (IsPassing)
            return false;

        Dictionary<Guid, long> positions = await PositionsOfAsync(table, rows, cancel);
        Dictionary<string, string[]> matches = rows.Select(row => row.Topic).Distinct().ToDictionary(topic => topic, audience.Match);
        QueuedMessage?[] copies = await Task.WhenAll(rows.Select(row => FindFormerCopyAsync(row, cancel)));
        Dictionary<Guid, string[]> handlers =
            rows.Zip(copies).ToDictionary(one => one.First.Id, one => FormerHandlersOf(one.First, one.Second, matches[one.First.Topic]));
        if (rows.Zip(copies).Any(one => IsOnItsWay(one.First, one.Second)) && TryPause())
            return false;

        MayHaveOpen |= !audience.IsComplete;
        _passedFor = audience.Known;
        try
        {
            await table.SelectAsync(rows.ConvertAll(RowHead.Of), Select, cancel);
        }
        catch (SelectionOvertakenException)
        {
            return false;
        }

        await Task.WhenAll(copies.OfType<QueuedMessage>().Select(copy => queue.WithdrawAsync(copy.MessageId, cancels: true, cancel)));
        foreach (OutboxMessage row in rows.Where(row => audience.IsComplete && matches[row.Topic].Length + handlers[row.Id].Length == 0))
            environment.Logger.OutboxMessageFailed(row.Id, row.Topic, Failure.NoSubscriber);
        return true;

        bool IsOnItsWay(OutboxMessage row, QueuedMessage? copy) =>
            copy is { State: QueueState.Waiting } && matches[row.Topic].Except(handlers[row.Id]).Intersect(audience.Present).Any();

        void Select(StoredEvent one)
        {
            long position = positions[one.Row.Id];
            foreach (string handler in handlers[one.Row.Id])
                one.Add(handler, position, DeliveryState.Finished);
            one.Select(matches[one.Row.Topic], position, audience.IsComplete);
        }
    }

    /// <summary>Passes over a page of the open events, if that is necessary.</summary>
    /// <returns>Whether it has changed any.</returns>
    public async Task<bool> PassAsync(DeliveryTable table, AudienceSnapshot audience, CancellationToken cancel)
    {
        if (!MayHaveOpen || (!audience.IsComplete && !IsPassing && IsSame(_passedFor, audience.Known)))
            return false;
        if (audience.IsComplete || !IsSame(_passingFor, audience.Known))
            _passed = 0;
        _passingFor = audience.Known;
        Guid[] ids = await table.In(DeliveryState.Open, DeliveryRow.Unknown).OrderBy(part => part.Position).ThenBy(part => part.RowId)
            .Skip(_passed).Take(OutboxTable.PageSize).Select(part => part.RowId).ToArrayAsync(cancel);
        Dictionary<Guid, RowHead> unheard = [];
        await table.EditAsync(ids, Complete, cancel);
        foreach (RowHead row in unheard.Values)
            environment.Logger.OutboxMessageFailed(row.Id, row.Topic, Failure.NoSubscriber);

        if (ids.Length < OutboxTable.PageSize)
        {
            MayHaveOpen = !audience.IsComplete && _passed + ids.Length > 0;
            _passedFor = audience.Known;
            _passingFor = null;
        }

        _passed = audience.IsComplete ? 0 : _passed + ids.Length;
        return ids.Length > 0;

        void Complete(StoredEvent one)
        {
            if (one.Find(DeliveryRow.Unknown) is { State: DeliveryState.Open } open)
                one.Select(audience.Match(one.Row.Topic), open.Position, audience.IsComplete);
            if (one.IsUnheard)
                unheard[one.Row.Id] = one.Row;
        }
    }

    private static bool IsSame(SubscriberTopic[]? former, SubscriberTopic[] current) => former?.SequenceEqual(current) == true;

    // A scheduled event takes its place when it is due.
    private static async Task<Dictionary<Guid, long>> PositionsOfAsync(DeliveryTable table, List<OutboxMessage> rows, CancellationToken cancel)
    {
        long last = rows.Exists(row => row.DueAt is not null)
            ? await table.Messages.Context.AllRows<OutboxMessage>().MaxAsync(row => (long?)row.Sequence, cancel) ?? 0
            : 0;
        return rows.ToDictionary(row => row.Id, row => row.DueAt is null ? row.Sequence : Math.Max(last, row.Sequence));
    }

    /// <summary>Version 0.7.0 has noted in the row, and in its copy, which subscribers have handled it.</summary>
    private static string[] FormerHandlersOf(OutboxMessage row, QueuedMessage? copy, string[] subscribers)
    {
        IEnumerable<string> noted = FormerOptions.Parse(row.Options).HandledBy ?? [];
        IEnumerable<string> ofCopy = copy is { State: QueueState.Handled } ? subscribers : copy?.HandledBy ?? [];
        return [.. noted.Where(name => name is not null && TopicInterest.ValidateSubscriber(name) is null).Union(ofCopy)];
    }

    /// <summary>Gives former copies some time to finish, because one that is replaced while its handler runs is delivered twice.</summary>
    private bool TryPause()
    {
        _firstPauseAt ??= environment.Time.GetTimestamp();
        if (environment.Time.GetElapsedTime(_firstPauseAt.Value) >= MaxPause)
            return false;
        _pausedAt = environment.Time.GetTimestamp();
        return true;
    }

    /// <summary>That version has enqueued one copy for all subscribers. The row has the id of the last one, which may be another peer's.</summary>
    private async Task<QueuedMessage?> FindFormerCopyAsync(OutboxMessage row, CancellationToken cancel) => row.MessageId is null
        ? null
        : await queue.FindAsync(await queue.FindEventAsync(row.Topic, OutboxKey.OfCopy(row), cancel) ?? row.MessageId, cancel);
}
