using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Asks the holder of the lease to retry or discard rows. Any instance can do so.</summary>
internal static class RowRequests
{
    /// <summary>Retries those of some rows that have failed, at least for one subscriber.</summary>
    /// <param name="db">Their context.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="renewedAt">Their new creation time; null to keep it.</param>
    /// <param name="payload">Their new value; null to keep it.</param>
    /// <param name="cancel">Cancels the update.</param>
    /// <returns>Their number.</returns>
    public static Task<int> RetryAsync(
        DbContext db, IQueryable<OutboxMessage> rows, DateTimeOffset? renewedAt, byte[]? payload, CancellationToken cancel)
    {
        IQueryable<DeliveryRow> failedParts = db.AllRows<DeliveryRow>().Where(part => part.State == DeliveryState.Failed);
        IQueryable<OutboxMessage> failed = rows.Where(row => row.State == OutboxState.Failed
            || (row.State == OutboxState.Enqueued && row.Error != null && failedParts.Any(part => part.RowId == row.Id)));
        return failed.ExecuteUpdateAsync(
            set =>
            {
                set.SetProperty(row => row.State, OutboxState.Retrying).SetProperty(row => row.Error, (string?)null)
                    .SetProperty(row => row.Retries, row => row.Retries + 1);
                if (renewedAt is { } now)
                    set.SetProperty(row => row.CreatedAt, now);
                if (payload is not null)
                    set.SetProperty(row => row.Payload, payload);
            },
            cancel);
    }

    /// <summary>Discards rows, and frees their deduplication keys.</summary>
    /// <param name="db">Their context.</param>
    /// <param name="rows">The rows that may be discarded.</param>
    /// <param name="ids">Those of them that are meant.</param>
    /// <param name="cancel">Cancels the statements.</param>
    /// <returns>Their number.</returns>
    public static async Task<int> DiscardAsync(DbContext db, IQueryable<OutboxMessage> rows, List<Guid> ids, CancellationToken cancel)
    {
        int count = await rows.Where(row => ids.Contains(row.Id))
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.State, OutboxState.Discarding), cancel);

        // If some were spared, the relay frees the keys of the others.
        if (count == ids.Count)
            await CallerKeys.FreeAsync(db, ids, cancel);
        return count;
    }
}
