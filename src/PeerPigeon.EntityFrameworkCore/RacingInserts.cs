using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Inserts rows that several instances may insert at once, such as a lease.</summary>
/// <remarks>Losing that race is ordinary, but EF Core logs every failed statement as an error. Where the provider can, none fails.</remarks>
internal static class RacingInserts
{
    // SQLite binds many parameters slowly.
    private const int RowsPerInsert = 50;

    /// <summary>Inserts a row outside a transaction. It returns false if another instance has just inserted <paramref name="existing"/>.</summary>
    public static Task<bool> TryInsertAsync<TRow>(this DbContext db, TRow row, IQueryable<TRow> existing, CancellationToken cancel)
        where TRow : class => SqlTable.Find<TRow>(db) is { } table
        ? db.Database.CreateExecutionStrategy().ExecuteAsync(token => InsertUnlessPresentAsync(db, table, [row], token), cancel)
        : SaveAsync(db, row, existing, cancel);

    /// <summary>Inserts rows that are not stored yet. If another instance inserts one of them first, it may fail, and can be repeated.</summary>
    public static async Task InsertAllAsync<TRow>(this DbContext db, IReadOnlyCollection<TRow> rows, CancellationToken cancel)
        where TRow : class
    {
        if (SqlTable.Find<TRow>(db) is not { } table)
        {
            await SaveAllAsync(db, rows, cancel);
            return;
        }

        foreach (TRow[] some in rows.Chunk(RowsPerInsert))
            await db.Database.CreateExecutionStrategy().ExecuteAsync(token => InsertUnlessPresentAsync(db, table, some, token), cancel);
    }

    /// <summary>A statement that inserts those rows whose keys are new. It waits for a transaction that is inserting the same key.</summary>
    /// <param name="table">The table.</param>
    /// <param name="rows">A <c>VALUES</c> clause from <see cref="ValuesOf"/>, or a query of one.</param>
    public static string InsertInto(SqlTable table, string rows) =>
        $"INSERT INTO {table.Name} ({string.Join(", ", table.Columns.Select(column => column.Name))}) {rows} ON CONFLICT DO NOTHING";

    /// <summary>Binds the values of some entities, and returns their <c>VALUES</c> clause.</summary>
    public static string ValuesOf(this SqlBatch sql, SqlTable table, IEnumerable<object> rows)
    {
        return $"VALUES {string.Join(", ", rows.Select(row => $"({BindRow(row)})"))}";

        string BindRow(object row) =>
            string.Join(", ", table.Columns.Select(column => sql.Bind(column, column.Property.GetGetter().GetClrValue(row))));
    }

    private static async Task<bool> InsertUnlessPresentAsync(DbContext db, SqlTable table, object[] rows, CancellationToken cancel)
    {
        SqlBatch sql = new(db);
        sql.Add(InsertInto(table, sql.ValuesOf(table, rows)));
        return await sql.ExecuteAsync(cancel) > 0;
    }

    private static async Task SaveAllAsync(DbContext db, IReadOnlyCollection<object> rows, CancellationToken cancel)
    {
        if (rows.Count == 0)
            return;
        try
        {
            db.AddRange(rows);
            await db.SaveChangesAsync(cancel);
        }
        finally
        {
            foreach (object row in rows)
                db.Entry(row).State = EntityState.Detached;
        }
    }

    private static async Task<bool> SaveAsync<TRow>(DbContext db, TRow row, IQueryable<TRow> existing, CancellationToken cancel)
        where TRow : class
    {
        EntityEntry entry = db.Add(row);
        try
        {
            await db.SaveChangesAsync(cancel);
            return true;
        }
        catch (DbUpdateException error)
        {
            // The winner may have deleted its row again.
            if (!SqlErrors.IsDuplicateKey(error) && !await existing.AnyAsync(cancel))
                throw;
            return false;
        }
        finally
        {
            entry.State = EntityState.Detached;
        }
    }
}
