using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Remembers the deduplication keys that callers give to their messages.</summary>
/// <remarks>
/// A key is saved with its message, whose id stays random. If that were derived from the key, an inbox would confuse the messages of two
/// databases, or of two copies of one.
/// </remarks>
internal static class CallerKeys
{
    // As long as the mesh remembers a key.
    private static readonly TimeSpan Retention = TimeSpan.FromHours(24);

    /// <summary>Adds a message and its key to a context, unless the context or its database has the key.</summary>
    /// <param name="db">The caller's context.</param>
    /// <param name="message">The new row.</param>
    /// <param name="key">The caller's key.</param>
    /// <param name="mayHaveFormerReplicas">Whether the caller's repetition may reach a replica of version 0.7.0.</param>
    /// <returns>The id of the message that has the key.</returns>
    public static Guid Add(DbContext db, OutboxMessage message, string key, bool mayHaveFormerReplicas)
    {
        // Its hash is stored, so the formula must never change.
        string name = $"{FormerRecords.KeyPrefix}{message.Room}{Tables.Hash($"{message.Network}\n{message.Addressee}\n{message.Topic}\n{key}"):N}";
        Guid hash = Tables.Hash(name);
        List<Guid> stored = [.. db.AllRows<KeyRow>().Where(row => row.Id == hash).Select(row => row.RowId).Concat(FormerRecords.FindKey(db, name))];
        if (TrackedRows.Find<KeyRow, Guid>(db, nameof(KeyRow.Id), hash)?.Entity.RowId is { } earlier)
        {
            if (stored.Count == 0 && WillBeSaved(db, earlier))
                return earlier;

            // A context does not notice a discard, or a commit whose reply was lost, so only the database knows what became of it.
            TrackedRows.Detach(db, earlier);
        }

        if (stored is [var id, ..])
            return id;
        db.Add(new KeyRow { Id = hash, Room = message.Room, RowId = message.Id });
        if (mayHaveFormerReplicas)
            db.Add(FormerRecords.KeyOf(name, message.Id));
        TrackedRows.Add(db, message);
        return message.Id;
    }

    /// <summary>Deletes the keys of messages that have been withdrawn, so that their callers can use them again.</summary>
    public static async Task FreeAsync(DbContext db, List<Guid> messages, CancellationToken cancel)
    {
        await FormerRecords.FreeKeysAsync(db, messages, cancel);
        await db.DeleteAsync(db.AllRows<KeyRow>().Where(row => messages.Contains(row.RowId)), cancel);
    }

    /// <summary>Deletes some expired keys, and gives an expiry to some whose message is finished.</summary>
    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> CleanUpSomeAsync(DbContext db, DateTimeOffset now, CancellationToken cancel)
    {
        IQueryable<KeyRow> keys = db.AllRows<KeyRow>();
        IQueryable<OutboxMessage> unfinished = db.AllRows<OutboxMessage>().Where(OutboxTable.IsUnfinished);
        IQueryable<KeyRow> expired = keys.Where(row => row.ExpiresAt < now);
        IQueryable<KeyRow> undated = keys.Where(row => row.ExpiresAt == null && !unfinished.Any(message => message.Id == row.RowId));
        DateTimeOffset expiry = now + Retention;
        bool hasExpired = await expired.ChangePageAsync(row => row.ExpiresAt, row => row.Id, page => db.DeleteAsync(page, cancel), cancel);
        bool hasUndated = await undated.ChangePageAsync(
            row => row.ExpiresAt, row => row.Id, page => page.ExecuteUpdateAsync(set => set.SetProperty(row => row.ExpiresAt, expiry), cancel),
            cancel);
        bool hasFormer = await FormerRecords.CleanUpKeysAsync(db, now, expiry, cancel);
        return hasExpired || hasUndated || hasFormer;
    }

    // The value of a message from a failed transaction may refer to rows that were rolled back, so the new attempt replaces it.
    private static bool WillBeSaved(DbContext db, Guid id) => TrackedRows.FindUnsaved(db, id) is { } message
        && (message.Transaction is not { } transaction || (!transaction.IsRolledBack(db) && !transaction.HasEndedUnseen(db)));
}
