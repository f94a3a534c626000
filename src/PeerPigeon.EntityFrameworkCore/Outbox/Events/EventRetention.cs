using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Applies the longest <see cref="MeshOutboxOptions.KeepEvents"/> of a database's instances to all, so that none causes a gap.</summary>
internal static class EventRetention
{
    /// <summary>How long a retention outlasts the instances that have it.</summary>
    public static readonly TimeSpan Validity = TimeSpan.FromDays(1);

    /// <summary>Stores an instance's retention, and deletes some events that are older, unless another instance has a longer one.</summary>
    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> ApplyAsync(DbContext db, TimeSpan retention, DateTimeOffset now, CancellationToken cancel)
    {
        long? milliseconds = (long)retention.TotalMilliseconds;
        DateTimeOffset? validUntil = now + Validity;
        int stored = await db.AllRows<DatabaseRow>()
            .Where(row => row.Retention == null || row.Retention <= milliseconds || row.RetentionValidUntil <= now)
            .ExecuteUpdateAsync(
                set => set.SetProperty(row => row.Retention, milliseconds).SetProperty(row => row.RetentionValidUntil, validUntil), cancel);
        if (stored == 0)
            return false;

        DateTimeOffset limit = now - retention;
        return await db.AllRows<OutboxMessage>().Where(row => row.State == OutboxState.Handled && row.CreatedAt < limit)
            .ChangePageAsync(row => row.CreatedAt, row => row.Sequence, page => db.DeleteAsync(page, cancel), cancel);
    }
}
