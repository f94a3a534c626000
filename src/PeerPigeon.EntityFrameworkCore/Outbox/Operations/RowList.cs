using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Reads the rows of the home network for an operator.</summary>
internal sealed class RowList(OutboxSender sender, OutboxTable table)
{
    /// <summary>A declared mesh and a room of one process can have the same network, and still do not see each other's rows.</summary>
    public IQueryable<OutboxMessage> Rows => sender.Owner.RowsOf(table.Context, sender.Home).Where(row => row.Network == sender.Home.WireName);

    /// <returns>Null if there is no such row or part.</returns>
    public async Task<ListedRow?> FindAsync(RowId id, CancellationToken cancel)
    {
        List<ListedRow> found = await ReadPageAsync(Rows.Where(row => row.Sequence == id.Sequence), cancel);
        return found.Concat(found.SelectMany(row => row.Parts)).FirstOrDefault(row => row.Id == id);
    }

    /// <summary>The rows and parts of a query that follow an id, apart from those whose copy the peer's queue shows.</summary>
    public async IAsyncEnumerable<ListedRow> ListAsync(
        QueueQuery query, RowId? after, bool onlyFailed, [EnumeratorCancellation] CancellationToken cancel)
    {
        IQueryable<OutboxMessage> candidates = Narrow(query, onlyFailed);
        string? name = query.To is { MemberId: { } member } ? FindName(member) : query.To?.MemberName;
        long first = after?.Sequence ?? long.MinValue;
        List<ListedRow> page;
        do
        {
            page = await ReadPageAsync(candidates.Where(row => row.Sequence >= first), cancel);
            ListedRow[] matching =
            [
                .. page.SelectMany(row => row.Parts.Length > 0 ? row.Parts : [row])
                    .Where(row => row.Id.IsAfter(after) && row.State == (query.State ?? row.State) && IsFor(row.To, query.To, name)),
            ];
            bool[] areShown = await Task.WhenAll(matching.Select(row => IsShownByCopyAsync(row.Row, cancel)));
            foreach ((ListedRow row, _) in matching.Zip(areShown).Where(one => !one.Second))
                yield return row;
            first = page.Count == 0 ? first : page[^1].Row.Sequence + 1;
        }
        while (page.Count == OutboxTable.PageSize);
    }

    private static bool IsFor(To? addressee, To? selection, string? name) => (addressee, selection) switch
    {
        (_, null) => true,
        ({ MemberName: { } own }, { IsSingle: true }) => Labels.NameComparer.Equals(own, name),
        ({ MemberId: { } own }, { MemberId: { } wanted }) => own.SameBytes(wanted),
        ({ IsForSubscribers: true }, { } wanted) when wanted == To.Subscribers => true,
        ({ IsSingle: false } own, { IsSingle: false } wanted) => own.Label == wanted.Label,
        _ => false,
    };

    private string? FindName(PeerId member) =>
        sender.Peer.QueueView.Snapshot.Usage?.Read().Outgoing.FirstOrDefault(depth => depth.Id == member)?.Member;

    // The database leaves out most of what cannot match.
    private IQueryable<OutboxMessage> Narrow(QueueQuery query, bool onlyFailed)
    {
        IQueryable<OutboxMessage> rows = query.State switch
        {
            QueueState.Handled => Rows.Where(row => row.State == OutboxState.Handled),
            QueueState.Dead or QueueState.Rejected or QueueState.Expired => Failed(Rows),
            _ => onlyFailed ? Failed(Rows) : Rows.Where(OutboxTable.IsUnfinished),
        };
        if (query.Since is { } since)
            rows = rows.Where(row => row.CreatedAt >= since);
        if (query.Until is { } until)
            rows = rows.Where(row => row.CreatedAt < until);
        if (query.To is { IsForSubscribers: false })
            return rows.Where(row => row.IsSelected == null);
        if (query.To is not { SubscriberName: { } subscriber } || query.To == To.Subscribers)
            return rows;
        Guid lane = DeliveryRow.LaneOf(subscriber);
        IQueryable<DeliveryRow> parts = table.Context.AllRows<DeliveryRow>();
        return rows.Where(row => parts.Any(part => part.RowId == row.Id && part.Lane == lane));

        static IQueryable<OutboxMessage> Failed(IQueryable<OutboxMessage> rows) => rows.Where(
            row => row.State == OutboxState.Failed || (row.State == OutboxState.Enqueued && row.IsSelected == true && row.Error != null));
    }

    private async Task<List<ListedRow>> ReadPageAsync(IQueryable<OutboxMessage> rows, CancellationToken cancel)
    {
        List<ListedRow> page = await rows.OrderBy(row => row.Sequence).Take(OutboxTable.PageSize).Select(ListedRow.Projection).ToListAsync(cancel);
        Guid[] events = [.. page.Where(row => row.Row.IsSelected == true).Select(row => row.Row.Id)];
        if (events.Length == 0)
            return page;
        List<DeliveryRow> parts =
            await table.Context.AllRows<DeliveryRow>().AsNoTracking().Where(part => events.Contains(part.RowId)).ToListAsync(cancel);
        ILookup<Guid, DeliveryRow> byRow = parts.ToLookup(part => part.RowId);
        return page.ConvertAll(row => row.With(byRow[row.Row.Id]));
    }

    private async Task<bool> IsShownByCopyAsync(OutboxMessage row, CancellationToken cancel)
    {
        bool mayHaveCopy = row is { MessageId: not null } and ({ State: OutboxState.Enqueued } or { State: OutboxState.Failed, Attempts: null });
        return mayHaveCopy && await sender.Peer.OwnQueue.FindAsync(row.MessageId!, cancel) is { } copy
            && (copy.HasContent || row.State == OutboxState.Enqueued);
    }
}
