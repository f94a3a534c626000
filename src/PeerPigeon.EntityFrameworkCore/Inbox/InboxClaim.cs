using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Reads and inserts the keys by which one consumer claims some messages, in the transaction of their effect.</summary>
/// <remarks>
/// An unnamed consumer knows only the shared key. It may be an older instance of a named one, so a named consumer both honours that key and
/// writes it. A marker beside the shared key tells other named consumers that it does not apply to them.
/// </remarks>
internal sealed class InboxClaim(DbContext db, IEnumerable<InboxEntry> candidates)
{
    private readonly Guid[] _ids = [.. candidates.SelectMany(entry => (Guid[])[entry.Own, entry.Shared, entry.Marker])];
    private HashSet<Guid> _stored = [];
    private InboxEntry[] _claimed = [];

    /// <summary>Whether the last read has found every key of <see cref="InsertOwnKeysAsync"/>.</summary>
    public bool IsHeld => Array.TrueForAll(_claimed, HasOwnKey);

    /// <summary>Whether the insertion of a key has failed, perhaps because another transaction was first.</summary>
    public bool HasFailed { get; private set; }

    public bool HasOwnKey(InboxEntry entry) => _stored.Contains(entry.Own);

    /// <summary>Whether this consumer is named, and an unnamed one has handled the message.</summary>
    public bool IsTakenByUnnamed(InboxEntry entry) => entry.Own != entry.Shared && _stored.Contains(entry.Shared) && !_stored.Contains(entry.Marker);

    public async Task ReadAsync(CancellationToken cancel)
    {
        Guid[] ids = _ids;
        _stored = await db.AllRows<InboxKey>().Select(key => key.Id).Where(id => ids.Contains(id)).ToHashSetAsync(cancel);
    }

    /// <summary>Call it before the effect, so that another instance of the consumer waits here for the end of this transaction.</summary>
    public Task InsertOwnKeysAsync(IEnumerable<InboxEntry> entries, CancellationToken cancel)
    {
        _claimed = [.. entries];
        return InsertAsync(Array.ConvertAll(_claimed, entry => entry.RowOf(entry.Own)), cancel);
    }

    /// <summary>Call it after the effect, so that a slow consumer does not hold up the others.</summary>
    public async Task InsertSharedKeysAsync(CancellationToken cancel)
    {
        InboxKey[] missing = FindMissingKeys();
        try
        {
            await InsertAsync(missing, cancel);
        }
        catch (DbUpdateException error) when (db.Database.AutoSavepointsEnabled && !SqlErrors.IsConflict(error))
        {
            // EF Core has returned to its savepoint, so the effect need not run again.
            await ReadAsync(cancel);
            if (!IsHeld || FindMissingKeys().Length >= missing.Length)
                throw;
            foreach (InboxKey key in missing)
                db.Entry(key).State = EntityState.Detached;
            HasFailed = false;
            await InsertSharedKeysAsync(cancel);
        }
    }

    /// <summary>After a rollback: whether another transaction has committed a key that this one has not seen.</summary>
    public async Task<bool> WasOvertakenAsync(CancellationToken cancel)
    {
        HashSet<Guid> seen = _stored;
        await ReadAsync(cancel);
        return !_stored.IsSubsetOf(seen);
    }

    private InboxKey[] FindMissingKeys() =>
    [
        .. _claimed.Where(entry => !_stored.Contains(entry.Shared))
            .SelectMany(entry => (InboxKey[])[entry.RowOf(entry.Shared), entry.RowOf(entry.Marker)])
            .Where(key => !_stored.Contains(key.Id)),
    ];

    private async Task InsertAsync(InboxKey[] keys, CancellationToken cancel)
    {
        if (keys.Length == 0)
            return;
        db.Set<InboxKey>().AddRange(keys);
        HasFailed = true;
        await db.SaveChangesAsync(cancel);
        HasFailed = false;
    }
}
