using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Changes when a row of a network is added or deleted, gets another state, or becomes due.</summary>
internal sealed record RowSummary(int Count, long LastSequence, long SumOfStates, bool IsLeased, bool HasDue);

/// <summary>The query of an <see cref="OutboxPoller"/>.</summary>
/// <remarks>
/// A large table is mostly the backlog of a subscriber, which would cost each replica a scan for each poll. Most polls then leave out the events
/// whose subscribers are selected. The lease of their network stands for them, because it stays until they are finished.
/// </remarks>
internal sealed class RowSummaries(OutboxEnvironment environment)
{
    private const int LargeTable = 2000, RetryDelaysPerScan = 3;

    private long _scannedAt;
    private bool _isLarge;

    /// <param name="db">A context of the database.</param>
    /// <param name="networks">The wire names of the senders' networks.</param>
    /// <param name="cancel">Cancels the queries.</param>
    /// <returns>The summaries of the networks that have rows, or may have some.</returns>
    public async Task<Dictionary<string, RowSummary>> ReadAsync(DbContext db, string[] networks, CancellationToken cancel)
    {
        bool isScanFresh = environment.Time.GetElapsedTime(_scannedAt) < RetryDelaysPerScan * environment.Options.RetryDelay;
        if (_isLarge && isScanFresh)
            return await ReadWithoutBacklogsAsync(db, networks, cancel);

        Dictionary<string, RowSummary> all = await SummarizeAsync(db, db.AllRows<OutboxMessage>().Where(OutboxTable.IsUnfinished), cancel);
        _scannedAt = environment.Time.GetTimestamp();
        _isLarge = all.Values.Sum(summary => summary.Count) >= LargeTable;
        return all;
    }

    private async Task<Dictionary<string, RowSummary>> ReadWithoutBacklogsAsync(DbContext db, string[] networks, CancellationToken cancel)
    {
        Dictionary<string, RowSummary> found = await SummarizeAsync(db, db.AllRows<OutboxMessage>().Where(row => row.IsSelected == null), cancel);
        var leases = await db.AllRows<LeaseRow>().Where(lease => networks.Contains(lease.Network))
            .Select(lease => new { lease.Network, IsHeld = lease.Holder != OutboxLease.Nobody }).ToListAsync(cancel);
        foreach (var lease in leases)
            found.TryAdd(lease.Network, new RowSummary(Count: 0, LastSequence: 0, SumOfStates: 0, lease.IsHeld, HasDue: false));
        return found;
    }

    // The states are added up here, because a convention may store them as text.
    private async Task<Dictionary<string, RowSummary>> SummarizeAsync(DbContext db, IQueryable<OutboxMessage> counted, CancellationToken cancel)
    {
        DateTimeOffset now = environment.Time.GetUtcNow();
        IQueryable<LeaseRow> leases = db.AllRows<LeaseRow>().Where(lease => lease.Holder != OutboxLease.Nobody);
        IQueryable<OutboxMessage> due = db.AllRows<OutboxMessage>().Where(row => row.State == OutboxState.Scheduled && row.CreatedAt <= now);
        var groups = await counted.GroupBy(row => new { row.Network, row.State })
            .Select(rows => new
            {
                rows.Key.Network, rows.Key.State, Count = rows.Count(), LastSequence = rows.Max(row => row.Sequence),
                IsLeased = leases.Any(lease => lease.Network == rows.Key.Network), HasDue = due.Any(row => row.Network == rows.Key.Network),
            })
            .ToListAsync(cancel);
        return groups.GroupBy(group => group.Network, StringComparer.Ordinal).ToDictionary(
            network => network.Key,
            network => new RowSummary(
                network.Sum(group => group.Count), network.Max(group => group.LastSequence), network.Sum(group => group.Count * (long)group.State),
                network.First().IsLeased, network.First().HasDue),
            StringComparer.Ordinal);
    }
}
