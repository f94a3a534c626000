using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Tells the databases of two contexts apart.</summary>
internal static class DatabaseIdentity
{
    private static readonly string[] Credentials = ["Password", "Pwd", "Psw", "Username", "User Name", "User ID", "UserId", "User", "Uid"];

    // Each message asks for an address, and the contexts of one database usually share the instance of their connection string.
    private static readonly ConditionalWeakTable<string, string> Normalized = [];

    /// <summary>The table and the connection string without credentials. It needs no connection, but one database can have many addresses.</summary>
    public static string AddressOf(DbContext db) => AddressOf<OutboxMessage>(db);

    /// <summary>The address of an inbox. A SQLite file has only one, because its writers block each other however they have spelt its path.</summary>
    public static string InboxAddressOf(DbContext db) =>
        db.IsOnSqlite() && db.Database.GetDbConnection().DataSource is [_, ..] path ? Path.GetFullPath(path) : AddressOf<InboxKey>(db);

    /// <summary>The name that the database gives itself; for SQLite, its full path. Databases on different servers can have the same one.</summary>
    public static async Task<string> ReadNameAsync(DbContext db, CancellationToken cancel)
    {
        if (db.IsOnPostgres())
            return (await NameOnPostgres(db).ToListAsync(cancel))[0];
        await db.Database.OpenConnectionAsync(cancel);
        return TakeNameAndClose(db);
    }

    /// <inheritdoc cref="ReadNameAsync" />
    public static string ReadName(DbContext db)
    {
        if (db.IsOnPostgres())
            return NameOnPostgres(db).AsEnumerable().Single();
        db.Database.OpenConnection();
        return TakeNameAndClose(db);
    }

    private static string AddressOf<TRow>(DbContext db)
    {
        // A provider for unit tests has no connection.
        if (!db.Database.IsRelational())
            return "";
        DbConnection connection = db.Database.GetDbConnection();
        string settings = Normalized.GetOrAdd(connection.ConnectionString ?? "", Normalize, connection);
        return $"{db.Model.FindEntityType(typeof(TRow))?.GetSchemaQualifiedTableName()}\n{settings}";
    }

    // When a connection opens, its driver may replace synonyms of keywords, reorder the settings and drop the password.
    private static string Normalize(string connectionString, DbConnection connection)
    {
        DbConnectionStringBuilder ofDriver = DbProviderFactories.GetFactory(connection)?.CreateConnectionStringBuilder() ?? [];
        ofDriver.ConnectionString = connectionString;
        DbConnectionStringBuilder settings = new() { ConnectionString = ofDriver.ConnectionString };
        IEnumerable<string> keywords = settings.Keys.Cast<string>().Except(Credentials, StringComparer.OrdinalIgnoreCase);
        return string.Join(';', keywords.Order(StringComparer.Ordinal).Select(keyword => $"{keyword}={settings[keyword]}"));
    }

    // A connection pooler can offer a database under other names.
    private static IQueryable<string> NameOnPostgres(DbContext db) => db.Database.SqlQueryRaw<string>("SELECT current_database()::text");

    private static string TakeNameAndClose(DbContext db)
    {
        DbConnection connection = db.Database.GetDbConnection();
        string name = db.IsOnSqlite() ? connection.DataSource : connection.Database;
        db.Database.CloseConnection();

        // Paths on Windows and macOS ignore case.
        return db.IsOnSqlite() && !OperatingSystem.IsLinux() ? name.ToUpperInvariant() : name;
    }
}
