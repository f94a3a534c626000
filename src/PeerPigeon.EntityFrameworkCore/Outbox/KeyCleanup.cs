using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Deletes the expired <see cref="CallerKeys"/> of one database at intervals.</summary>
internal sealed class KeyCleanup(Maintenance maintenance, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(15);

    private long? _cleanedAt;

    /// <returns>Whether more work is ready.</returns>
    public async Task<bool> RunIfDueAsync(DbContext db, CancellationToken stop)
    {
        bool isDue = _cleanedAt is not { } last || time.GetElapsedTime(last) >= Interval;
        return isDue && await maintenance.RunAsync(MaintenanceTask.DeleteExpiredKeys, db, () => CleanUpSomeAsync(db, stop), stop);
    }

    private async Task<bool> CleanUpSomeAsync(DbContext db, CancellationToken stop)
    {
        bool hasMore = await CallerKeys.CleanUpSomeAsync(db, time.GetUtcNow(), stop);
        _cleanedAt = hasMore ? null : time.GetTimestamp();
        return hasMore;
    }
}
