using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Tells the former senders of a row that it has been discarded or retried, so that each <see cref="QueueSweep"/> finds its copy.</summary>
internal static class Withdrawals
{
    /// <summary>How long a replica may be down, and still learn of a withdrawal.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    /// <summary>Call it before the rows change, so that no crash loses the news.</summary>
    /// <param name="db">A context of the relay, which tracks nothing.</param>
    /// <param name="network">The hash of the rows' network.</param>
    /// <param name="deleted">The rows that are about to be deleted. A retried row needs no tombstone.</param>
    /// <param name="now">The time from which the retention counts.</param>
    /// <param name="cancel">Cancels the statements.</param>
    public static async Task RecordAsync(DbContext db, Guid network, List<Guid> deleted, DateTimeOffset now, CancellationToken cancel)
    {
        IEnumerable<Guid> ids = deleted.Count == 0 ? [Guid.NewGuid()] : deleted.Except(await FindTombstonesAsync(db, deleted, cancel));
        await db.InsertAllAsync([.. ids.Select(id => new WithdrawalRow { Id = id, Network = network, ExpiresAt = now + Retention })], cancel);
    }

    /// <summary>Reads the signals of several networks in one query. A network without withdrawals is left out.</summary>
    public static async Task<Dictionary<Guid, WithdrawalSignal>> ReadSignalsAsync(DbContext db, Guid[] networks, CancellationToken cancel) =>
        await db.AllRows<WithdrawalRow>().Where(row => networks.Contains(row.Network)).GroupBy(row => row.Network)
            .Select(rows => new WithdrawalSignal(rows.Key, rows.Count(), rows.Max(row => row.ExpiresAt)))
            .ToDictionaryAsync(signal => signal.Network, cancel);

    /// <returns>The ids that have a tombstone.</returns>
    public static Task<HashSet<Guid>> FindTombstonesAsync(DbContext db, List<Guid> ids, CancellationToken cancel) =>
        db.AllRows<WithdrawalRow>().Select(row => row.Id).Where(id => ids.Contains(id)).ToHashSetAsync(cancel);

    /// <returns>Whether more may be left.</returns>
    public static Task<bool> CleanUpSomeAsync(DbContext db, DateTimeOffset now, CancellationToken cancel) => db.AllRows<WithdrawalRow>()
        .Where(row => row.ExpiresAt < now).ChangePageAsync(row => row.ExpiresAt, row => row.Id, page => db.DeleteAsync(page, cancel), cancel);
}

/// <summary>Changes with every withdrawal in a network.</summary>
internal sealed record WithdrawalSignal(Guid Network, int Count, DateTimeOffset LastExpiry);
