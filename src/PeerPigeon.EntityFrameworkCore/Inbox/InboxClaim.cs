using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The keys by which one consumer claims one message, in the transaction of its effect.</summary>
/// <remarks>
/// An unnamed consumer knows only the shared key. It may be an older instance of a named one, so a named consumer both honours that key and
/// writes it. A marker beside the shared key tells other named consumers that it does not apply to them.
/// </remarks>
internal sealed class InboxClaim(DbContext db, Guid shared, string? consumer, DateTimeOffset createdAt)
{
    private readonly Guid _own = consumer is null ? shared : InboxKey.OfConsumer(shared, consumer);
    private readonly Guid _marker = InboxKey.MarkerOf(shared);
    private List<Guid> _stored = [];

    public bool HasOwnKey => _stored.Contains(_own);

    /// <summary>Whether this consumer is named, and an unnamed one has handled the message.</summary>
    public bool IsTakenByUnnamed => consumer is not null && _stored.Contains(shared) && !_stored.Contains(_marker);

    /// <summary>Whether the insertion of a key has failed, perhaps because another transaction was first.</summary>
    public bool HasFailed { get; private set; }

    public DateTimeOffset CreatedAt => createdAt;

    public async Task ReadAsync(CancellationToken cancel)
    {
        Guid[] ids = [_own, shared, _marker];
        _stored = await db.AllRows<InboxKey>().Select(key => key.Id).Where(id => ids.Contains(id)).ToListAsync(cancel);
    }

    /// <summary>Call it before the effect, so that another instance of the consumer waits here for the end of this transaction.</summary>
    public Task InsertOwnKeyAsync(CancellationToken cancel) => InsertAsync([_own], cancel);

    /// <summary>Call it after the effect, so that a slow consumer does not hold up the others.</summary>
    public async Task InsertSharedKeyAsync(CancellationToken cancel)
    {
        if (_stored.Contains(shared))
            return;
        try
        {
            await InsertAsync(_stored.Contains(_marker) ? [shared] : [shared, _marker], cancel);
        }
        catch (DbUpdateException error) when (db.Database.AutoSavepointsEnabled && !SqlErrors.IsConflict(error))
        {
            // EF Core has returned to its savepoint, so the effect need not run again.
            await ReadAsync(cancel);
            if (!HasOwnKey || !_stored.Contains(shared))
                throw;
            HasFailed = false;
        }
    }

    /// <summary>After a rollback: whether another transaction has committed a key that this one has not seen.</summary>
    public async Task<bool> WasOvertakenAsync(CancellationToken cancel)
    {
        List<Guid> seen = _stored;
        await ReadAsync(cancel);
        return _stored.Except(seen).Any();
    }

    private async Task InsertAsync(Guid[] ids, CancellationToken cancel)
    {
        db.AddRange(ids.Select(id => new InboxKey { Id = id, CreatedAt = createdAt }));
        HasFailed = true;
        await db.SaveChangesAsync(cancel);
        HasFailed = false;
    }
}
