using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>An effect. It has no natural key, so a repetition shows as a second row.</summary>
public sealed record Booking(int Number)
{
    public long Id { get; init; }
}

public sealed class Store(DbContextOptions<Store> options) : DbContext(options)
{
    public DbSet<Booking> Bookings => Set<Booking>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox().AddMeshInbox();
}

/// <summary>One database, which several sites can share.</summary>
public sealed class Database(Provider provider, string connection)
{
    // The retrying strategy forbids transactions that it cannot repeat.
    public void Configure(DbContextOptionsBuilder options) => _ = provider == Provider.Sqlite
        ? options.UseSqlite(connection)
        : options.UseNpgsql(connection, postgres => postgres.EnableRetryOnFailure());

    public Store Open()
    {
        DbContextOptionsBuilder<Store> options = new();
        Configure(options);
        return new(options.Options);
    }

    public T Use<T>(Func<Store, T> action)
    {
        using Store db = Open();
        return action(db);
    }

    public int[] Booked => Use(db => db.Bookings.OrderBy(row => row.Id).Select(row => row.Number).ToArray());

    public OutboxMessage[] Outbox => Use(db => db.Set<OutboxMessage>().AsNoTracking().OrderBy(row => row.Sequence).ToArray());

    public void Execute(string sql) => Use(db => db.Database.ExecuteSqlRaw(sql));
}
