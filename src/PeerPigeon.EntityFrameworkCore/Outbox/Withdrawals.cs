using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Tells the former senders of a row that it has been discarded or retried, so that each <see cref="QueueSweep"/> finds its copy.</summary>
/// <remarks>
/// A deleted row leaves a tombstone, and each network has a signal whose version changes with every withdrawal. Both are stored as
/// <see cref="CallerKeys"/> are, so that older versions ignore them, and delete them when they have expired.
/// </remarks>
internal static class Withdrawals
{
    /// <summary>How long a replica may be down, and still learn of a withdrawal.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    /// <summary>Call it before the rows change, so that no crash loses the news.</summary>
    /// <param name="db">A context of the relay, which tracks nothing.</param>
    /// <param name="network">The network of the rows.</param>
    /// <param name="deleted">The rows that are about to be deleted. A retried row needs no tombstone.</param>
    /// <param name="now">The time from which the retention counts.</param>
    /// <param name="cancel">Cancels the statements.</param>
    public static async Task RecordAsync(DbContext db, NetworkName network, List<Guid> deleted, DateTimeOffset now, CancellationToken cancel)
    {
        string expiry = CallerKeys.FormatExpiry(now + Retention);
        HashSet<Guid> stored = await FindTombstonesAsync(db, deleted, cancel);
        LeaseRow[] tombstones = [.. deleted.Except(stored).Select(id => new LeaseRow { Network = TombstoneOf(id), Holder = expiry, Version = id })];
        await db.InsertAllAsync(tombstones, cancel);

        // If another instance is first to insert the signal, it has done so after these tombstones.
        string name = SignalOf(network);
        var version = Guid.NewGuid();
        IQueryable<LeaseRow> signal = db.AllRows<LeaseRow>().Where(row => row.Network == name);
        int updated = await signal.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Holder, expiry).SetProperty(row => row.Version, version), cancel);
        if (updated == 0)
            await db.TryInsertAsync(new LeaseRow { Network = name, Holder = expiry, Version = version }, signal, cancel);
    }

    /// <summary>Reads the signals of several networks in one query. A network without withdrawals is left out.</summary>
    public static async Task<Dictionary<NetworkName, Guid>> ReadSignalsAsync(
        DbContext db, IEnumerable<NetworkName> networks, CancellationToken cancel)
    {
        Dictionary<string, NetworkName> byName = networks.Distinct().ToDictionary(SignalOf, StringComparer.Ordinal);
        List<LeaseRow> signals = await ReadAsync(db, [.. byName.Keys], cancel);
        return signals.ToDictionary(signal => byName[signal.Network], signal => signal.Version);
    }

    /// <returns>The ids that have a tombstone.</returns>
    public static async Task<HashSet<Guid>> FindTombstonesAsync(DbContext db, IEnumerable<Guid> ids, CancellationToken cancel)
    {
        List<LeaseRow> tombstones = await ReadAsync(db, [.. ids.Select(TombstoneOf)], cancel);
        return [.. tombstones.Select(tombstone => tombstone.Version)];
    }

    private static async Task<List<LeaseRow>> ReadAsync(DbContext db, List<string> names, CancellationToken cancel) =>
        names.Count == 0 ? [] : await db.AllRows<LeaseRow>().AsNoTracking().Where(row => names.Contains(row.Network)).ToListAsync(cancel);

    private static string TombstoneOf(Guid id) => $"{CallerKeys.Prefix}gone:{id:N}";

    private static string SignalOf(NetworkName network) => $"{CallerKeys.Prefix}sweep:{Tables.Hash(network.WireName):N}";
}
