using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Elects the one instance that sends the rows of a network. It only avoids repetitions: two holders at once lose nothing.</summary>
/// <remarks>
/// The holder keeps changing the version, and another instance takes over after it has seen one version for the whole timeout. No wall clocks
/// are compared, so they may be wrong.
/// </remarks>
internal sealed class OutboxLease(NetworkName network, PeerId self, TimeSpan timeout, TimeProvider time)
{
    private readonly string _self = self.ToString();
    private (string Holder, Guid Version)? _seen;
    private long _seenAt;
    private bool _isHeld, _wasHeld;

    public NetworkName Network => network;

    /// <summary>Reads the lease.</summary>
    /// <returns>Whether this instance has held it without an interruption.</returns>
    public async Task<bool> ObserveAsync(DbContext db, CancellationToken cancel)
    {
        var stored = await RowOf(db).Select(row => new { row.Holder, row.Version }).SingleOrDefaultAsync(cancel);
        (string, Guid)? current = stored is null ? null : (stored.Holder, stored.Version);
        if (current != _seen)
            (_seen, _seenAt, _isHeld) = (current, time.GetTimestamp(), false);
        return _isHeld;
    }

    /// <summary>Renews or acquires the lease that was just observed.</summary>
    public async Task<bool> TryHoldAsync(DbContext db, CancellationToken cancel)
    {
        TimeSpan age = time.GetElapsedTime(_seenAt);
        if (_isHeld && age < timeout / 3)
            return true;

        // A restarted holder need not wait. That applies only once, or two clones of a state directory would keep displacing each other.
        if (!_isHeld && _seen is { Holder: var holder } && age < timeout && (holder != _self || _wasHeld))
            return false;

        var next = Guid.NewGuid();
        _isHeld = _seen is { Version: var version }
            ? await RowOf(db).Where(row => row.Version == version)
                .ExecuteUpdateAsync(set => set.SetProperty(row => row.Holder, _self).SetProperty(row => row.Version, next), cancel) > 0
            : await db.TryInsertAsync(new LeaseRow { Network = network.WireName, Holder = _self, Version = next }, RowOf(db), cancel);
        if (_isHeld)
            (_seen, _seenAt, _wasHeld) = ((_self, next), time.GetTimestamp(), true);
        return _isHeld;
    }

    private IQueryable<LeaseRow> RowOf(DbContext db)
    {
        string name = network.WireName;
        return db.Set<LeaseRow>().Where(row => row.Network == name);
    }
}

/// <summary>The row of an <see cref="OutboxLease"/>.</summary>
internal class LeaseRow
{
    public required string Network { get; init; }

    public required string Holder { get; init; }

    public Guid Version { get; init; }
}
