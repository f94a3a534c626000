using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The quoted names and the conversions that the application's model gives a table, for statements with <c>ON CONFLICT</c>.</summary>
internal sealed class SqlTable
{
    private static readonly ConditionalWeakTable<IEntityType, SqlTable?> Known = [];

    private SqlTable(ITableMapping mapping, ISqlGenerationHelper dialect)
    {
        Name = dialect.DelimitIdentifier(mapping.Table.Name, mapping.Table.Schema);
        Columns = [.. mapping.ColumnMappings.Select(one => new SqlColumn(dialect.DelimitIdentifier(one.Column.Name), one.Property, one.TypeMapping))];
    }

    public string Name { get; }

    public SqlColumn[] Columns { get; }

    public SqlColumn this[string property] => Columns.First(column => column.Property.Name == property);

    /// <returns>Null if only EF Core can write the table.</returns>
    public static SqlTable? Find<TRow>(DbContext db)
    {
        bool canSkipConflicts = db.IsOnPostgres() || db.IsOnSqlite();
        return canSkipConflicts && db.Model.FindEntityType(typeof(TRow)) is { } entity ? Known.GetOrAdd(entity, Describe, db) : null;
    }

    private static SqlTable? Describe(IEntityType entity, DbContext db)
    {
        // Only SaveChanges fills the columns that an application has added to all of its entities.
        bool hasAddedColumns = entity.GetProperties().Any(property => property.IsShadowProperty());
        return hasAddedColumns ? null : new SqlTable(entity.GetTableMappings().Single(), db.GetService<ISqlGenerationHelper>());
    }
}

/// <summary>A column of an <see cref="SqlTable"/>.</summary>
internal sealed record SqlColumn(string Name, IProperty Property, RelationalTypeMapping Mapping)
{
    /// <summary>Reads the first field of a row, which must be this column.</summary>
    public T Read<T>(DbDataReader row) =>
        Mapping.Converter is { } converter ? (T)converter.ConvertFromProvider(row.GetValue(0))! : row.GetFieldValue<T>(0);
}
