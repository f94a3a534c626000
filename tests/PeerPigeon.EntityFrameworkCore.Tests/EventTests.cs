using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Rows for <see cref="To.Subscribers"/>.</summary>
[Trait("Category", "Long")]
public sealed class EventTests(Postgres postgres) : RoomSpec(postgres)
{
    private const string Paid = "order.paid";

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Each_subscriber_books_once_in_a_shared_database_although_another_instance_sends_again(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Site first = await StartSiteAsync("first", database: shared);
        Site services = await StartSiteAsync("services", database: await NewDatabaseAsync(provider));
        await SubscribeAsync(services, "billing", offset: 100);
        await (await SubscribeAsync(services, "shipping", offset: 200)).DisposeAsync();

        first.Send(To.Subscribers, [1, 2, 3], Paid);
        await UntilAsync(() => services.Database.Booked.Length == 3);
        await first.Machine.StopAsync();
        await StartSiteAsync("second", database: shared);
        await UntilAsync(() => services.Received.Count >= 6 || shared.Outbox.All(IsNoted));
        Assert.Equal(3, shared.Outbox.Length);
        await SubscribeAsync(services, "shipping", offset: 200);
        await UntilAsync(() => shared.Outbox.Length == 0);

        Assert.Equal([101, 102, 103, 201, 202, 203], services.Database.Booked.Order());
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Backlog_of_an_absent_subscriber_is_not_sent_to_the_others_again_and_their_failures_are_reported(Provider provider)
    {
        Site first = await StartSiteAsync("first", provider);
        Site services = await StartSiteAsync("services");
        services.OnBooking = order => _ = order is { Subscriber: "billing", Value: 3 } ? throw new IOException("no such customer") : 0;
        await SubscribeAsync(services, "billing", offset: 100);
        await (await SubscribeAsync(services, "shipping", offset: 200)).DisposeAsync();
        first.Send(To.Subscribers, [1, 2, 3], Paid, new CallOptions { MaxAttempts = 1, OrderingKey = "order" });
        await UntilAsync(() => first.Database.Outbox[2].Error?.Contains("'billing'", StringComparison.Ordinal) == true);
        first.Clock.Error = TimeSpan.FromMinutes(1);
        await UntilAsync(() => first.Database.Outbox.Count(IsNoted) == 2);
        await first.Machine.StopAsync();
        services.OnBooking = null;

        Site second = await StartSiteAsync("second", database: first.Database);
        await SubscribeAsync(services, "shipping", offset: 200);
        await UntilEmptyAsync(second);

        Assert.Equal([1, 2, 3, 3], services.Received.Where(order => order.Subscriber == "billing").Select(order => order.Value));
        Assert.Equal([101, 102, 103, 201, 202, 203], services.Database.Booked.Order());
    }

    [Fact]
    public async Task Row_without_a_subscriber_fails_and_one_that_waits_for_a_deleted_subscriber_is_deleted()
    {
        Site shop = await StartSiteAsync("shop");
        await SubscribeAsync(shop, "billing", offset: 100);
        IAsyncDisposable failing = shop.Mesh.Handle<int, int>(Paid, (_, _) => throw new IOException("down"), new() { Subscriber = "gone" });
        await shop.Mesh.Queue.WaitUntilSubscribedAsync();
        Assert.Throws<MeshException>(() => shop.Send(To.Subscriber("billing"), [0], Paid));

        shop.Send(To.Subscribers, [1], "order.payed");
        shop.Send(To.Subscribers, [2], Paid, new CallOptions { MaxAttempts = 1 });
        await UntilStatesAsync(shop, OutboxState.Failed, OutboxState.Failed);
        await failing.DisposeAsync();
        await shop.Mesh.Queue.DeleteSubscriberAsync("gone");
        await UntilStatesAsync(shop, OutboxState.Failed);

        Assert.Equal("rejected: its topic has no subscriber", shop.Database.Outbox[0].Error);
        Assert.Equal([102], shop.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Rows_that_an_older_relay_has_failed_are_resumed(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        shop.Send(To.Subscribers, [1, 2], Paid);
        await shop.Machine.StopAsync();
        await using Store db = shop.Database.Open();
        await db.Set<OutboxMessage>().ExecuteUpdateAsync(set => set
            .SetProperty(row => row.State, OutboxState.Failed)
            .SetProperty(row => row.MessageId, (string?)null)
            .SetProperty(row => row.Error, "FormatException: 'any:subscriber:*' is not an addressee"));

        Site upgraded = await StartSiteAsync("upgraded", database: shop.Database);
        await SubscribeAsync(upgraded, "billing", offset: 100);
        await UntilEmptyAsync(upgraded);

        Assert.Equal([101, 102], upgraded.Database.Booked.Order());
    }

    [Fact]
    public async Task Publisher_without_a_volume_remembers_a_subscriber_when_every_process_is_replaced()
    {
        Site shop = await StartSiteAsync("shop");
        await (await SubscribeAsync(shop, "shipping", offset: 200)).DisposeAsync();
        shop.Send(To.Subscribers, [1], Paid);
        await UntilStatesAsync(shop, OutboxState.Enqueued);
        await shop.Machine.StopAsync();

        Site replaced = await StartSiteAsync("replaced", database: shop.Database);
        await SubscribeAsync(replaced, "billing", offset: 100);
        await UntilAsync(() => shop.Database.Booked.Length == 1);
        await SubscribeAsync(await StartSiteAsync("shipping", database: shop.Database), "shipping", offset: 200);
        await UntilEmptyAsync(replaced);

        Assert.Equal([101, 201], shop.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Room_without_a_disk_remembers_a_subscriber_when_every_process_restarts_and_is_not_held_up_by_it(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Tenant other = AddTenant("other", acme.Database);
        Backend before = await StartBackendAsync(acme);
        Site till = await StartTillAsync(acme);
        await SubscribeAsync(till, "shipping", offset: 1000);
        await UntilAsync(() => StoredSubscribers(acme) is ["shipping order.paid"]);
        await till.Machine.StopAsync();
        await before.Machine.StopAsync();

        Backend backend = await StartBackendAsync(acme, other);
        Site billing = await StartTillAsync(acme);
        await SubscribeAsync(billing, "billing", offset: 0);
        await backend.UseAsync(acme, (outbox, db) =>
        {
            for (var number = 0; number < 350; number++)
                outbox.Add(db, To.Subscribers, Paid, number);
            return db.SaveChangesAsync();
        });
        await UntilAsync(() => billing.Database.Booked.Length == 350);
        MeshHandle neighbour = backend.Rooms.Rooms.Single(room => room.Name == other.Name);
        Assert.Empty((await neighbour.Mesh.Queue.GetUsageAsync()).Subscribers);
        await SubscribeAsync(billing, "shipping", offset: 1000);
        await UntilSentAsync(acme);

        Assert.Equal([.. Enumerable.Range(0, 350), .. Enumerable.Range(1000, 350)], billing.Database.Booked.Order());
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task New_tenant_keeps_events_for_a_stopped_subscriber_of_the_other_tenants(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Backend before = await StartBackendAsync(acme);
        Site stopped = await StartTillAsync(acme);
        await SubscribeAsync(stopped, "shipping", offset: 1000);
        await UntilAsync(() => StoredSubscribers(acme) is ["shipping order.paid"]);
        await stopped.Machine.StopAsync();
        await before.Machine.StopAsync();

        Tenant globex = AddTenant("globex", acme.Database);
        Backend backend = await StartBackendAsync(acme, globex);
        Site till = await StartTillAsync(globex);
        await SubscribeAsync(till, "billing", offset: 0);
        await backend.UseAsync(globex, (outbox, db) =>
        {
            outbox.Add(db, To.Subscribers, Paid, 7);
            return db.SaveChangesAsync();
        });
        await UntilAsync(() => till.Database.Booked is [7]);
        Assert.Equal("billing", Assert.Single((await till.Mesh.Queue.GetUsageAsync()).Subscribers).Name);
        await SubscribeAsync(till, "shipping", offset: 1000);
        await UntilSentAsync(globex);

        Assert.Equal([7, 1007], till.Database.Booked);
    }

    [Fact]
    public async Task Deleting_a_subscriber_or_its_tenant_deletes_the_stored_registration()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        Site till = await StartTillAsync(acme);
        await SubscribeAsync(till, "billing", offset: 0);
        await (await SubscribeAsync(till, "shipping", offset: 0)).DisposeAsync();
        await UntilAsync(() => StoredSubscribers(acme).Length == 2);

        await till.Mesh.Queue.DeleteSubscriberAsync("shipping");
        await UntilAsync(() => StoredSubscribers(acme) is ["billing order.paid"]);
        await backend.Rooms.DeleteAsync("acme");

        Assert.Empty(StoredSubscribers(acme));
    }

    private static bool IsNoted(OutboxMessage row) => StoredOptions.Parse(row.Options).HandledBy is ["billing"];

    private static string[] StoredSubscribers(Tenant tenant)
    {
        LeaseRow[] rows = tenant.Database.Use(db => db.Set<LeaseRow>().Where(row => row.Network.StartsWith("sub:")).ToArray());
        return Array.ConvertAll(rows, row => row.Holder.Split(' ', 2)[1]);
    }

    /// <summary>Books each number with an offset, through the site's inbox.</summary>
    private static async Task<IAsyncDisposable> SubscribeAsync(Site site, string subscriber, int offset)
    {
        var inbox = site.Machine.Services.GetRequiredService<MeshInbox<Store>>();
        IAsyncDisposable handler = site.Mesh.Handle<int, bool>(Paid, BookAsync, new ReceiveOptions { Subscriber = subscriber });
        await site.Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(HangGuard);
        return handler;

        async Task<bool> BookAsync(int number, TopicMessage<int> message, CancellationToken cancel)
        {
            site.Received.Enqueue(message);
            site.OnBooking?.Invoke(message);
            await using Store db = site.Database.Open();
            return await inbox.HandleAsync(db, message, token => db.AddAsync(new Booking(offset + number), token).AsTask(), cancel);
        }
    }
}
