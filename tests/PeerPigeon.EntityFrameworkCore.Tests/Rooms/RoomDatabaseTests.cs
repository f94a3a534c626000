using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using Xunit.Abstractions;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Rooms share the work on a database that they share, and do not wait for each other on separate ones.</summary>
[Trait("Category", "Long")]
public sealed class RoomDatabaseTests(Postgres postgres, ITestOutputHelper output) : RoomSpec(postgres)
{
    private const string BackendConnections = "SELECT count(*)::int FROM pg_stat_activity WHERE application_name = 'backend'";

    [Theory, OnSqlite, OnPostgres]
    public async Task Two_hundred_idle_tenants_cost_one_query_for_each_poll(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Database labelled = provider != Provider.Postgres ? shared : shared with { Connection = $"{shared.Connection};Application Name=backend" };
        Tenant[] tenants = [.. Enumerable.Range(0, 200).Select(number => AddTenant($"tenant-{number}", labelled))];
        Backend backend = AddBackend();
        backend.Build();
        foreach (Tenant tenant in tenants)
            await backend.OpenAsync(tenant, connects: false);
        await backend.StartAsync();
        await UntilAsync(() => shared.Use(db => db.Set<RoomRow>().Count()) == tenants.Length);
        await UntilPolledAsync(backend, 10);

        (int All, int Polls) before = backend.Commands.Counts;
        await UntilPolledAsync(backend, 40);
        (int All, int Polls) after = backend.Commands.Counts;

        // A poll can be under way at either end.
        int polls = after.Polls - before.Polls;
        output.WriteLine($"{after.All - before.All} commands in {polls} polls");
        Assert.InRange(after.All - before.All, polls - 1, polls + 1);
        if (provider == Provider.Postgres)
        {
            Assert.InRange(shared.Use(db => db.Database.SqlQueryRaw<int>(BackendConnections).AsEnumerable().Single()), 1, 2);
            await AssertAllSendAtOnceAsync(backend, tenants);
        }
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Poller_finds_the_row_of_a_late_commit_after_another_room_has_closed(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Tenant acme = AddTenant("acme", shared);
        Tenant globex = AddTenant("globex", shared);
        Backend backend = await StartBackendAsync(acme, globex);
        Site till = await StartTillAsync(globex);
        await UntilPolledAsync(backend, 2);
        await backend.Rooms.Rooms[0].DisposeAsync();

        // EF Core does not see this commit, so only a poll finds the row.
        await backend.UseAsync(globex, (outbox, db) => db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            outbox.Add(db, Backend.Till, "sales.a", 1);
            await db.SaveChangesAsync();
            await UntilPolledAsync(backend, 3);
            await transaction.GetDbTransaction().CommitAsync();
            return true;
        }));
        await UntilSentAsync(globex);

        Assert.Equal([1], till.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Database_that_fails_is_reported_with_its_room_and_delays_no_other(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Tenant globex = AddTenant("globex", await NewDatabaseAsync(provider));
        Site till = await StartTillAsync(globex);
        Backend backend = await StartBackendAsync(acme, globex);
        await UntilAsync(() => acme.Database.Use(db => db.Set<RoomRow>().Any()));

        acme.Database.Execute("""ALTER TABLE "PeerPigeonOutbox" RENAME TO "Away" """);

        // A maintenance task can be the first to fail.
        await World.WaitUntilAsync(ReportsSendingAsync, HangGuard);
        await backend.SendAsync(globex, [1]);
        await UntilSentAsync(globex);

        Assert.Equal([1], till.Database.Booked);
        acme.Database.Execute("""ALTER TABLE "Away" RENAME TO "PeerPigeonOutbox" """);
        await UntilHealthAsync(backend, HealthStatus.Healthy);

        async Task<bool> ReportsSendingAsync()
        {
            string problems = await UntilHealthAsync(backend, HealthStatus.Degraded);
            return problems.Contains("room 'acme': the outbox cannot send", StringComparison.Ordinal);
        }
    }

    [Theory, OnPostgres]
    public async Task Database_that_hangs_is_reported_with_its_rooms_and_delays_no_other(Provider provider)
    {
        Database locked = await NewDatabaseAsync(provider) with { Retries = false };
        Database patient = locked with { Connection = $"{locked.Connection};Command Timeout=0" };
        Tenant[] stuck = [.. Enumerable.Range(0, 6).Select(number => AddTenant($"stuck-{number}", patient))];
        Tenant globex = AddTenant("globex", await NewDatabaseAsync(provider));
        Site till = await StartTillAsync(globex);
        await using Store blocker = locked.Open();
        await blocker.Database.BeginTransactionAsync();
        await blocker.Database.ExecuteSqlRawAsync("""LOCK TABLE "PeerPigeonOutbox", "PeerPigeonOutboxLease" """);
        Backend backend = await StartBackendAsync([.. stuck, globex]);

        await backend.SendAsync(globex, [1]);
        await UntilSentAsync(globex);

        Assert.Equal([1], till.Database.Booked);
        Assert.StartsWith("room 'stuck-0': the outbox has waited", await UntilHealthAsync(backend, HealthStatus.Degraded), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Effects_in_separate_databases_do_not_take_turns()
    {
        Backend backend = AddBackend();
        backend.Configure = services => services.AddSingleton<TimeProvider, StoppedTimers>();
        await backend.StartAsync();
        MeshHandle acme = await backend.OpenAsync(AddTenant("acme", await NewDatabaseAsync()));
        MeshHandle globex = await backend.OpenAsync(AddTenant("globex", await NewDatabaseAsync()));
        TaskCompletionSource running = new();
        TaskCompletionSource mayEnd = new();
        backend.OnOrder = room => room == "acme" && running.TrySetResult() ? mayEnd.Task : Task.CompletedTask;
        CallOptions patient = new() { Timeout = HangGuard };

        Task<bool> slow = acme.Mesh.AskAsync<bool>(acme.Mesh.PeerId, "orders", 1, patient);
        await running.Task.WaitAsync(HangGuard);
        Assert.True(await globex.Mesh.AskAsync<bool>(globex.Mesh.PeerId, "orders", 2, patient));

        mayEnd.SetResult();
        Assert.True(await slow);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Cleanup_of_the_inbox_reaches_the_database_of_every_room(Provider provider)
    {
        Tenant[] tenants = [AddTenant("acme", await NewDatabaseAsync(provider)), AddTenant("globex", await NewDatabaseAsync(provider))];
        Tenant broken = AddTenant("broken", await NewDatabaseAsync(provider));
        broken.Database.Execute("""DROP TABLE "PeerPigeonInbox" """);
        Backend backend = await StartBackendAsync([broken, .. tenants]);
        foreach (Tenant tenant in tenants)
        {
            await using Store db = tenant.Database.Open();
            db.Add(new InboxKey { Id = Guid.NewGuid(), CreatedAt = DateTimeOffset.UtcNow.AddDays(-500) });
            db.Add(new InboxKey { Id = Guid.NewGuid(), CreatedAt = DateTimeOffset.UtcNow });
            await db.SaveChangesAsync();
        }

        await backend.Services.GetServices<IHostedService>().OfType<InboxService<Store>>().Single().CleanUpAsync(CancellationToken.None);

        Assert.All(tenants, tenant => Assert.Equal(1, tenant.Database.Use(db => db.Set<InboxKey>().Count())));
        Assert.Contains("'broken'", Assert.Single(backend.Warnings, warning => warning.Id is 2205 or 2210).Text, StringComparison.Ordinal);
    }

    // Each effect holds one of the pool's 20 connections while it adds a message.
    private async Task AssertAllSendAtOnceAsync(Backend backend, Tenant[] tenants)
    {
        await Task.WhenAll(tenants.Select(tenant => backend.UseAsync(tenant, (outbox, db) =>
        {
            outbox.Add(db, To.Any, "orders", 1);
            return db.SaveChangesAsync();
        })));
        await UntilAsync(() => tenants[0].Database.Booked.Length == tenants.Length);
        Assert.DoesNotContain(backend.Warnings, warning => warning.Id == 2209);
    }

    /// <summary>A turn in the inbox never times out.</summary>
    private sealed class StoppedTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
