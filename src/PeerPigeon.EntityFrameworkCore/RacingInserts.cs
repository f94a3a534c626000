using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Inserts rows that several instances may insert at once, such as a lease.</summary>
/// <remarks>Losing that race is ordinary, but EF Core logs every failed statement as an error. Where the provider can, none fails.</remarks>
internal static class RacingInserts
{
    /// <summary>Inserts a row outside a transaction. It returns false if another instance has just inserted <paramref name="existing"/>.</summary>
    public static Task<bool> TryInsertAsync<TRow>(this DbContext db, TRow row, IQueryable<TRow> existing, CancellationToken cancel)
        where TRow : class
    {
        // Only SaveChanges fills the columns that an application has added to all of its entities.
        IEntityType entity = db.Model.FindEntityType(typeof(TRow))!;
        bool hasAddedColumns = entity.GetProperties().Any(property => property.IsShadowProperty());
        bool canSkipConflict = db.IsOnPostgres() || db.IsOnSqlite();
        return canSkipConflict && !hasAddedColumns
            ? db.Database.CreateExecutionStrategy().ExecuteAsync(token => InsertUnlessPresentAsync(db, entity, row, token), cancel)
            : SaveAsync(db, row, existing, cancel);
    }

    private static async Task<bool> InsertUnlessPresentAsync(DbContext db, IEntityType entity, object row, CancellationToken cancel)
    {
        ISqlGenerationHelper dialect = db.GetService<ISqlGenerationHelper>();
        ITableMapping mapping = entity.GetTableMappings().Single();
        List<string> columns = [];
        List<DbParameter> values = [];
        await using DbCommand factory = db.Database.GetDbConnection().CreateCommand();
        foreach (IColumnMapping column in mapping.ColumnMappings)
        {
            columns.Add(dialect.DelimitIdentifier(column.Column.Name));
            values.Add(column.TypeMapping.CreateParameter(factory, $"p{values.Count}", column.Property.GetGetter().GetClrValue(row)));
        }

        string table = dialect.DelimitIdentifier(mapping.Table.Name, mapping.Table.Schema);
        string placeholders = string.Join(", ", values.Select(value => dialect.GenerateParameterNamePlaceholder(value.ParameterName)));
        string sql = $"INSERT INTO {table} ({string.Join(", ", columns)}) VALUES ({placeholders}) ON CONFLICT DO NOTHING";
        return await db.Database.ExecuteSqlRawAsync(sql, values, cancel) > 0;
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
