using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Fleet;

internal static class Storage
{
    /// <summary>Creates the directories and the tables, unless they exist.</summary>
    public static void CreateStorage<TContext>(this WebApplication app, FleetSettings settings)
        where TContext : DbContext
    {
        Directory.CreateDirectory(settings.UpdatesPath);
        using IServiceScope scope = app.Services.CreateScope();
        TContext db = scope.ServiceProvider.GetRequiredService<TContext>();
        db.Database.ExecuteSqlRaw("PRAGMA journal_mode = WAL");

        // The transaction keeps two offices that start together from both creating the tables.
        using IDbContextTransaction transaction = db.Database.BeginTransaction();
        db.Database.EnsureCreated();
        transaction.Commit();
    }

    /// <summary>The connection string of a database in the data directory.</summary>
    public static string ConnectionString(this FleetSettings settings, string file) =>
        new SqliteConnectionStringBuilder { DataSource = Path.Combine(settings.DataPath, file) }.ToString();
}
