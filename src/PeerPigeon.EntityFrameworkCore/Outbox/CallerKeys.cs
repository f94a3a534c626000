using System.Globalization;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Remembers the deduplication keys that callers give to their messages.</summary>
/// <remarks>
/// A key is a <see cref="LeaseRow"/> that is saved with its message: <c>Version</c> is the id of the message, and <c>Holder</c> the key's expiry.
/// The id stays random. If it were derived from the key, an inbox would confuse the messages of two databases, or of two copies of one.
/// </remarks>
internal static class CallerKeys
{
    public const string Prefix = "key:";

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
        if (TrackedRows.Find<LeaseRow, string>(db, nameof(LeaseRow.Network), name)?.Entity.Version is { } earlier)
        {
            if (stored is null && WillBeSaved(db, earlier))
                return earlier;

            // A context does not notice a discard, or a commit whose reply was lost, so only the database knows what became of it.
            TrackedRows.Detach(db, earlier);
        }

        if (stored is { } id)
            return id;
        OutboxColumns.RequireRoom<LeaseRow>(db, nameof(LeaseRow.Network), name);
        db.Add(new LeaseRow { Network = name, Holder = Never, Version = message.Id });
        TrackedRows.Add(db, message);
        return message.Id;
    }

    /// <summary>Deletes the keys of messages that have been withdrawn, so that their callers can use them again.</summary>
    public static Task FreeAsync(DbContext db, List<Guid> messages, CancellationToken cancel) => db.DeleteInPagesAsync(
        db.AllRows<LeaseRow>().Where(row => row.Holder == Never && messages.Contains(row.Version)), row => row.Network, row => row.Network, cancel);

    /// <summary>Deletes some expired keys, and gives an expiry to some whose message has left the outbox.</summary>
    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> CleanUpSomeAsync(DbContext db, DateTimeOffset now, CancellationToken cancel)
    {
        IQueryable<LeaseRow> keys = db.AllRows<LeaseRow>().WithPrefix(Prefix);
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
    private static bool WillBeSaved(DbContext db, Guid id) => TrackedRows.FindUnsaved(db, id) is { } message
        && (message.Transaction is not { } transaction || (!transaction.IsRolledBack(db) && !transaction.HasEndedUnseen(db)));
}
