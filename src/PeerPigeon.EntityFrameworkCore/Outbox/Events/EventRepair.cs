using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Finds the events whose rows and deliveries disagree, as after a change with SQL, or a rollback to version 0.7.0.</summary>
internal static class EventRepair
{
    /// <returns>Whether it has found any.</returns>
    public static async Task<bool> RepairSomeAsync(DeliveryTable table, CancellationToken cancel)
    {
        IQueryable<DeliveryRow> parts = table.Parts;
        IQueryable<DeliveryRow> active = parts.Where(part => part.State != DeliveryState.Failed);
        IQueryable<OutboxMessage> selected = table.Messages.Rows.Where(row => row.IsSelected == true);
        IQueryable<OutboxMessage> all = table.Messages.Context.AllRows<OutboxMessage>();
        IQueryable<Guid>[] searches =
        [
            selected.Where(row => row.State == OutboxState.Pending).Select(row => row.Id),
            selected.Where(row => row.State == OutboxState.Enqueued && !active.Any(part => part.RowId == row.Id)).Select(row => row.Id),
            selected.Where(row => row.State == OutboxState.Failed)
                .Where(row => active.Any(part => part.RowId == row.Id) || !parts.Any(part => part.RowId == row.Id)).Select(row => row.Id),
            parts.Where(part => !all.Any(row => row.Id == part.RowId)).Select(part => part.RowId),
        ];
        foreach (IQueryable<Guid> search in searches)
        {
            Guid[] ids = await search.OrderBy(id => id).Take(OutboxTable.PageSize).ToArrayAsync(cancel);
            await table.EditAsync(ids, static _ => { }, cancel);
            if (ids.Length > 0)
                return true;
        }

        return false;
    }
}
