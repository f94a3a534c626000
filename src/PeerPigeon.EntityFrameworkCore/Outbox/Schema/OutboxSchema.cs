using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Migrations.Operations;
using Microsoft.EntityFrameworkCore.Storage;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>How the tables of a database compare with the <see cref="OutboxModel"/>.</summary>
internal enum SchemaState
{
    /// <summary>The outbox has no table yet.</summary>
    Missing,

    /// <summary>The tables are those of an earlier release, and the application's migrations have to extend them.</summary>
    Outdated,

    Current,
}

/// <summary>Extends the tables of an earlier release, unless the application manages its database with migrations.</summary>
/// <remarks>
/// Each statement can be repeated, so replicas can do this at once, and after a crash. They bypass EF Core, which would log the expected
/// failures as errors. The calls are synchronous, because <see cref="MeshOutbox{TContext}.Add"/> may be the first to need the tables.
/// </remarks>
internal static class OutboxSchema
{
    /// <summary>The <see cref="OutboxMessage.Layout"/> of this version's rows.</summary>
    public const int Layout = 1;

    /// <summary>Call it outside a transaction.</summary>
    public static SchemaState Extend(DbContext db)
    {
        if (!db.Database.IsRelational())
            return SchemaState.Current;
        if (db.IsMissingFile())
            return SchemaState.Missing;
        try
        {
            db.Database.OpenConnection();
        }
        catch (DbException error) when (SqlErrors.IsMissingStore(error))
        {
            return SchemaState.Missing;
        }

        try
        {
            return ExtendOpen(db);
        }
        finally
        {
            db.Database.CloseConnection();
        }
    }

    /// <summary>The same, for a caller that needs the current tables, if there are any.</summary>
    /// <exception cref="InvalidOperationException">A migration is missing.</exception>
    public static SchemaState Require(DbContext db) => Extend(db) is not SchemaState.Outdated and var state ? state : throw MissingMigration(db);

    /// <summary>The same, for a caller that goes on without the database. The relay repeats the call, and reports its failure.</summary>
    /// <returns>Null if it has failed.</returns>
    public static SchemaState? TryExtend(DbContext db)
    {
        try
        {
            return Extend(db);
        }
        catch (Exception)
        {
            return null;
        }
    }

    public static InvalidOperationException MissingMigration(DbContext db)
    {
        string context = db.GetType().Name;
        return new(
            $"the database of {context} has the outbox tables of an earlier version; add a migration and apply it: "
            + $"dotnet ef migrations add ExtendMeshOutbox --context {context} && dotnet ef database update --context {context}");
    }

    private static SchemaState ExtendOpen(DbContext db)
    {
        IEntityType messages = db.Model.FindEntityType(typeof(OutboxMessage))
            ?? throw Tables.MissingFrom(db, nameof(MeshModelExtensions.AddMeshOutbox));
        if (ReadColumns(db, messages) is not { } columns)
            return SchemaState.Missing;
        string marker = messages.GetProperty(nameof(OutboxMessage.Layout)).GetColumnName();
        if (columns.Contains(marker))
            return SchemaState.Current;
        if (db.Database.GetAppliedMigrations().Any())
            return SchemaState.Outdated;

        IModel model = db.GetService<IDesignTimeModel>().Model;
        foreach (MigrationCommand command in db.GetService<IMigrationsSqlGenerator>().Generate(Plan(db, model, messages, columns, marker), model))
            ExecuteUnlessDone(db, command.CommandText);
        return SchemaState.Current;
    }

    /// <returns>Null if the table does not exist.</returns>
    private static HashSet<string>? ReadColumns(DbContext db, IEntityType entity)
    {
        string table = db.GetService<ISqlGenerationHelper>().DelimitIdentifier(entity.GetTableName()!, entity.GetSchema());
        try
        {
            using DbCommand query = CreateCommand(db, $"SELECT * FROM {table} WHERE 1 = 0");
            using DbDataReader reader = query.ExecuteReader();
            return Enumerable.Range(0, reader.FieldCount).Select(reader.GetName).ToHashSet(StringComparer.OrdinalIgnoreCase);
        }
        catch (DbException error) when (SqlErrors.IsMissingStore(error))
        {
            return null;
        }
    }

    // The marker comes as late as it can, because it tells the next start that nothing is left to do. Only its own index follows.
    private static MigrationOperation[] Plan(DbContext db, IModel model, IEntityType messages, HashSet<string> columns, string marker)
    {
        HashSet<(string?, string?)> own =
        [
            .. model.GetEntityTypes().Where(entity => entity.ClrType.Assembly == typeof(OutboxMessage).Assembly)
                .Where(entity => entity.ClrType != typeof(InboxKey) && entity.ClrType != typeof(InboxHorizon))
                .Select(entity => (entity.GetSchema(), entity.GetTableName())),
        ];
        IReadOnlyList<MigrationOperation> all = db.GetService<IMigrationsModelDiffer>().GetDifferences(source: null, model.GetRelationalModel());
        CreateTableOperation[] tables = [.. all.OfType<CreateTableOperation>().Where(table => own.Contains((table.Schema, table.Name)))];
        CreateTableOperation existing = tables.Single(table => table.Name == messages.GetTableName());
        ILookup<bool, AddColumnOperation> added =
            existing.Columns.Where(column => !columns.Contains(column.Name)).ToLookup(column => column.Name == marker);
        ILookup<bool, CreateIndexOperation> indexes = all.OfType<CreateIndexOperation>().Where(index => own.Contains((index.Schema, index.Table)))
            .ToLookup(index => index.Table == existing.Name && index.Columns.Contains(marker));
        ILookup<bool, CreateTableOperation> created = tables.Except([existing]).ToLookup(table => table.ForeignKeys.Count > 0);
        IEnumerable<CreateIndexOperation> keys = tables.SelectMany(table => table.UniqueConstraints).Select(ToIndex);
        return [.. created[false], .. keys, .. created[true], .. added[false], .. indexes[false], .. added[true], .. indexes[true]];
    }

    // SQLite cannot add a constraint to a table, and a unique index serves a foreign key as well.
    private static CreateIndexOperation ToIndex(AddUniqueConstraintOperation key) =>
        new() { Name = key.Name, Schema = key.Schema, Table = key.Table, Columns = key.Columns, IsUnique = true };

    private static void ExecuteUnlessDone(DbContext db, string sql)
    {
        try
        {
            using DbCommand command = CreateCommand(db, sql);
            command.ExecuteNonQuery();
        }
        catch (DbException error) when (SqlErrors.AlreadyExists(error))
        {
            // An earlier release, an interrupted start or another replica has made it.
        }
    }

    [SuppressMessage("Security", "CA2100", Justification = "EF Core has generated the text from the model.")]
    private static DbCommand CreateCommand(DbContext db, string sql)
    {
        DbCommand command = db.Database.GetDbConnection().CreateCommand();
        command.CommandText = sql;
        command.CommandTimeout = db.Database.GetCommandTimeout() ?? command.CommandTimeout;
        return command;
    }
}
