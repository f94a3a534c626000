using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Deletes old keys, and recognizes the messages whose keys may have been deleted.</summary>
/// <remarks>
/// The horizon is raised before keys are deleted, and never lowered. No message therefore runs twice because a clock was wrong, or because
/// instances have different retentions.
/// </remarks>
internal sealed class InboxRetention(TimeSpan retention, TimeProvider time)
{
    public static readonly TimeSpan CleanupInterval = TimeSpan.FromMinutes(15);

    // The span of keys that one cleanup deletes. A machine that runs an hour a day keeps up.
    private static readonly TimeSpan MaxStep = TimeSpan.FromHours(6);

    public TimeProvider Time => time;

    /// <summary>Why a message without a stored key must not run; null if it may. Call it after the claim.</summary>
    public async Task<string?> RefuseAsync(DbContext db, InboxClaim claim, DateTimeOffset createdAt, CancellationToken cancel)
    {
        const string Remedy = "check both clocks and whether it has had its effect, and then retry it as a renewed message: "
            + "MeshOutbox.RetryAsync(db, id, renew: true) at the sender";
        DateTimeOffset now = time.GetUtcNow();
        if (now - createdAt > retention)
            return $"it was created at {createdAt:u}, which at {now:u} is beyond the inbox's retention of {retention.TotalDays:0} days; {Remedy}";
        return claim.MayBeBehindHorizon && await db.AllRows<InboxHorizon>().AnyAsync(horizon => horizon.DeletedThrough >= createdAt, cancel)
            ? $"it was created at {createdAt:u}, and the inbox has deleted the keys of that time; {Remedy}"
            : null;
    }

    public async Task CleanUpAsync(DbContext db, CancellationToken cancel)
    {
        IQueryable<InboxKey> keys = db.AllRows<InboxKey>();
        IQueryable<DateTimeOffset?> times = keys.Select(key => (DateTimeOffset?)key.CreatedAt);
        if (await times.MinAsync(cancel) is not { } oldest || await times.MaxAsync(cancel) is not { } newest)
            return;

        // The senders' clocks have to agree that the retention has passed, so a wrong local clock deletes nothing early.
        TimeSpan overdue = Min(time.GetUtcNow() - oldest, newest - oldest) - retention;
        if (overdue <= TimeSpan.Zero)
            return;
        DateTimeOffset limit = oldest + Min(overdue, MaxStep);
        if (await times.Where(createdAt => createdAt < limit).MaxAsync(cancel) is not { } last)
            return;

        await RaiseHorizonAsync(db, last, cancel);
        await db.DeleteInPagesAsync(keys.Where(key => key.CreatedAt <= last), key => key.CreatedAt, key => key.Id, cancel);
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private static async Task RaiseHorizonAsync(DbContext db, DateTimeOffset to, CancellationToken cancel)
    {
        IQueryable<InboxHorizon> horizon = db.AllRows<InboxHorizon>();
        if (await horizon.AnyAsync(cancel) || !await db.TryInsertAsync(new InboxHorizon { DeletedThrough = to }, horizon, cancel))
            await horizon.Where(row => row.DeletedThrough < to).ExecuteUpdateAsync(set => set.SetProperty(row => row.DeletedThrough, to), cancel);
    }
}

/// <summary>The single row that has the creation time of the newest key that was ever deleted.</summary>
internal class InboxHorizon
{
    public int Id { get; init; } = 1;

    public DateTimeOffset DeletedThrough { get; init; }
}
