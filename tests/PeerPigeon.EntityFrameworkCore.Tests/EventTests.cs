using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Rows for <see cref="To.Subscribers"/>.</summary>
[Trait("Category", "Long")]
public sealed class EventTests(Postgres postgres) : RoomSpec(postgres)
{
    private const string Paid = Site.Paid;

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Each_subscriber_books_once_in_a_shared_database_although_another_instance_sends_again(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Site first = await StartSiteAsync("first", database: shared);
        Site services = await StartSiteAsync("services", database: await NewDatabaseAsync(provider));
        await services.SubscribeAsync("billing", offset: 100);
        await (await services.SubscribeAsync("shipping", offset: 200)).DisposeAsync();

        first.Send(To.Subscribers, [1, 2, 3], Paid);
        await UntilAsync(() => services.Database.Booked.Length == 3);
        await first.Machine.StopAsync();
        await StartSiteAsync("second", database: shared);
        await UntilAsync(() => services.Received.Count >= 6 || !Owing(shared).Contains("billing"));
        Assert.Equal(3, shared.Outbox.Length);
        await services.SubscribeAsync("shipping", offset: 200);
        await UntilAsync(() => shared.Outbox.Length == 0);

        Assert.Equal([101, 102, 103, 201, 202, 203], services.Database.Booked.Order());
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Backlog_of_an_absent_subscriber_is_not_sent_to_the_others_again_and_their_failures_are_reported(Provider provider)
    {
        Site first = await StartSiteAsync("first", provider);
        Site services = await StartSiteAsync("services");
        services.OnBooking = order => _ = order is { Subscriber: "billing", Value: 3 } ? throw new IOException("no such customer") : 0;
        await services.SubscribeAsync("billing", offset: 100);
        await (await services.SubscribeAsync("shipping", offset: 200)).DisposeAsync();
        first.Send(To.Subscribers, [1, 2, 3], Paid, new CallOptions { MaxAttempts = 1, OrderingKey = "order" });
        await UntilAsync(() => first.Database.Outbox[2].Error?.Contains("'billing'", StringComparison.Ordinal) == true);
        await UntilAsync(() => Owing(first.Database).Count(name => name == "billing") == 1);
        await first.Machine.StopAsync();
        services.OnBooking = null;

        Site second = await StartSiteAsync("second", database: first.Database);
        await services.SubscribeAsync("shipping", offset: 200);
        await UntilStatesAsync(second, OutboxState.Failed);
        await second.OperateAsync((outbox, db) => outbox.RetryAllAsync(db));
        await UntilEmptyAsync(second);

        Assert.Equal([1, 2, 3, 3], services.Received.Where(order => order.Subscriber == "billing").Select(order => order.Value));
        Assert.Equal([101, 102, 103, 201, 202, 203], services.Database.Booked.Order());
    }

    [Fact]
    public async Task Row_without_a_subscriber_fails_and_one_that_waits_for_a_deleted_subscriber_is_deleted()
    {
        Site shop = await StartSiteAsync("shop");
        await shop.SubscribeAsync("billing", offset: 100);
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
        await shop.Machine.StopAsync();
        await using Store db = shop.Database.Open();
        db.AddRange(((byte[][])[[.. "1"u8], [.. "2"u8]]).Select(payload => new OutboxMessage
        {
            Id = Guid.NewGuid(), Network = "chain", Addressee = StoredAddressee.Subscribers, Topic = Paid, Payload = payload, Options = "{}",
            CreatedAt = DateTimeOffset.UtcNow, State = OutboxState.Failed, Error = "FormatException: 'any:subscriber:*' is not an addressee",
            Layout = null,
        }));
        await db.SaveChangesAsync();

        Site upgraded = await StartSiteAsync("upgraded", database: shop.Database);
        await upgraded.SubscribeAsync("billing", offset: 100);
        await UntilEmptyAsync(upgraded);

        Assert.Equal([101, 102], upgraded.Database.Booked.Order());
    }

    [Fact]
    public async Task Publisher_without_a_volume_remembers_a_subscriber_when_every_process_is_replaced()
    {
        Site shop = await StartSiteAsync("shop");
        await (await shop.SubscribeAsync("shipping", offset: 200)).DisposeAsync();
        shop.Send(To.Subscribers, [1], Paid);
        await UntilStatesAsync(shop, OutboxState.Enqueued);
        await shop.Machine.StopAsync();

        Site replaced = await StartSiteAsync("replaced", database: shop.Database);
        await replaced.SubscribeAsync("billing", offset: 100);
        await UntilAsync(() => shop.Database.Booked.Length == 1);
        Site shipping = await StartSiteAsync("shipping", database: shop.Database);
        await shipping.SubscribeAsync("shipping", offset: 200);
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
        await till.SubscribeAsync("shipping", offset: 1000);
        await UntilAsync(() => StoredSubscribers(acme) is ["shipping order.paid"]);
        await till.Machine.StopAsync();
        await before.Machine.StopAsync();

        Backend backend = await StartBackendAsync(acme, other);
        Site billing = await StartTillAsync(acme);
        await billing.SubscribeAsync("billing", offset: 0);
        await backend.UseAsync(acme, (outbox, db) =>
        {
            for (var number = 0; number < 350; number++)
                outbox.Add(db, To.Subscribers, Paid, number);
            return db.SaveChangesAsync();
        });
        await UntilAsync(() => billing.Database.Booked.Length == 350);
        MeshHandle neighbour = backend.Rooms.Rooms.Single(room => room.Name == other.Name);
        Assert.Empty((await neighbour.Mesh.Queue.GetUsageAsync()).Subscribers);
        await billing.SubscribeAsync("shipping", offset: 1000);
        await UntilSentAsync(acme);

        Assert.Equal([.. Enumerable.Range(0, 350), .. Enumerable.Range(1000, 350)], billing.Database.Booked.Order());
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task New_tenant_keeps_events_for_a_stopped_subscriber_of_the_other_tenants(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Backend before = await StartBackendAsync(acme);
        Site stopped = await StartTillAsync(acme);
        await stopped.SubscribeAsync("shipping", offset: 1000);
        await UntilAsync(() => StoredSubscribers(acme) is ["shipping order.paid"]);
        await stopped.Machine.StopAsync();
        await before.Machine.StopAsync();

        Tenant globex = AddTenant("globex", acme.Database);
        Backend backend = await StartBackendAsync(acme, globex);
        Site till = await StartTillAsync(globex);
        await till.SubscribeAsync("billing", offset: 0);
        await backend.UseAsync(globex, (outbox, db) =>
        {
            outbox.Add(db, To.Subscribers, Paid, 7);
            return db.SaveChangesAsync();
        });
        await UntilAsync(() => till.Database.Booked is [7]);
        Assert.Equal("billing", Assert.Single((await till.Mesh.Queue.GetUsageAsync()).Subscribers).Name);
        await till.SubscribeAsync("shipping", offset: 1000);
        await UntilSentAsync(globex);

        Assert.Equal([7, 1007], till.Database.Booked);
    }

    [Fact]
    public async Task Deleting_a_subscriber_or_its_tenant_deletes_the_stored_registration()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        Site till = await StartTillAsync(acme);
        await till.SubscribeAsync("billing", offset: 0);
        await (await till.SubscribeAsync("shipping", offset: 0)).DisposeAsync();
        await UntilAsync(() => StoredSubscribers(acme).Length == 2);

        await till.Mesh.Queue.DeleteSubscriberAsync("shipping");
        await UntilAsync(() => StoredSubscribers(acme) is ["billing order.paid"]);
        await backend.Rooms.DeleteAsync("acme");

        Assert.Empty(StoredSubscribers(acme));
    }

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Deployment_gives_no_old_event_to_a_subscriber_that_has_registered_since(Provider provider)
    {
        Site first = await StartSiteAsync("first", provider);
        Site services = await StartSiteAsync("services");
        await services.SubscribeAsync("billing", offset: 100);
        await (await services.SubscribeAsync("shipping", offset: 200)).DisposeAsync();
        first.Send(To.Subscribers, [1], Paid);
        await UntilAsync(() => Owing(first.Database) is ["shipping"]);

        await services.SubscribeAsync("search", offset: 300);
        await first.Machine.StopAsync();
        Site second = await StartSiteAsync("second", database: first.Database);
        second.Send(To.Subscribers, [2], Paid);
        await services.SubscribeAsync("shipping", offset: 200);
        await UntilEmptyAsync(second);

        Assert.Equal([101, 102, 201, 202, 302], services.Database.Booked.Order());
        Assert.Equal(5, services.Received.Count);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Backlog_of_an_absent_subscriber_stays_in_the_table_and_then_arrives_in_order(Provider provider)
    {
        const int Count = (2 * SubscriberLane.MaxCopies) + 1;
        Site shop = await StartSiteAsync("shop", provider);
        await shop.SubscribeAsync("billing", offset: 0);
        await (await shop.SubscribeAsync("shipping", offset: Count)).DisposeAsync();

        shop.Send(To.Subscribers, Enumerable.Range(0, Count), Paid, new CallOptions { OrderingKey = "order" });
        await UntilAsync(() => shop.Database.Booked.Length == Count && !Owing(shop.Database).Contains("billing"));

        Assert.Empty(await ((PeerPigeonMesh)shop.Mesh).OwnQueue.ListAsync(new() { State = QueueState.Waiting }, default));
        Assert.Equal([0, Count], (await shop.Mesh.Queue.GetUsageAsync()).Subscribers.Select(subscriber => subscriber.Waiting));
        await shop.SubscribeAsync("shipping", offset: Count);
        await UntilEmptyAsync(shop);
        Assert.Equal(Enumerable.Range(0, 2 * Count), shop.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Clean_stop_leaves_waiting_events_to_a_new_replica_and_not_to_one_of_version_0_7_0(Provider provider)
    {
        Site first = await StartSiteAsync("first", provider);
        await (await first.SubscribeAsync("shipping", offset: 0)).DisposeAsync();
        first.Send(To.Subscribers, [1], Paid);
        await UntilAsync(() => Owing(first.Database).Contains("shipping"));

        await first.Machine.StopAsync();

        Assert.Equal(OutboxLease.Nobody, first.Database.Use(db => db.Set<LeaseRow>().Single().Holder));
        Assert.False(first.Database.TryTakeLeaseAsFormerVersion());
        Site second = AddSite("second", first.Database);
        second.LeaseTimeout = TimeSpan.FromDays(1);
        await second.StartAsync();
        await second.SubscribeAsync("shipping", offset: 0);
        await UntilEmptyAsync(second);
    }

    private static string[] Owing(Database database) =>
        database.Use(db => db.Set<DeliveryRow>().Where(part => part.State != DeliveryState.Finished).Select(part => part.Subscriber).ToArray());

    private static string[] StoredSubscribers(Tenant tenant) =>
        tenant.Database.Use(db => db.Set<SubscriberRow>().Select(row => row.Name + " " + row.Pattern).ToArray());
}
