using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Reads and inserts the keys by which one consumer claims some messages, in the transaction of their effect.</summary>
/// <remarks>
/// Up to version 0.7.0, a consumer could have no name, and then knew only the shared key. It may be an older instance of this one, which therefore
/// both honours that key and writes it. A marker beside the shared key tells other named consumers that it does not apply to them.
/// </remarks>
internal abstract class InboxClaim(DbContext db, IEnumerable<InboxEntry> candidates)
{
    /// <summary>Whether the insertion of a key has failed, perhaps because another transaction was first.</summary>
    public bool HasFailed { get; protected set; }

    /// <summary>False if the claim has seen that no keys of its messages' times have been deleted.</summary>
    public bool MayBeBehindHorizon { get; protected set; } = true;

    protected DbContext Db => db;

    /// <summary>All keys of the messages.</summary>
    protected Guid[] Ids { get; } = [.. candidates.SelectMany(entry => entry.Others.Prepend(entry.Own))];

    /// <summary>The keys that the last look at the table has found.</summary>
    protected HashSet<Guid> Stored { get; set; } = [];

    /// <summary>The messages whose own keys this transaction has inserted.</summary>
    protected InboxEntry[] Claimed { get; set; } = [];

    /// <summary>Chooses the quickest way that the database and its model allow. All store the same keys.</summary>
    public static InboxClaim Create(DbContext db, IReadOnlyCollection<InboxEntry> candidates) =>
        candidates.Count <= SqlClaim.MaxMessages && SqlTable.Find<InboxKey>(db) is { } keys && SqlTable.Find<InboxHorizon>(db) is { } horizon
            ? new SqlClaim(db, candidates, keys, horizon)
            : new EntityClaim(db, candidates);

    public bool IsRepetition(InboxEntry entry) => entry.IsDurable && (HasOwnKey(entry) || IsTakenByUnnamed(entry));

    public bool IsTakenByUnnamed(InboxEntry entry) => !entry.BooksAgain && Stored.Contains(entry.Shared) && !Stored.Contains(entry.Marker);

    /// <summary>Finds the keys that are stored.</summary>
    public virtual async Task ReadAsync(CancellationToken cancel)
    {
        Guid[] ids = Ids;
        IQueryable<Guid> found = db.AllRows<InboxKey>().Select(key => key.Id).Where(id => ids.Contains(id));

        // Oracle's MySQL driver waits forever if a deadlock follows a result's first row.
        // The order is irrelevant, but sorting by an expression makes the server lock all rows before it sends one.
        Stored = await found.OrderBy(id => id == Guid.Empty).ToHashSetAsync(cancel);
    }

    /// <summary>Inserts the own keys. Call it before the effect, so that another instance of the consumer waits here.</summary>
    /// <remarks>If that instance was first, the call fails, or its messages count as repetitions afterwards.</remarks>
    /// <param name="entries">At least one durable message. Their keys differ.</param>
    /// <param name="cancel">Cancels the statements.</param>
    public abstract Task ClaimAsync(InboxEntry[] entries, CancellationToken cancel);

    /// <summary>Inserts the shared keys. Call it after the effect, so that a slow consumer does not hold up the others.</summary>
    /// <remarks>It always runs a statement, which fails in an aborted transaction. PostgreSQL would take a COMMIT for a rollback.</remarks>
    /// <returns>False if the transaction has lost its own keys.</returns>
    public abstract Task<bool> TryConfirmAsync(CancellationToken cancel);

    /// <summary>Reads the keys again, and returns whether the claimed ones are still there.</summary>
    public async Task<bool> IsHeldAsync(CancellationToken cancel)
    {
        await ReadAsync(cancel);
        return Array.TrueForAll(Claimed, HasOwnKey);
    }

    /// <summary>After a rollback: whether another transaction has committed a key that this one has not seen.</summary>
    public async Task<bool> WasOvertakenAsync(CancellationToken cancel)
    {
        HashSet<Guid> seen = Stored;
        await ReadAsync(cancel);
        return !Stored.IsSubsetOf(seen);
    }

    private bool HasOwnKey(InboxEntry entry) => Stored.Contains(entry.Own);
}
