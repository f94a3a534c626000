using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>An effect. It has no natural key, so a repetition shows as a second row.</summary>
public sealed record Booking(int Number)
{
    public long Id { get; init; }
}

public class Store(DbContextOptions<Store> options) : DbContext(options)
{
    public DbSet<Booking> Bookings => Set<Booking>();

    /// <summary>Causes an error that ends the transaction in the database, and hides it.</summary>
    public async Task AbortTransactionAsync()
    {
        string insert = Database.IsSqlite() ? "INSERT OR ROLLBACK" : "INSERT";
        string sql = $"""{insert} INTO "Bookings" ("Number") VALUES (NULL)""";
        await Assert.ThrowsAnyAsync<DbException>(() => Database.ExecuteSqlRawAsync(sql));
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox().AddMeshInbox();
}

/// <summary>One database, which several sites can share.</summary>
public sealed record Database(Provider Provider, string Connection, Func<DbContextOptions<Store>, Store>? NewContext = null)
{
    /// <summary>Whether PostgreSQL has the retrying strategy, which forbids transactions that it cannot repeat.</summary>
    public bool Retries { get; init; } = true;

    public RefusedStatements? Refusals { get; init; }

    public Store Open()
    {
        DbContextOptionsBuilder<Store> options = new();
        Configure(options);
        return NewContext?.Invoke(options.Options) ?? new Store(options.Options);
    }

    public void Configure(DbContextOptionsBuilder options)
    {
        if (Refusals is not null)
            options.AddInterceptors(Refusals);
        if (Provider == Provider.Sqlite)
            options.UseSqlite(Connection);
        else if (Provider == Provider.MariaDb)
            options.UseMySQL(Connection);
        else
            options.UseNpgsql(Connection, Retries ? postgres => postgres.EnableRetryOnFailure() : null);
    }

    public T Use<T>(Func<Store, T> action)
    {
        using Store db = Open();
        return action(db);
    }

    public int[] Booked => Use(db => db.Bookings.OrderBy(row => row.Id).Select(row => row.Number).ToArray());

    public OutboxMessage[] Outbox => Use(db => db.Set<OutboxMessage>().AsNoTracking().OrderBy(row => row.Sequence).ToArray());

    /// <summary>Runs the statement with which a relay of version 0.7.0 takes a lease that has timed out.</summary>
    public bool TryTakeLeaseAsFormerVersion()
    {
        var version = Guid.NewGuid();
        try
        {
            return Use(db => db.Set<LeaseRow>().ExecuteUpdate(set => set.SetProperty(row => row.Version, version))) > 0;
        }
        catch (System.Data.Common.DbException)
        {
            return false;
        }
    }

    public void Execute(string sql) => Use(db => db.Database.ExecuteSqlRaw(Provider == Provider.MariaDb ? sql.Replace('"', '`') : sql));
}
