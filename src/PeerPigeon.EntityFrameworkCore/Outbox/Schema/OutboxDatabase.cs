using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Makes a database ready for a sender.</summary>
internal static class OutboxDatabase
{
    /// <summary>Extends its tables, and converts what earlier releases have stored. Each step can be repeated after a crash.</summary>
    /// <returns>Its <see cref="DatabaseRow.RandomId"/>.</returns>
    /// <exception cref="InvalidOperationException">The tables or a migration are missing.</exception>
    public static async Task<Guid> OpenAsync(DbContext db, CancellationToken cancel)
    {
        // The check of the tables is synchronous, and should not also block a thread while a database is unreachable.
        await db.Database.OpenConnectionAsync(cancel);
        try
        {
            if (OutboxSchema.Require(db) == SchemaState.Missing)
            {
                throw new InvalidOperationException(
                    $"the database of {db.GetType().Name} has no table PeerPigeonOutbox; apply its migrations, or call Database.EnsureCreated()");
            }

            await FormerRecords.MoveNewsAsync(db, cancel);
            await FormerMessages.ConvertAllAsync(db, cancel);
            return await ReadIdAsync(db, cancel);
        }
        finally
        {
            await db.Database.CloseConnectionAsync();
        }
    }

    private static async Task<Guid> ReadIdAsync(DbContext db, CancellationToken cancel)
    {
        IQueryable<DatabaseRow> stored = db.AllRows<DatabaseRow>();
        while (true)
        {
            if (await stored.Select(row => (Guid?)row.RandomId).SingleOrDefaultAsync(cancel) is { } id)
                return id;
            await db.TryInsertAsync(new DatabaseRow { RandomId = Guid.NewGuid() }, stored, cancel);
        }
    }
}
