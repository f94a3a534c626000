using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Databases with the tables and rows of version 0.7.0.</summary>
[Trait("Tier", "Commit")]
public sealed class SchemaTests(Postgres postgres) : RoomSpec(postgres)
{
    private const string Messages = "PeerPigeonOutbox", Leases = "PeerPigeonOutboxLease";
    private const string Commands = "dotnet ef migrations add ExtendMeshOutbox --context Store";

    private static readonly string[] FormerTables = [Messages, Leases, "PeerPigeonOutboxNetwork"];

    private static readonly string[] FormerColumns =
        ["Sequence", "Id", "Network", "Addressee", "Topic", "Payload", "CreatedAt", "State", "Retries", "MessageId", "Error", "Options"];

    [Theory, OnSqlite, OnPostgres]
    public async Task Two_replicas_extend_a_database_without_migrations_at_once_and_send_its_rows(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        SaveFormerRows(shared, "chain", "{}", "name:first", 1, 2);
        Downgrade(shared);
        Site first = AddSite("first", shared);
        Site second = AddSite("second", shared);

        await Task.WhenAll(Task.Run(first.StartAsync), Task.Run(second.StartAsync));
        second.Send(first.Address, [3], options: new CallOptions { DeduplicationKey = "3" });
        await UntilEmptyAsync(first);

        Assert.Equal([1, 2, 3], shared.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Extension_is_completed_after_a_crash(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        Downgrade(database);
        database.Execute("""ALTER TABLE "PeerPigeonOutbox" ADD "Attempts" integer""");

        Site shop = await StartSiteAsync("shop", database: database);
        await shop.SubscribeAsync("billing", offset: 0);
        shop.Send(To.Subscribers, [1], Site.Paid);
        await UntilEmptyAsync(shop);

        Assert.Equal([1], database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Missing_migration_fails_the_start_with_the_commands_and_changes_nothing(Provider provider)
    {
        Database database = await NewMigratedDatabaseAsync(provider);

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(AddSite("shop", database).StartAsync);

        Assert.Contains(Commands, error.Message, StringComparison.Ordinal);
        Assert.ThrowsAny<System.Data.Common.DbException>(() => database.Use(db => db.Set<DatabaseRow>().Any()));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Missing_migration_fails_only_the_room_of_that_database(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewMigratedDatabaseAsync(provider));
        Tenant globex = AddTenant("globex", await NewDatabaseAsync(provider));
        Site till = await StartTillAsync(globex);
        Backend backend = await StartBackendAsync(acme, globex);

        await backend.SendAsync(globex, [1]);
        await UntilAsync(() => till.Database.Booked is [1]);

        Assert.Matches($"^room 'acme': .*{Commands}", await UntilHealthAsync(backend, HealthStatus.Degraded));
        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => backend.SendAsync(acme, [2]));
        Assert.Contains(Commands, error.Message, StringComparison.Ordinal);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Rows_that_a_former_replica_saves_during_a_deployment_stay_in_their_rooms(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Tenant globex = AddTenant("globex", acme.Database);
        Backend backend = await StartBackendAsync(acme, globex);
        await UntilPolledAsync(backend, 2);

        foreach ((Tenant tenant, int number) in ((Tenant, int)[])[(acme, 1), (globex, 2)])
        {
            string network = backend.Rooms.Rooms.Single(room => room.Name == tenant.Name).Mesh.OriginalNetworkName.WireName;
            SaveFormerRows(acme.Database, network, $$"""{"room":"{{new RoomRows(tenant.Name).Tag}}"}""", "name:till", number);
        }

        Assert.Single(await backend.UseAsync(globex, (outbox, db) => outbox.GetMessages(db).ToListAsync()));
        await backend.Rooms.DeleteAsync(globex.Name);
        Site till = await StartTillAsync(acme);
        await UntilSentAsync(acme);

        Assert.Equal([1], till.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Former_replica_cannot_take_the_lease_of_waiting_events_after_a_crash(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Downgrade(shared);
        Site first = await StartSiteAsync("first", database: shared);
        await (await first.SubscribeAsync("shipping", offset: 0)).DisposeAsync();
        first.Send(To.Subscribers, [1], Site.Paid);
        await UntilAsync(() => shared.Use(db => db.Set<DeliveryRow>().Any()));
        Guid version = shared.Use(db => db.Set<LeaseRow>().Single().Version);
        await UntilAsync(() => shared.Use(db => db.Set<LeaseRow>().Single().Version) != version);

        await first.Machine.CrashAsync();

        Assert.False(shared.TryTakeLeaseAsFormerVersion());
        Site second = await StartSiteAsync("second", database: shared);
        await second.SubscribeAsync("shipping", offset: 0);
        await UntilEmptyAsync(second);
        await UntilAsync(() => shared.Use(db => !db.Set<FenceRow>().Any()));
        Assert.Equal([1], shared.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Former_replica_finds_a_key_that_a_new_one_has_saved_until_it_expires(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        shared.Use(db =>
        {
            db.Add(new LeaseRow { Network = "relay:1", Holder = "0.7.0" });
            return db.SaveChanges();
        });
        Site shop = await StartSiteAsync("shop", database: shared);
        shop.Send(shop.Address, [1]);
        await UntilEmptyAsync(shop);
        shop.Clock.Skipped = TimeSpan.FromDays(7);
        shop.Send(shop.Address, [1]);
        await UntilEmptyAsync(shop);

        Guid[] sent = shop.Send(To.Name("absent"), [2, 2], options: new CallOptions { DeduplicationKey = "2" });

        string name = $"key:{Tables.Hash($"{shop.Mesh.OriginalNetworkName.WireName}\nname:absent\nsales.a\n2"):N}";
        Assert.Equal(sent.Distinct(), await FindAfterCleanupAsync(days: 0));
        Assert.Equal(sent.Distinct(), await FindAfterCleanupAsync(days: 2));
        await shop.Machine.StopAsync();
        shared.Use(db =>
        {
            db.RemoveRange(db.Set<OutboxMessage>());
            return db.SaveChanges();
        });
        Assert.Equal(sent.Distinct(), await FindAfterCleanupAsync(days: 2));
        Assert.Empty(await FindAfterCleanupAsync(days: 4));

        async Task<Guid[]> FindAfterCleanupAsync(int days)
        {
            await using Store db = shared.Open();
            await CallerKeys.CleanUpSomeAsync(db, DateTimeOffset.UtcNow.AddDays(days), CancellationToken.None);
            return await FormerRecords.FindKey(db, name).ToArrayAsync();
        }
    }

    private static void SaveFormerRows(Database database, string network, string options, string addressee, params int[] numbers)
    {
        using Store db = database.Open();
        db.AddRange(numbers.Select(number => new OutboxMessage
        {
            Id = Guid.NewGuid(), Network = network, Addressee = addressee, Topic = "sales.a", Payload = [(byte)('0' + number)], Options = options,
            CreatedAt = DateTimeOffset.UtcNow, Layout = null,
        }));
        db.SaveChanges();
    }

    private static void Downgrade(Database database)
    {
        using Store db = database.Open();
        IModel model = db.GetService<IDesignTimeModel>().Model;
        ITable[] tables = [.. model.GetRelationalModel().Tables.Where(table => table.Name.StartsWith(Messages, StringComparison.Ordinal))];
        ITable messages = tables.Single(table => table.Name == Messages);
        string onTable = database.Provider == Provider.MariaDb ? $" ON \"{Messages}\"" : "";
        foreach (ITableIndex index in messages.Indexes.Where(index => index.Columns[0].Name is not ("Id" or "Network")))
            database.Execute($"DROP INDEX \"{index.Name}\"{onTable}");
        foreach (string column in messages.Columns.Select(column => column.Name).Except(FormerColumns))
            database.Execute($"ALTER TABLE \"{Messages}\" DROP COLUMN \"{column}\"");
        foreach (string table in tables.Select(table => table.Name).Except(FormerTables))
            database.Execute($"DROP TABLE \"{table}\"");

        // The leases had no second key.
        ITable leases = tables.Single(table => table.Name == Leases);
        string columns = string.Join(", ", leases.Columns.Select(column => $"\"{column.Name}\" {column.StoreType} NOT NULL"));
        database.Execute($"DROP TABLE \"{Leases}\"");
        database.Execute($"CREATE TABLE \"{Leases}\" ({columns}, PRIMARY KEY (\"Network\"))");
    }

    /// <summary>A database whose last migration is one of version 0.7.0.</summary>
    private async Task<Database> NewMigratedDatabaseAsync(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider);
        Downgrade(database);
        await using Store db = database.Open();
        IHistoryRepository history = db.GetService<IHistoryRepository>();
        await db.Database.ExecuteSqlRawAsync(history.GetCreateScript());
        await db.Database.ExecuteSqlRawAsync(history.GetInsertScript(new HistoryRow("20260101000000_Initial", "10.0.0")));
        return database;
    }
}
