using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Kept events, and <see cref="IMeshQueue.ReplayAsync"/>.</summary>
[Trait("Category", "Long")]
public sealed class ReplayTests(Postgres postgres) : DatabaseSpec(postgres)
{
    private static readonly CallOptions Keyed = new() { OrderingKey = "order" };

    private static readonly DateTimeOffset Beginning = DateTimeOffset.UnixEpoch;

    [Theory, OnSqlite, OnPostgres]
    public async Task New_subscriber_starts_in_the_past_and_gets_its_live_events_afterwards(Provider provider)
    {
        const int Past = SubscriberLane.MaxCopies + OutboxTable.PageSize;
        Site shop = await StartKeepingAsync("shop", await NewDatabaseAsync(provider));
        await PublishAsync(shop, Enumerable.Range(0, Past));
        Site search = await StartSiteAsync("search");

        await shop.Mesh.Queue.ReplayAsync("search", Beginning);
        Assert.Equal(new ReplayStatus(Beginning, BooksAgain: false, Total: null, Remaining: 0), await ProgressOfAsync(shop, "search"));
        await search.SubscribeAsync("search", offset: 0);
        shop.Send(To.Subscribers, [Past, Past + 1], Site.Paid, Keyed);
        await UntilAsync(() => search.Database.Booked.Length == Past + 2);

        Assert.Equal(Enumerable.Range(0, Past + 2), search.Database.Booked);
        Assert.Equal([Past, Past + 1], search.Received.Where(order => !order.IsReplay).Select(order => order.Value));
        await UntilEndedAsync(shop, "search");
        Assert.Equal(Past + 2, shop.Received.Count);
    }

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Inbox_skips_what_the_subscriber_has_booked_unless_the_replay_books_again(Provider provider)
    {
        Site shop = await StartKeepingAsync("shop", await NewDatabaseAsync(provider));
        await PublishAsync(shop, [1]);
        shop.Clock.Error = TimeSpan.FromMinutes(1);
        DateTimeOffset since = shop.Clock.GetUtcNow();
        shop.Send(To.Subscribers, [2, 3], Site.Paid, Keyed);
        await UntilHandledAsync(shop);

        foreach (bool again in (bool[])[false, true, true, false])
        {
            await shop.Mesh.Queue.ReplayAsync("billing", since, again);
            await UntilEndedAsync(shop, "billing");
        }

        Assert.Equal([1, 2, 3, 2, 3, 2, 3], shop.Database.Booked);
        Assert.Equal([2, 3, 2, 3, 2, 3, 2, 3], shop.Received.Where(order => order.IsReplay).Select(order => order.Value));
        Assert.All(shop.Received, order => Assert.Empty(order.Headers));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Replay_that_books_again_survives_a_deployment_and_books_each_event_once_more(Provider provider)
    {
        Site first = await StartKeepingAsync("first", await NewDatabaseAsync(provider));
        Site search = await StartSiteAsync("search");
        await search.SubscribeAsync("search", offset: 0);
        first.Send(To.Subscribers, [1, 2, 3, 4], Site.Paid, Keyed);
        await UntilHandledAsync(first);
        search.OnBooking = order => Assert.NotEqual(3, order.Value);
        await first.Mesh.Queue.ReplayAsync("search", Beginning, bookAgain: true);
        await World.WaitUntilAsync(async () => await ProgressOfAsync(first, "search") is { Total: 4, Remaining: 2 }, HangGuard);

        await first.Machine.CrashAsync();
        Site second = await StartKeepingAsync("second", first.Database);
        second.Send(To.Subscribers, [5], Site.Paid, Keyed);
        Assert.Equal(MeshErrors.Conflict, (await Assert.ThrowsAsync<MeshException>(() => second.Mesh.Queue.ReplayAsync("search", Beginning))).Code);
        search.OnBooking = null;
        await UntilHandledAsync(second);

        Assert.Equal([1, 2, 3, 4, 1, 2, 3, 4, 5], search.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Cancelled_replay_lets_the_live_events_pass_and_keeps_the_past_ones(Provider provider)
    {
        Site shop = await StartKeepingAsync("shop", await NewDatabaseAsync(provider));
        await PublishAsync(shop, [1, 2]);
        shop.OnBooking = order => Assert.False(order.IsReplay);
        await shop.Mesh.Queue.ReplayAsync("billing", Beginning, bookAgain: true);
        await UntilAsync(() => shop.Received.Any(order => order.IsReplay));
        shop.Send(To.Subscribers, [3], Site.Paid, Keyed);

        Assert.True(await shop.Mesh.Queue.CancelReplayAsync("billing"));
        await UntilHandledAsync(shop);

        Assert.Equal([1, 2, 3], shop.Database.Booked);
        Assert.Equal(3, shop.Database.Outbox.Length);
        Assert.False(await shop.Mesh.Queue.CancelReplayAsync("billing"));
    }

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Kept_event_is_no_waiting_message_and_is_deleted_after_its_time(Provider provider)
    {
        Site shop = await StartKeepingAsync("shop", await NewDatabaseAsync(provider));
        await PublishAsync(shop, [1]);
        shop.Clock.Skipped = shop.KeepEvents!.Value / 2;
        Guid later = shop.Send(To.Subscribers, [2], Site.Paid)[0];
        await UntilHandledAsync(shop);
        Assert.Empty(await shop.OperateAsync((outbox, db) => outbox.GetMessages(db).ToListAsync()));

        shop.Clock.Skipped = shop.KeepEvents.Value + TimeSpan.FromHours(1);

        await UntilAsync(() => shop.Database.Outbox.Length == 1);
        Assert.Equal(later, shop.Database.Outbox[0].Id);
    }

    [Fact]
    public async Task Replica_without_the_option_keeps_the_events_of_a_replay_that_it_continues()
    {
        Site first = await StartKeepingAsync("first", await NewDatabaseAsync());
        await PublishAsync(first, [1, 2]);
        first.OnBooking = order => Assert.False(order.IsReplay);
        await first.Mesh.Queue.ReplayAsync("billing", Beginning);
        await UntilAsync(() => first.Received.Any(order => order.IsReplay));
        await first.Machine.StopAsync();

        Site second = await StartSiteAsync("second", database: first.Database);
        await second.SubscribeAsync("billing", offset: 0);
        await UntilEndedAsync(second, "billing");

        Assert.Equal([OutboxState.Handled, OutboxState.Handled], second.Database.Outbox.Select(row => row.State));
    }

    [Theory, OnSqlite, OnPostgres, Trait("Tier", "Commit")]
    public async Task Longest_retention_applies_at_every_replica_until_a_day_after_its_last_one(Provider provider)
    {
        Site first = await StartKeepingAsync("first", await NewDatabaseAsync(provider));
        await UntilAsync(() => first.Database.Use(db => db.Set<DatabaseRow>().Any(row => row.Retention != null)));
        await first.Machine.StopAsync();

        Site without = await StartSiteAsync("without", database: first.Database);
        await PublishAsync(without, [1]);
        await using Store db = first.Database.Open();
        await EventRetention.ApplyAsync(db, TimeSpan.FromMinutes(1), DateTimeOffset.UtcNow.AddHours(1), default);
        Assert.Equal(OutboxState.Handled, Assert.Single(first.Database.Outbox).State);

        await EventRetention.ApplyAsync(db, TimeSpan.FromMinutes(1), DateTimeOffset.UtcNow + EventRetention.Validity, default);
        Assert.Empty(first.Database.Outbox);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Replay_stays_in_its_network_while_the_publisher_is_in_another(Provider provider)
    {
        Site shop = await StartKeepingAsync("shop", await NewDatabaseAsync(provider));
        await PublishAsync(shop, [1, 2]);
        Site stranger = AddSite("stranger", await NewDatabaseAsync());
        stranger.Machine.Settings["PeerPigeon:NetworkName"] = "other";
        await stranger.StartAsync();
        await stranger.SubscribeAsync("search", offset: 0);
        await shop.Mesh.Queue.ReplayAsync("search", Beginning);

        await shop.SwitchAsync("other");
        shop.Send(To.Subscribers, [3], Site.Paid, Keyed);
        await UntilAsync(() => stranger.Database.Booked.Contains(3));
        await shop.SwitchAsync("chain");
        Site search = await StartSiteAsync("search");
        await search.SubscribeAsync("search", offset: 0);
        await UntilAsync(() => search.Database.Booked.Length >= 2);
        await UntilEndedAsync(shop, "search");

        Assert.Equal([1, 2], search.Database.Booked);
        Assert.Equal([3], stranger.Database.Booked);
    }

    [Fact, Trait("Tier", "Commit")]
    public async Task Replay_without_kept_events_is_refused_with_the_option()
    {
        Site shop = await StartSiteAsync("shop");

        MeshException error = await Assert.ThrowsAsync<MeshException>(() => shop.Mesh.Queue.ReplayAsync("billing", Beginning));

        Assert.Contains(nameof(MeshOutboxOptions.KeepEvents), error.Message, StringComparison.Ordinal);
    }

    private static async Task<ReplayStatus?> ProgressOfAsync(Site site, string subscriber) =>
        (await site.Mesh.Queue.GetUsageAsync()).Subscribers.Single(one => one.Name == subscriber).Replay;

    private async Task<Site> StartKeepingAsync(string name, Database database)
    {
        Site site = AddSite(name, database);
        site.KeepEvents = TimeSpan.FromDays(30);
        await site.StartAsync();
        return site;
    }

    /// <summary>Lets the subscriber "billing" book some events.</summary>
    private async Task PublishAsync(Site shop, IEnumerable<int> numbers)
    {
        await shop.SubscribeAsync("billing", offset: 0);
        shop.Send(To.Subscribers, numbers, Site.Paid, Keyed);
        await UntilHandledAsync(shop);
    }

    private Task UntilHandledAsync(Site site) =>
        UntilAsync(() => site.Database.Use(db => db.Set<OutboxMessage>().All(row => row.State == OutboxState.Handled)));

    private Task UntilEndedAsync(Site site, string subscriber) =>
        World.WaitUntilAsync(async () => await ProgressOfAsync(site, subscriber) is null, HangGuard);
}
