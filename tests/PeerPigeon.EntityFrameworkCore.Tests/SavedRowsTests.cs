using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The holder of the lease sends the rows that it has committed without reading them back.</summary>
[Trait("Tier", "Commit")]
public sealed class SavedRowsTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    public async Task Lone_message_costs_the_relay_one_query_and_one_update(Provider provider)
    {
        (Database database, CommandCounter commands) = await NewCountedDatabaseAsync(provider);
        Database observer = new(provider, database.Connection);
        Site office = await StartSiteAsync("office");
        Site shop = await StartHolderAsync(database, observer);
        await UntilAsync(() => shop.Mesh.FindMembers(office.Address).Count > 0);

        // The query races with the insertion, and a row that it finds is read.
        List<int> costs = [];
        while (!costs.Contains(3) && costs.Count < 100)
        {
            int before = commands.Counts.All;
            await using Store db = database.Open();
            shop.Outbox.Add(db, office.Address, "sales.a", costs.Count);
            db.SavingChanges += (_, _) => SpinWait.SpinUntil(() => commands.Counts.All > before, TimeSpan.FromSeconds(1));
            await db.SaveChangesAsync();
            await UntilAsync(() => office.Database.Booked.Length > costs.Count && observer.Outbox.All(row => row.State == OutboxState.Enqueued));
            costs.Add(commands.Counts.All - before);
        }

        // The third command is the application's insertion.
        Assert.Equal(3, costs[^1]);
        Assert.Equal(Enumerable.Range(0, costs.Count), office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Row_does_not_overtake_one_that_another_instance_has_committed(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider) with { Retries = false };
        Site shop = await StartHolderAsync(database, database);
        await using Store db = shop.Database.Open();
        db.Add(new OutboxMessage
        {
            Id = Guid.NewGuid(), Network = "chain", Addressee = "name:shop", Topic = "sales.a", Payload = [.. "2"u8], Options = "{}",
            CreatedAt = DateTimeOffset.UtcNow,
        });
        await db.SaveChangesAsync();

        shop.Send(shop.Address, [3]);

        await UntilAsync(() => shop.Database.Booked.Length == 3);
        Assert.Equal([1, 2, 3], shop.Database.Booked);
    }

    [Theory, OnPostgres]
    public async Task Row_is_not_sent_if_a_transaction_outside_the_context_is_rolled_back(Provider provider)
    {
        Database database = await NewDatabaseAsync(provider) with { Retries = false };
        Site shop = await StartHolderAsync(database, database);
        await using (Store db = shop.Database.Open())
        {
            await db.Database.OpenConnectionAsync();
            await using DbTransaction hidden = await db.Database.GetDbConnection().BeginTransactionAsync();
            shop.Outbox.Add(db, shop.Address, "sales.a", 2);
            await db.SaveChangesAsync();
        }

        shop.Send(shop.Address, [3]);

        await UntilAsync(() => shop.Database.Booked.Length > 1);
        Assert.Equal([1, 3], shop.Database.Booked);
    }

    /// <summary>It never polls, and a row for an absent worker makes it keep the lease.</summary>
    private async Task<Site> StartHolderAsync(Database database, Database observer)
    {
        Site shop = AddSite("shop", database);
        shop.PollInterval = TimeSpan.FromDays(1);
        shop.LeaseTimeout = TimeSpan.FromDays(1);
        shop.RetryDelay = TimeSpan.FromDays(1);
        await shop.StartAsync();
        shop.Send(To.Tag("role", "absent"), [0]);
        shop.Send(shop.Address, [1]);
        await UntilAsync(() => observer.Booked is [1] && observer.Outbox.All(row => row.State == OutboxState.Enqueued));
        await UntilAsync(() => shop.Sender.Relay is { IsIdle: true });
        return shop;
    }
}
