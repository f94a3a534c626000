using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Elects the one instance that sends the rows of a network. It only avoids repetitions: two holders at once lose nothing.</summary>
/// <remarks>
/// The holder keeps changing the version, and another instance takes over after it has seen one version for the whole timeout. No wall clocks
/// are compared, so they may be wrong. A holder that has lost its links offers the lease to any instance that has one. It does not release
/// the lease, because it may be the only instance, and can still send to itself.
/// </remarks>
internal sealed class OutboxLease(NetworkName network, PeerId self, TimeSpan timeout, TimeProvider time)
{
    /// <summary>The holder of a lease that any instance can take at once.</summary>
    public const string Nobody = "nobody";

    private const string OfferPrefix = "off:";

    private readonly string _self = self.ToString();

    // It is no longer than an id, so it fits the same column.
    private readonly string _offer = OfferPrefix + self.ToString()[OfferPrefix.Length..];
    private long _linkedAt = time.GetTimestamp();
    private (string Holder, Guid Version)? _seen;
    private long _seenAt, _readAt;
    private bool _isHeld, _wasHeld, _isLinked, _isFenced;

    /// <summary>Whether the stored holder is this peer, perhaps from an earlier run.</summary>
    public bool NamesThisPeer => _seen?.Holder == _self || _seen?.Holder == _offer;

    // A former holder may have left its fence.
    private bool MayBeFenced => _isFenced || !_isHeld;

    /// <summary>Whether the lease was read within some time, and no other instance may have taken it since.</summary>
    public bool IsSafelyHeld(TimeSpan readWithin)
    {
        bool isFresh = time.GetElapsedTime(_readAt) < readWithin && time.GetElapsedTime(_seenAt) < timeout / 3;
        return _isHeld && _seen?.Holder == _self && isFresh;
    }

    /// <summary>Notes whether this instance has a link in the network.</summary>
    public void SetLinked(bool isLinked)
    {
        _isLinked = isLinked;
        if (isLinked)
            _linkedAt = time.GetTimestamp();
    }

    /// <summary>Reads the lease.</summary>
    /// <returns>Whether this instance has held it without an interruption.</returns>
    public async Task<bool> ObserveAsync(DbContext db, CancellationToken cancel)
    {
        var stored = await RowOf(db).Select(row => new { row.Holder, row.Version }).SingleOrDefaultAsync(cancel);
        _readAt = time.GetTimestamp();
        (string, Guid)? current = stored is null ? null : (stored.Holder, stored.Version);
        if (current != _seen)
        {
            _seen = current;
            _seenAt = time.GetTimestamp();
            _isHeld = false;
        }

        return _isHeld;
    }

    /// <summary>Renews or acquires the lease that was just observed.</summary>
    public async Task<bool> TryHoldAsync(DbContext db, CancellationToken cancel)
    {
        // A takeover sends the waiting rows again, which a short outage is not worth.
        bool isOffline = !_isLinked && time.GetElapsedTime(_linkedAt) >= timeout / 3;
        string holder = isOffline ? _offer : _self;
        TimeSpan age = time.GetElapsedTime(_seenAt);
        if (_isHeld && age < timeout / 3 && _seen?.Holder == holder)
            return true;
        if (!_isHeld && !IsAvailable(age))
            return false;

        OutboxColumns.RequireRoom<LeaseRow>(db, nameof(LeaseRow.Holder), holder);
        LeaseRow next = new() { Network = network.WireName, Holder = holder, Version = Guid.NewGuid() };
        (_isHeld, _isFenced) = _seen switch
        {
            null => (await db.TryInsertAsync(next, RowOf(db), cancel), false),
            { Version: var version } when MayBeFenced => await ReplaceWithFenceAsync(db, version, next, cancel),
            { Version: var version } => (await ReplaceAsync(db, version, next, cancel), false),
        };
        if (!_isHeld)
            return false;
        _seen = (holder, next.Version);
        _seenAt = time.GetTimestamp();
        _wasHeld = true;
        return true;
    }

    /// <summary>Adds the <see cref="FenceRow"/>. It fails if another instance has taken the lease.</summary>
    public async Task FenceAsync(DbContext db, CancellationToken cancel)
    {
        if (_isFenced)
            return;
        await db.TryInsertAsync(new FenceRow { Network = network.WireName, Version = _seen!.Value.Version }, FenceOf(db), cancel);
        _isFenced = true;
    }

    /// <summary>Lets another instance take over at once.</summary>
    public async Task ReleaseAsync(DbContext db, CancellationToken cancel)
    {
        // A convention may have turned the cascading deletion off.
        IQueryable<LeaseRow> own = OwnRowOf(db);
        if (MayBeFenced)
            await db.DeleteAsync(FenceOf(db).Where(fence => own.Any(row => row.Version == fence.Version)), cancel);
        await db.DeleteAsync(own, cancel);
    }

    /// <summary>Lets another instance take over at once, but keeps the row and its fence, because events still have deliveries.</summary>
    public Task VacateAsync(DbContext db, CancellationToken cancel) =>
        OwnRowOf(db).ExecuteUpdateAsync(set => set.SetProperty(row => row.Holder, Nobody), cancel);

    private async Task<bool> ReplaceAsync(DbContext db, Guid version, LeaseRow next, CancellationToken cancel) =>
        await RowOf(db).Where(row => row.Version == version).ExecuteUpdateAsync(
            set => set.SetProperty(row => row.Holder, next.Holder).SetProperty(row => row.Version, next.Version), cancel) > 0;

    private async Task<(bool IsHeld, bool IsFenced)> ReplaceWithFenceAsync(DbContext db, Guid version, LeaseRow next, CancellationToken cancel)
    {
        bool isHeld = false, isFenced = false;
        await db.InTransactionAsync(MoveFenceAsync, cancel);
        return (isHeld, isFenced);

        async Task MoveFenceAsync(CancellationToken token)
        {
            isFenced = await db.DeleteAsync(FenceOf(db).Where(fence => fence.Version == version), token) > 0;
            isHeld = await ReplaceAsync(db, version, next, token);
            if (isFenced)
                await db.InsertAllAsync([new FenceRow { Network = next.Network, Version = next.Version }], token);
        }
    }

    private bool IsAvailable(TimeSpan age)
    {
        if (_seen is not { Holder: var holder } || holder == Nobody || age >= timeout)
            return true;
        if (_isLinked && holder.StartsWith(OfferPrefix, StringComparison.Ordinal))
            return true;

        // A restarted holder need not wait. That applies only once, or two clones of a state directory would keep displacing each other.
        return NamesThisPeer && !_wasHeld;
    }

    private IQueryable<LeaseRow> RowOf(DbContext db)
    {
        string name = network.WireName;
        return db.AllRows<LeaseRow>().Where(row => row.Network == name);
    }

    private IQueryable<LeaseRow> OwnRowOf(DbContext db) => RowOf(db).Where(row => row.Holder == _self || row.Holder == _offer);

    private IQueryable<FenceRow> FenceOf(DbContext db)
    {
        string name = network.WireName;
        return db.AllRows<FenceRow>().Where(row => row.Network == name);
    }
}
