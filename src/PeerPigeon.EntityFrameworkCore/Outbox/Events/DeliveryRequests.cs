using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Applies what operators have asked for single deliveries, and discards those of deleted subscribers.</summary>
/// <param name="laneOf">The lane of a subscriber.</param>
/// <param name="environment">The log.</param>
internal sealed class DeliveryRequests(Func<string, SubscriberLane> laneOf, OutboxEnvironment environment)
{
    // The deletions for which a search has begun, and the searches that have not ended.
    private readonly HashSet<SubscriberTopic> _seenDeletions = [];
    private readonly Dictionary<string, Search> _searches = new(StringComparer.Ordinal);

    /// <summary>Whether a subscriber may still have deliveries on a topic that it has lost.</summary>
    public bool IsSearching(string subscriber) => _searches.ContainsKey(subscriber);

    public void Review(AudienceSnapshot audience)
    {
        _seenDeletions.IntersectWith(audience.Deleted);
        foreach (SubscriberTopic topic in audience.Deleted.Where(_seenDeletions.Add))
            _searches[topic.Subscriber] = new();
    }

    /// <summary>Call it instead of <see cref="ApplyAsync"/> if the network had no deliveries when the audience was taken.</summary>
    /// <returns>Whether a lane has waited for a search.</returns>
    public bool EndSearches()
    {
        bool hadAny = _searches.Count > 0;
        _searches.Clear();
        return hadAny;
    }

    /// <returns>Whether it has done work, after which the lanes or further requests may be ready.</returns>
    public async Task<bool> ApplyAsync(DeliveryTable table, AudienceSnapshot audience, CancellationToken cancel)
    {
        IQueryable<OutboxMessage> rows = table.Messages.Rows.Where(row => row.State != OutboxState.Discarding);
        List<DeliveryRow> requested = await table.Parts.Where(part => part.State == DeliveryState.Retrying || part.State == DeliveryState.Discarding)
            .Where(part => rows.Any(row => row.Id == part.RowId)).OrderBy(part => part.Position).Take(OutboxTable.PageSize).ToListAsync(cancel);
        await FinishAsync(table, requested.FindAll(part => part.State == DeliveryState.Discarding), cancel);
        ILookup<Guid, string> retried =
            requested.Where(part => part.State == DeliveryState.Retrying).ToLookup(part => part.RowId, part => part.Subscriber);
        await table.EditAsync([.. retried.Select(ofRow => ofRow.Key)], Retry, cancel);
        foreach (string subscriber in retried.SelectMany(ofRow => ofRow))
            laneOf(subscriber).MayHaveMore = true;

        bool hasWorked = requested.Count > 0 || _searches.Count > 0;
        foreach ((string subscriber, Search search) in _searches.ToArray())
            await SearchAsync(table, subscriber, search, audience, cancel);
        return hasWorked;

        void Retry(StoredEvent one)
        {
            foreach (string subscriber in retried[one.Row.Id])
                one.Change(subscriber, DeliveryState.Retrying, part => part.Retried());
        }
    }

    /// <summary>Ends at most a page of deliveries without an outcome.</summary>
    public async Task FinishAsync(DeliveryTable table, List<DeliveryRow> parts, CancellationToken cancel)
    {
        ILookup<Guid, string> byRow = parts.ToLookup(part => part.RowId, part => part.Subscriber);
        foreach (string subscriber in parts.Select(part => part.Subscriber).Distinct().Except([DeliveryRow.Unknown]))
            await laneOf(subscriber).WithdrawAsync(part => byRow[part.RowId].Contains(subscriber), cancel);
        await table.EditAsync([.. byRow.Select(ofRow => ofRow.Key)], Finish, cancel);

        void Finish(StoredEvent one)
        {
            foreach (string subscriber in byRow[one.Row.Id])
                one.Finish(subscriber);
        }
    }

    private async Task SearchAsync(DeliveryTable table, string subscriber, Search search, AudienceSnapshot audience, CancellationToken cancel)
    {
        // The deliveries that it has kept precede the next page.
        var page = await table.In(search.State, subscriber).OrderBy(part => part.Position).ThenBy(part => part.RowId)
            .Join(table.Messages.Rows, part => part.RowId, row => row.Id, (part, row) => new { Part = part, row.Topic })
            .Skip(search.Kept).Take(OutboxTable.PageSize).ToListAsync(cancel);
        List<DeliveryRow> lost = [.. page.Where(one => audience.HasUnsubscribed(subscriber, one.Topic)).Select(one => one.Part)];
        await FinishAsync(table, lost, cancel);
        search.Kept += page.Count - lost.Count;
        search.Discarded += lost.Count;
        if (page.Count == OutboxTable.PageSize)
            return;
        if (search.State == DeliveryState.Waiting)
        {
            _searches[subscriber] = new() { State = DeliveryState.Failed, Discarded = search.Discarded };
            return;
        }

        _searches.Remove(subscriber);
        if (search.Discarded > 0)
            environment.Logger.OutboxEventsDiscarded(search.Discarded, subscriber);
    }

    private sealed class Search
    {
        public DeliveryState State { get; init; } = DeliveryState.Waiting;

        public int Kept { get; set; }

        public int Discarded { get; set; }
    }
}
