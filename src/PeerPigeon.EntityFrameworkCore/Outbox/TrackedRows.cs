using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Adds messages to a context, and takes them out again if they are withdrawn or rolled back before they are saved.</summary>
/// <remarks>A context ignores a rollback. It would save the message of a failed transaction together with that of the next attempt.</remarks>
internal static class TrackedRows
{
    public static void Add(DbContext db, OutboxMessage message)
    {
        message.Transaction = RowTransaction.Of(db);
        db.Add(message);
        if (message.Transaction is null)
            return;

        // Removing the handler first subscribes it only once, however many messages the context gets.
        db.SavingChanges -= DropRolledBack;
        db.SavingChanges += DropRolledBack;
    }

    /// <returns>The message, if the context has not saved it yet; otherwise null.</returns>
    public static OutboxMessage? FindUnsaved(DbContext db, Guid id) =>
        Find<OutboxMessage, Guid>(db, nameof(OutboxMessage.Id), id) is { State: EntityState.Added } entry ? entry.Entity : null;

    public static List<OutboxMessage> FindUnsaved(DbContext db) =>
        [.. EntriesOf(db).Where(entry => entry.State == EntityState.Added).Select(entry => entry.Entity)];

    /// <summary>Whether a context has stored these messages, and tracks no others.</summary>
    public static bool AreOnlySaved(DbContext db, List<OutboxMessage> messages)
    {
        List<EntityEntry<OutboxMessage>> tracked = EntriesOf(db);
        if (tracked.Count != messages.Count)
            return false;
        return tracked.TrueForAll(entry => entry.State == EntityState.Unchanged && messages.Contains(entry.Entity));
    }

    /// <summary>Makes a context forget a message and its key.</summary>
    public static void Detach(DbContext db, Guid id)
    {
        EntityEntry<OutboxMessage>? message = Find<OutboxMessage, Guid>(db, nameof(OutboxMessage.Id), id);
        message?.State = EntityState.Detached;
        EntityEntry<KeyRow>? key = Find<KeyRow, Guid>(db, nameof(KeyRow.RowId), id);
        key?.State = EntityState.Detached;
        EntityEntry<LeaseRow>? formerKey = Find<LeaseRow, Guid>(db, nameof(LeaseRow.Version), id);
        formerKey?.State = EntityState.Detached;
    }

    public static EntityEntry<TRow>? Find<TRow, TValue>(DbContext db, string property, TValue value)
        where TRow : class => WithoutDetection(db, () => db.Set<TRow>().Local.FindEntry(property, value));

    private static List<EntityEntry<OutboxMessage>> EntriesOf(DbContext db) =>
        WithoutDetection(db, () => db.ChangeTracker.Entries<OutboxMessage>().ToList());

    private static void DropRolledBack(object? sender, SavingChangesEventArgs saving)
    {
        var db = (DbContext)sender!;
        OutboxMessage[] unsaved = [.. FindUnsaved(db)];
        if (Array.Find(unsaved, message => message.Transaction?.HasEndedUnseen(db) == true) is { } uncertain)
        {
            throw new InvalidOperationException(
                $"the message on '{uncertain.Topic}' was added in a transaction that has ended outside EF Core, perhaps with a rollback; save "
                + "it before the commit, and call ChangeTracker.Clear() after a rollback");
        }

        if (unsaved.Length == 0)
            return;
        HashSet<object> changes = ChangesOf(db);
        OutboxMessage[] rolledBack = Array.FindAll(unsaved, message => message.Transaction?.IsRolledBack(db) == true);
        bool hasReplacement = rolledBack.Length < unsaved.Length;
        if (!hasReplacement && Array.Find(rolledBack, message => message.Transaction!.Changes?.Overlaps(changes) == true) is { } lost)
        {
            throw new InvalidOperationException(
                $"the changes of a rolled-back transaction would be saved without its message on '{lost.Topic}'; add the message again, or "
                + "call ChangeTracker.Clear() after a rollback");
        }

        Array.ForEach(rolledBack, message => Detach(db, message.Id));
        foreach (OutboxMessage message in unsaved)
            message.Transaction?.Changes = changes;
    }

    private static HashSet<object> ChangesOf(DbContext db) => db.ChangeTracker.Entries()
        .Where(entry => entry.State != EntityState.Unchanged && entry.Entity is not (OutboxMessage or KeyRow or LeaseRow))
        .Select(entry => entry.Entity).ToHashSet(ReferenceEqualityComparer.Instance);

    // Otherwise each search would scan all tracked entities for changes.
    private static T WithoutDetection<T>(DbContext db, Func<T> search)
    {
        bool detectsChanges = db.ChangeTracker.AutoDetectChangesEnabled;
        db.ChangeTracker.AutoDetectChangesEnabled = false;
        try
        {
            return search();
        }
        finally
        {
            db.ChangeTracker.AutoDetectChangesEnabled = detectsChanges;
        }
    }
}
