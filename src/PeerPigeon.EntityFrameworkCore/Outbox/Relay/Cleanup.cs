using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Deletes what has expired in one database, and converts what replicas of an earlier version have left, at intervals.</summary>
internal sealed class Cleanup(Maintenance maintenance, OutboxEnvironment environment)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(15);

    private readonly Dictionary<MaintenanceTask, long> _completeAsOf = [];

    private TimeProvider Time => environment.Time;

    /// <summary>Does a page of each task that is due.</summary>
    public async Task RunAsync(DbContext db, CancellationToken stop)
    {
        await RunIfDueAsync(MaintenanceTask.DeleteExpiredKeys, DeleteKeysAsync);
        await RunIfDueAsync(MaintenanceTask.ConvertFormerRows, ConvertAsync);

        // Without the option nothing is deleted, because it may only be missing at this replica.
        if (environment.Options.KeepEvents is not null)
            await RunIfDueAsync(MaintenanceTask.DeleteKeptEvents, DeleteEventsAsync);

        Task RunIfDueAsync(MaintenanceTask task, Func<DbContext, CancellationToken, Task<bool>> runSome)
        {
            bool isDue = !_completeAsOf.TryGetValue(task, out long last) || Time.GetElapsedTime(last) >= Interval;
            return isDue ? maintenance.RunWholeAsync(task, db, RunSomeAsync, stop) : Task.CompletedTask;

            async Task RunSomeAsync()
            {
                // What expires while the task runs is left for the next run, so the interval counts from the start.
                long startedAt = Time.GetTimestamp();
                if (!await runSome(db, stop))
                    _completeAsOf[task] = startedAt;
            }
        }
    }

    private async Task<bool> DeleteKeysAsync(DbContext db, CancellationToken stop)
    {
        bool hasMoreKeys = await CallerKeys.CleanUpSomeAsync(db, Time.GetUtcNow(), stop);
        return await Withdrawals.CleanUpSomeAsync(db, Time.GetUtcNow(), stop) || hasMoreKeys;
    }

    private static async Task<bool> ConvertAsync(DbContext db, CancellationToken stop)
    {
        await FormerRecords.MoveNewsAsync(db, stop);
        return await FormerMessages.ConvertSomeAsync(db, stop);
    }

    private Task<bool> DeleteEventsAsync(DbContext db, CancellationToken stop) =>
        EventRetention.ApplyAsync(db, environment.Options.KeepEvents!.Value, Time.GetUtcNow(), stop);
}
