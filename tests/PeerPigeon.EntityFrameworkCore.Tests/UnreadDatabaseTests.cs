using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A context may save messages only where a relay reads them.</summary>
[Trait("Tier", "Commit")]
public sealed class UnreadDatabaseTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    public async Task Other_database_is_refused_until_a_host_runs_on_it(Provider provider)
    {
        Site shop = await StartMarkedAsync("shop", await NewDatabaseAsync(provider));
        Database tenant = await NewDatabaseAsync(provider);
        await using Store db = tenant.Open();
        AssertRefused(() => shop.Outbox.Add(db, shop.Address, "sales.a", 1));
        Assert.Empty(db.ChangeTracker.Entries());

        // A tenant's database may start as a copy.
        db.AddRange(shop.Database.Use(original => original.Set<DatabaseRow>().ToList()));
        await db.SaveChangesAsync();
        AssertRefused(() => shop.Outbox.Add(db, shop.Address, "sales.a", 2));

        Site relay = await StartMarkedAsync("relay", tenant);
        shop.Outbox.Add(db, shop.Address, "sales.a", 3);
        await db.SaveChangesAsync();
        await UntilEmptyAsync(relay);
        Assert.Equal([3], shop.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Other_spelling_is_accepted_in_a_transaction_and_in_the_middle_of_a_query(Provider provider)
    {
        Site shop = await StartMarkedAsync("shop", await NewDatabaseAsync(provider));
        await using (Store db = Respell(shop.Database, variant: 1).Open())
        {
            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync();
            shop.Outbox.Add(db, shop.Address, "sales.a", 1);
            await db.SaveChangesAsync();
            await transaction.CommitAsync();
        }

        await UntilEmptyAsync(shop);
        SendDuringQuery(shop, Respell(shop.Database, variant: 2), 2);
        await UntilEmptyAsync(shop);

        Assert.Equal([1, 2], shop.Database.Booked);
        Database tenant = await NewDatabaseAsync(provider) with { Retries = false };
        AssertRefused(() => SendDuringQuery(shop, tenant, 3));
    }

    [Theory, OnPostgres]
    public async Task Other_credentials_are_accepted_but_not_another_schema(Provider provider)
    {
        Site shop = await StartMarkedAsync("shop", await NewDatabaseAsync(provider));
        shop.Database.Execute("""CREATE SCHEMA north; CREATE USER till; GRANT SELECT, INSERT ON "PeerPigeonOutbox" TO till""");
        Database north = shop.Database with { Connection = $"{shop.Database.Connection};Search Path=north" };
        north.Execute(north.Use(db => db.Database.GenerateCreateScript()));

        SendDuringQuery(shop, shop.Database with { Connection = $"{shop.Database.Connection};Username=till;Password=rotated" }, 1);
        AssertRefused(() => SendDuringQuery(shop, north, 2));
        await UntilEmptyAsync(shop);

        Assert.Equal([1], shop.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Before_the_first_run_of_the_relay_an_ambient_tenant_is_refused(Provider provider)
    {
        Database main = await NewDatabaseAsync(provider);
        AsyncLocal<Database?> ambient = new() { Value = await NewDatabaseAsync(provider) };
        await using ServiceProvider services = new ServiceCollection().AddScoped(_ => (ambient.Value ?? main).Open()).BuildServiceProvider();
        OutboxDatabases<Store> databases = new(services.GetRequiredService<IServiceScopeFactory>());
        await using Store respelled = Respell(main, variant: 1).Open();
        await using Store tenant = ambient.Value.Open();

        databases.RequireRelay(respelled);
        AssertRefused(() => databases.RequireRelay(tenant));
    }

    private static void AssertRefused(Action action) =>
        Assert.StartsWith("no relay reads", Assert.Throws<InvalidOperationException>(action).Message, StringComparison.Ordinal);

    // Without retries, EF Core does not buffer a query.
    private static Database Respell(Database database, int variant)
    {
        if (database.Provider == Provider.MariaDb)
            return database with { Connection = $"{database.Connection};Connection Timeout={60 + variant}" };
        if (database.Provider == Provider.Postgres)
        {
            string otherHost = database.Connection.Replace("Host=", "Server=/.", StringComparison.Ordinal);
            return database with { Connection = $"{otherHost};Application Name=v{variant}", Retries = false };
        }

        string path = Path.GetRelativePath(".", new SqliteConnectionStringBuilder(database.Connection).DataSource);
        return database with { Connection = $"Filename={path};Pooling=false;Default Timeout={30 + variant}" };
    }

    private static void SendDuringQuery(Site shop, Database database, int number)
    {
        using Store db = database.Open();
        foreach (int value in db.Database.SqlQuery<int>($"SELECT {number}"))
            shop.Outbox.Add(db, shop.Address, "sales.a", value);
        db.SaveChanges();
    }

    private async Task<Site> StartMarkedAsync(string name, Database database)
    {
        Guid? before = database.Use(ReadMark);
        Site site = await StartSiteAsync(name, database: database);
        await UntilAsync(() => database.Use(ReadMark) is { } mark && mark != before);
        return site;

        static Guid? ReadMark(Store db) => db.Set<DatabaseRow>().Select(row => row.RelayName).SingleOrDefault();
    }
}
