using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A due row that waits too long is a problem, unless its addressee is offline.</summary>
[Trait("Category", "Long")]
public sealed class StallTests(Postgres postgres) : RoomSpec(postgres)
{
    private static readonly TimeSpan Limit = new MeshOutboxOptions().StallTimeout;

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Backlog_of_an_offline_addressee_stalls_only_after_it_has_been_back_for_the_limit(Provider provider)
    {
        Site office = await StartSiteAsync("office");
        Site shop = await StartSiteAsync("shop", provider);
        shop.Send(office.Address, [1]);
        await UntilEmptyAsync(shop);
        await StopAsync(office, seenBy: shop);
        Guid id = shop.Send(office.Address, [2], topic: "unhandled")[0];
        await UntilStatesAsync(shop, OutboxState.Enqueued);
        Assert.Null(await FindStallAsync(shop, after: 50 * Limit));

        await office.StartAsync();
        await UntilAsync(() => shop.Mesh.GetStatus().ConnectedCount > 0 && shop.Mesh.FindMembers(office.Address) is [{ IsSuspected: false }]);
        Assert.Null(await FindStallAsync(shop, after: Limit / 2));
        Assert.Contains("'unhandled' for 'name:office'", await FindStallAsync(shop, after: Limit / 2), StringComparison.Ordinal);
        await UntilAsync(() => shop.Mesh.GetProblems().Any(problem => $"{problem}".Contains("outbox is stalled", StringComparison.Ordinal)));

        await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, id));
        Assert.Null(await FindStallAsync(shop, after: Limit));
    }

    [Fact]
    public async Task Work_stalls_only_while_a_worker_is_online()
    {
        Site shop = await StartSiteAsync("shop");
        Site office = await StartSiteAsync("office");
        shop.Send(To.Any, [1], topic: "jobs");
        await UntilStatesAsync(shop, OutboxState.Enqueued);
        Assert.Null(await FindStallAsync(shop, after: 2 * Limit));

        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<bool> mayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using IAsyncDisposable handler = office.Mesh.Handle<int, bool>("jobs", (_, _) =>
        {
            running.TrySetResult();
            return mayEnd.Task;
        });
        await running.Task.WaitAsync(HangGuard);

        Assert.Contains("'jobs' for 'any:*'", await FindStallAsync(shop, after: Limit), StringComparison.Ordinal);
        mayEnd.SetResult(true);
    }

    [Fact]
    public async Task Postponed_message_is_not_due()
    {
        Site shop = await StartSiteAsync("shop");
        shop.OnBooking = sale => sale.RetryAfter(TimeSpan.FromHours(1));
        shop.Send(shop.Address, [1, 2]);
        shop.Send(To.Any, [3], "sales.b");
        await UntilStatesAsync(shop, OutboxState.Enqueued, OutboxState.Enqueued, OutboxState.Enqueued);
        await World.WaitUntilAsync(async () => (await shop.Mesh.Queue.ListAsync()).Count(message => message.Reason is not null) == 2, HangGuard);

        Assert.Null(await FindStallAsync(shop, after: 2 * Limit));
    }

    [Fact]
    public async Task Message_for_all_that_waits_only_for_an_offline_member_is_no_stall()
    {
        Site office = await StartSiteAsync("office");
        Site shop = await StartSiteAsync("shop");
        shop.Send(office.Address, [1]);
        await UntilEmptyAsync(shop);
        Site depot = await StartSiteAsync("depot");
        shop.Send(depot.Address, [1]);
        await UntilEmptyAsync(shop);
        await StopAsync(office, seenBy: shop);

        shop.Send(To.All, [2]);
        await UntilStatesAsync(shop, OutboxState.Enqueued);
        string id = shop.Database.Outbox[0].MessageId!;
        await World.WaitUntilAsync(async () => (await shop.Mesh.Queue.GetAsync(id)).Parts![QueueState.Waiting] == 1, HangGuard);

        Assert.Null(await FindStallAsync(shop, after: 2 * Limit));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Row_that_the_holder_of_the_lease_does_not_enqueue_is_a_stall(Provider provider)
    {
        Site shop = AddSite("shop", await NewDatabaseAsync(provider));
        shop.LeaseTimeout = TimeSpan.FromDays(1);
        await using Store db = shop.Database.Open();
        db.Add(new LeaseRow { Network = "chain", Holder = new string('a', 40) });
        await db.SaveChangesAsync();
        await shop.StartAsync();

        shop.Send(To.Name("absent"), [1]);

        Assert.Contains("no instance has enqueued it", await FindStallAsync(shop, after: Limit), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stalled_room_is_named()
    {
        Clock clock = new();
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        await StartTillAsync(acme);
        Backend backend = AddBackend();
        backend.Configure = services => services.AddSingleton<TimeProvider>(clock);
        await backend.StartAsync();
        await backend.OpenAsync(acme);
        await backend.UseAsync(acme, (outbox, db) =>
        {
            outbox.Add(db, Backend.Till, "unhandled", 1);
            return db.SaveChangesAsync();
        });

        await World.WaitUntilAsync(
            async () =>
            {
                clock.Skipped += Limit;
                HealthReportEntry health = await backend.CheckHealthAsync();
                return health.Description!.StartsWith("room 'acme': the outbox is stalled", StringComparison.Ordinal);
            },
            HangGuard);
    }

    /// <summary>Lets the site see its rows, skips some time, and returns its problems; null if it is healthy.</summary>
    private static async Task<string?> FindStallAsync(Site site, TimeSpan after)
    {
        await site.CheckHealthAsync();
        site.Clock.Skipped += after;
        HealthReportEntry health = await site.CheckHealthAsync();
        Assert.Null(health.Exception);
        return health.Status == HealthStatus.Healthy ? null : health.Description;
    }

    private async Task StopAsync(Site site, Site seenBy)
    {
        await site.Machine.StopAsync();
        await UntilAsync(() => seenBy.Mesh.FindMembers(site.Address).Count == 0);
    }
}
