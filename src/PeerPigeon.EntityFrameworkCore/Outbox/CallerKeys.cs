using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Remembers the deduplication keys that callers give to their messages.</summary>
/// <remarks>
/// A key is a <see cref="LeaseRow"/> that is saved with its message: <c>Version</c> is the id of the message, and <c>Holder</c> the key's expiry.
/// The id stays random. If it were derived from the key, an inbox would confuse the messages of two databases, or of two copies of one.
/// </remarks>
internal static class CallerKeys
{
    public const string Prefix = "key:";

    public static readonly TimeSpan CleanupInterval = TimeSpan.FromMinutes(15);

    // The expiry while the message has a row. Digits of equal length sort alike in every collation.
    private const string Never = "99999999999999";

    // As long as the mesh remembers a key.
    private static readonly TimeSpan Retention = TimeSpan.FromHours(24);

    /// <summary>Adds a message and its key to a context, unless the context or its database has the key.</summary>
    /// <remarks>The key of a room starts with the room's <see cref="RoomRows.Tag"/>, so that it can be deleted with the room.</remarks>
    /// <returns>The id of the message that has the key.</returns>
    public static Guid Add(DbContext db, OutboxMessage message, string key, string? roomTag = null)
    {
        string name = $"{Prefix}{roomTag}{Tables.Hash($"{message.Network}\n{message.Addressee}\n{message.Topic}\n{key}"):N}";
        Guid? stored = db.AllRows<LeaseRow>().Where(row => row.Network == name).Select(row => (Guid?)row.Version).SingleOrDefault();
        message.TransactionId = db.Database.CurrentTransaction?.TransactionId.ToString()
            ?? System.Transactions.Transaction.Current?.TransactionInformation.LocalIdentifier;

        if (FindTracked<LeaseRow, string>(db, nameof(LeaseRow.Network), name) is { } trackedKey)
        {
            EntityEntry<OutboxMessage>? earlier = FindTracked<OutboxMessage, Guid>(db, nameof(OutboxMessage.Id), trackedKey.Entity.Version);
            if (stored is null && IsUnsaved(earlier, message.TransactionId))
                return trackedKey.Entity.Version;

            // A context does not notice a rollback, or a commit whose reply was lost, so only the database knows what became of these.
            trackedKey.State = EntityState.Detached;
            earlier?.State = EntityState.Detached;
        }

        if (stored is { } id)
            return id;
        OutboxColumns.RequireRoom<LeaseRow>(db, nameof(LeaseRow.Network), name);
        db.Add(new LeaseRow { Network = name, Holder = Never, Version = message.Id });
        db.Add(message);
        return message.Id;
    }

    /// <summary>Deletes some expired keys, and gives an expiry to some whose message has left the outbox.</summary>
    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> CleanUpSomeAsync(DbContext db, DateTimeOffset now, CancellationToken cancel)
    {
        IQueryable<LeaseRow> keys = db.AllRows<LeaseRow>().Where(row => row.Network.StartsWith(Prefix));
        if (!await keys.AnyAsync(cancel))
            return false;

        string current = FormatExpiry(now);
        string expiry = FormatExpiry(now + Retention);
        IQueryable<OutboxMessage> messages = db.AllRows<OutboxMessage>();
        IQueryable<LeaseRow> expired = keys.Where(row => row.Holder.CompareTo(current) < 0);
        IQueryable<LeaseRow> undated = keys.Where(row => row.Holder == Never && !messages.Any(message => message.Id == row.Version));
        bool hasExpired = await expired.ChangePageAsync(row => row.Network, row => row.Network, page => db.DeleteAsync(page, cancel), cancel);
        bool hasUndated = await undated.ChangePageAsync(
            row => row.Network, row => row.Network, page => page.ExecuteUpdateAsync(set => set.SetProperty(row => row.Holder, expiry), cancel),
            cancel);
        return hasExpired || hasUndated;
    }

    public static string FormatExpiry(DateTimeOffset time) => time.UtcDateTime.ToString("yyyyMMddHHmmss", CultureInfo.InvariantCulture);

    // The value of a message from a failed transaction may refer to rows that were rolled back, so the new attempt replaces it.
    private static bool IsUnsaved(EntityEntry<OutboxMessage>? message, string? transactionId) =>
        message is { State: EntityState.Added } && (message.Entity.TransactionId is null || message.Entity.TransactionId == transactionId);

    private static EntityEntry<TRow>? FindTracked<TRow, TValue>(DbContext db, string property, TValue value)
        where TRow : class
    {
        // Otherwise each message would scan all tracked entities.
        bool detectsChanges = db.ChangeTracker.AutoDetectChangesEnabled;
        db.ChangeTracker.AutoDetectChangesEnabled = false;
        try
        {
            return db.Set<TRow>().Local.FindEntry(property, value);
        }
        finally
        {
            db.ChangeTracker.AutoDetectChangesEnabled = detectsChanges;
        }
    }
}
