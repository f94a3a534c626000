using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs the replays of a network. A replay adds deliveries for past events, which come before the subscriber's later ones.</summary>
/// <remarks>The subscriber's lane pauses until all are added, and has emptied before that, so that no later event overtakes them.</remarks>
/// <param name="laneOf">The lane of a subscriber.</param>
/// <param name="requests">Ends the deliveries of a cancelled replay.</param>
/// <param name="environment">The options, the clock and the log.</param>
internal sealed class Replays(Func<string, SubscriberLane> laneOf, DeliveryRequests requests, OutboxEnvironment environment)
{
    private const int RowsPerSearch = 2000;

    // Since when the lane of each has been paused.
    private readonly Dictionary<Guid, long> _pausedAt = [];
    private List<ReplayRow> _running = [];

    public bool Pauses(string subscriber) =>
        _running.Exists(replay => replay.Subscriber == subscriber && (replay.Total is null || replay.IsCancelled));

    /// <summary>Call it in each step, before any lane is refilled.</summary>
    public async Task ReadAsync(DeliveryTable table, bool hasAny, CancellationToken cancel)
    {
        _running = hasAny ? await All(table).AsNoTracking().ToListAsync(cancel) : [];
        foreach (Guid ended in _pausedAt.Keys.Except(_running.Select(replay => replay.Id)).ToArray())
            _pausedAt.Remove(ended);
    }

    /// <param name="table">The deliveries.</param>
    /// <param name="audience">The subscribers.</param>
    /// <param name="isSettled">Whether the audience is complete, and no event is open.</param>
    /// <param name="cancel">Cancels the statements.</param>
    /// <returns>Whether more work is ready.</returns>
    public async Task<bool> StepAsync(DeliveryTable table, AudienceSnapshot audience, bool isSettled, CancellationToken cancel)
    {
        var hasMore = false;
        foreach (ReplayRow replay in _running)
        {
            if (replay.IsCancelled)
                hasMore |= await CancelSomeAsync(table, replay, cancel);
            else if (replay.Total is not null)
                hasMore |= await EndIfDoneAsync(table, replay, cancel);
            else if (isSettled && audience.Knows(replay.Subscriber) && await TryEmptyLaneAsync(replay, cancel))
                hasMore |= await CollectSomeAsync(table, replay, audience, cancel);
        }

        return hasMore;
    }

    /// <summary>The replayed deliveries of a subscriber that have no outcome yet.</summary>
    private static IQueryable<DeliveryRow> RemainingOf(DeliveryTable table, ReplayRow replay)
    {
        IQueryable<OutboxMessage> rows = table.Messages.Rows;
        return table.In(DeliveryState.Waiting, replay.Subscriber).Where(part => part.ReplayId != null && rows.Any(row => row.Id == part.RowId));
    }

    private static IQueryable<ReplayRow> All(DeliveryTable table) =>
        table.Messages.Context.AllRows<ReplayRow>().Where(replay => replay.Network == table.Messages.NetworkHash);

    // A copy that is cancelled while its handler runs may be booked ahead of the earlier events. One that keeps failing is not waited for.
    private async Task<bool> TryEmptyLaneAsync(ReplayRow replay, CancellationToken cancel)
    {
        SubscriberLane lane = laneOf(replay.Subscriber);
        _pausedAt.TryAdd(replay.Id, environment.Time.GetTimestamp());
        if (!lane.IsEmpty && environment.Time.GetElapsedTime(_pausedAt[replay.Id]) >= environment.Options.RetryDelay)
            await lane.WithdrawAsync(static _ => true, cancel);
        return lane.IsEmpty;
    }

    private async Task<bool> CollectSomeAsync(DeliveryTable table, ReplayRow replay, AudienceSnapshot audience, CancellationToken cancel)
    {
        // An event that has found no subscriber at all is also a past event of this one.
        var page = await table.Messages.Rows.Where(row => row.Sequence > replay.Cursor && row.CreatedAt >= replay.Since)
            .Where(row => row.IsSelected == true || (row.State == OutboxState.Failed && row.Error == Failure.NoSubscriber))
            .OrderBy(row => row.Sequence).Take(RowsPerSearch).Select(row => new { row.Sequence, row.Id, row.Topic }).ToListAsync(cancel);
        var matches = page.Where(row => audience.Subscribes(replay.Subscriber, row.Topic)).Take(OutboxTable.PageSize).ToList();
        try
        {
            await table.EditAsync([.. matches.Select(row => row.Id)], Add, cancel);
        }
        catch (SelectionOvertakenException)
        {
            return true;
        }

        bool isCut = matches.Count == OutboxTable.PageSize;
        long cursor = (isCut ? matches : page).LastOrDefault()?.Sequence ?? replay.Cursor;
        int? total = !isCut && page.Count < RowsPerSearch ? await RemainingOf(table, replay).CountAsync(cancel) : null;
        await All(table).Where(row => row.Id == replay.Id)
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Cursor, cursor).SetProperty(row => row.Total, total), cancel);
        laneOf(replay.Subscriber).MayHaveMore = true;
        return true;

        // A delivery that the subscriber still owes is no replay, but a failed one gets another chance in its place.
        void Add(StoredEvent one)
        {
            one.Change(replay.Subscriber, DeliveryState.Failed, part => part.Retried());
            one.Add(replay.Subscriber, one.Row.Sequence, DeliveryState.Waiting, replay);
        }
    }

    private async Task<bool> CancelSomeAsync(DeliveryTable table, ReplayRow replay, CancellationToken cancel)
    {
        List<DeliveryRow> page = await RemainingOf(table, replay).OrderBy(part => part.Position).Take(OutboxTable.PageSize).ToListAsync(cancel);
        await requests.FinishAsync(table, page, cancel);
        if (page.Count < OutboxTable.PageSize)
            await EndAsync(table, replay, cancel);
        return true;
    }

    private async Task<bool> EndIfDoneAsync(DeliveryTable table, ReplayRow replay, CancellationToken cancel)
    {
        if (await RemainingOf(table, replay).AnyAsync(cancel))
            return false;
        await EndAsync(table, replay, cancel);
        return true;
    }

    private async Task EndAsync(DeliveryTable table, ReplayRow replay, CancellationToken cancel)
    {
        await table.Messages.Context.DeleteAsync(All(table).Where(row => row.Id == replay.Id), cancel);
        environment.Logger.ReplayEnded(replay.Subscriber);
    }
}
