using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The mesh's queue shows and changes the rows of the table, at every replica.</summary>
[Trait("Tier", "Commit")]
public sealed class OperatorTests(Postgres postgres) : RoomSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    public async Task Replica_that_has_sent_nothing_lists_retries_and_purges_failed_rows_by_time(Provider provider)
    {
        Site office = await StartSiteAsync("office");
        office.OnBooking = sale => sale.Reject("no paper");
        Site first = await StartSiteAsync("first", provider);
        first.Send(office.Address, [1]);
        first.Clock.Error = TimeSpan.FromMinutes(1);
        DateTimeOffset between = first.Clock.GetUtcNow();
        first.Send(office.Address, [2]);
        await UntilStatesAsync(first, OutboxState.Failed, OutboxState.Failed);
        await first.Machine.StopAsync();
        office.OnBooking = null;
        IMeshQueue queue = (await StartSiteAsync("second", database: first.Database)).Mesh.Queue;

        QueuedMessage later = Assert.Single(await queue.ListAsync(new() { To = office.Address, Since = between }));
        Assert.Equal(("office", QueueState.Rejected, "rejected: no paper"), (later.Addressee, later.State, later.Reason));
        Assert.Equal(2, (await queue.GetContentAsync(later.MessageId)).ValueAs<int>());
        Assert.Equal(2, (await queue.GetUsageAsync()).Outgoing.Sum(depth => depth.Failed));
        Assert.Equal(1, await queue.PurgeFailedAsync(new() { Until = between }));
        await queue.RetryAsync(later.MessageId);
        await UntilEmptyAsync(first);

        Assert.Equal([2], office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Event_is_retried_for_one_subscriber_and_cancelled_for_another(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        shop.OnBooking = order => Assert.NotEqual("billing", order.Subscriber);
        await shop.SubscribeAsync("billing", offset: 100);
        await shop.SubscribeAsync("search", offset: 200);
        await (await shop.SubscribeAsync("shipping", offset: 300)).DisposeAsync();
        IMeshQueue queue = (await StartSiteAsync("other", database: shop.Database)).Mesh.Queue;
        shop.Send(To.Subscribers, [1], Site.Paid, new CallOptions { MaxAttempts = 1 });
        await World.WaitUntilAsync(async () => (await queue.ListAsync(new() { State = QueueState.Dead })).Count == 1, HangGuard);
        shop.OnBooking = null;

        Assert.Equal(1, await queue.RetryAllAsync(new() { To = To.Subscriber("billing") }));
        QueuedMessage waiting = Assert.Single(await queue.ListAsync(new() { To = To.Subscriber("shipping") }));
        Assert.Equal(QueueState.Cancelled, await queue.CancelAsync(waiting.MessageId));
        await UntilEmptyAsync(shop);

        Assert.Equal([101, 201], shop.Database.Booked.Order());
    }

    [Fact]
    public async Task Pages_have_the_peers_own_messages_and_each_row_once()
    {
        Site shop = await StartSiteAsync("shop");
        To absent = To.Tag("role", "absent");
        await shop.Mesh.EnqueueAsync(absent, "own", 0, Timeout.InfiniteTimeSpan);
        shop.Send(absent, [1], "sent");
        shop.Send(absent, [2, 3], "later", new CallOptions { NotBefore = DateTimeOffset.UtcNow.AddDays(1) });
        await UntilStatesAsync(shop, OutboxState.Enqueued, OutboxState.Scheduled, OutboxState.Scheduled);

        List<QueuedMessage> listed = [];
        while (await shop.Mesh.Queue.ListAsync(new() { Limit = 1, After = listed.LastOrDefault()?.MessageId }) is [var next])
            listed.Add(next);

        Assert.Equal(["own", "sent", "later", "later"], listed.Select(message => message.Topic));
        Assert.Equal(4, (await shop.Mesh.Queue.GetUsageAsync()).Outgoing.Sum(depth => depth.Waiting));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Room_neither_sees_nor_changes_the_rows_of_its_neighbour(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Tenant globex = AddTenant("globex", acme.Database);
        Backend backend = await StartBackendAsync(acme, globex);
        Guid id = (await backend.SendAsync(acme, [1], To.Any, new CallOptions { NotBefore = DateTimeOffset.UtcNow.AddDays(1) }))[0];
        IMeshQueue own = backend.Rooms.Rooms.Single(room => room.Name == acme.Name).Mesh.Queue;
        IMeshQueue other = backend.Rooms.Rooms.Single(room => room.Name == globex.Name).Mesh.Queue;
        string listed = (await own.GetAsync($"{id}")).MessageId;

        Assert.Empty(await other.ListAsync());
        await Assert.ThrowsAsync<MeshException>(() => other.GetContentAsync(listed));
        await Assert.ThrowsAsync<MeshException>(() => other.CancelAsync($"{id}"));
        Assert.Equal(OutboxState.Scheduled, Assert.Single(acme.Database.Outbox).State);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Discard_withdraws_an_unsaved_row_with_its_key(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);
        CallOptions keyed = new() { DeduplicationKey = "reminder" };
        await using Store db = shop.Database.Open();

        Assert.True(await shop.Outbox.DiscardAsync(db, shop.Outbox.Add(db, shop.Address, "sales.a", 1, keyed)));
        shop.Outbox.Add(db, shop.Address, "sales.a", 2, keyed);
        await db.SaveChangesAsync();
        await UntilEmptyAsync(shop);

        Assert.Equal([2], shop.Database.Booked);
    }
}
