using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Database operations that the outbox and the inbox share. They use no SQL of a particular provider.</summary>
internal static class Tables
{
    /// <summary>Keeps a host from starting with a model that lacks the tables. A context that needs a room cannot be checked yet.</summary>
    public static void RequireInModel<TContext, TRow>(IServiceScopeFactory scopes, string method)
        where TContext : DbContext
    {
        using IServiceScope scope = scopes.CreateScope();
        if (FindWithoutRoom<TContext>(scope.ServiceProvider) is { } db)
            db.RequireInModel<TRow>(method);
    }

    public static void RequireInModel<TRow>(this DbContext db, string method)
    {
        if (db.Model.FindEntityType(typeof(TRow)) is null)
            throw MissingFrom(db, method);
    }

    /// <summary>The context of a scope that has no room; null if it cannot be created without one.</summary>
    public static TContext? FindWithoutRoom<TContext>(IServiceProvider scope)
        where TContext : DbContext
    {
        try
        {
            TContext db = scope.GetRequiredService<TContext>();
            _ = db.Model;      // This runs OnConfiguring, which may ask for the room too.
            return db;
        }
        catch (Exception) when (scope.GetService<CurrentRoom>() is { WasAsked: true })
        {
            return null;
        }
    }

    public static InvalidOperationException MissingFrom(DbContext db, string method) =>
        new($"the model of {db.GetType().Name} lacks the tables; call modelBuilder.{method}() in OnModelCreating, and add a migration");

    public static bool IsOnSqlite(this DbContext db) => db.Database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";

    public static bool IsOnPostgres(this DbContext db) => db.Database.ProviderName == "Npgsql.EntityFrameworkCore.PostgreSQL";

    /// <summary>Whether the database is a SQLite file that does not exist, and that a statement would create.</summary>
    /// <remarks>A directory that is missing or unreadable proves nothing, because its volume may not be mounted.</remarks>
    public static bool IsMissingFile(this DbContext db)
    {
        // This also answers false for a file that SQLite cannot open for another reason.
        if (!db.IsOnSqlite() || db.GetService<IRelationalDatabaseCreator>().Exists())
            return false;
        try
        {
            _ = File.GetAttributes(db.Database.GetDbConnection().DataSource);
            return false;
        }
        catch (FileNotFoundException)
        {
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>A table without the query filters that an application may give to all entities, and that would hide messages and keys.</summary>
    public static IQueryable<TRow> AllRows<TRow>(this DbContext db)
        where TRow : class => db.Set<TRow>().IgnoreQueryFilters();

    /// <summary>Runs statements in the context's transaction, or else in a new one, which its execution strategy may repeat.</summary>
    public static Task InTransactionAsync(this DbContext db, Func<CancellationToken, Task> run, CancellationToken cancel)
    {
        return db.Database.CurrentTransaction is null ? db.Database.CreateExecutionStrategy().ExecuteAsync(CommitAsync, cancel) : run(cancel);

        async Task CommitAsync(CancellationToken token)
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(token);
            await run(token);
            await transaction.CommitAsync(token);
        }
    }

    /// <summary>What the tables with an index store for a network. Unlike its name, it differs in every collation.</summary>
    public static Guid Hash(NetworkName network) => Hash(network.WireName);

    /// <summary>A key of fixed length for a text. It is stored, so the formula must never change.</summary>
    public static Guid Hash(string text) => new(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16), bigEndian: true);
}
