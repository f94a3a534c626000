using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Replicas without a state directory send and receive for each of their rooms.</summary>
[Trait("Category", "Long")]
public sealed class RoomOutboxTests(Postgres postgres) : RoomSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Orders_are_booked_in_their_own_database_and_receipts_reach_their_own_till(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Tenant[] tenants = [AddTenant("acme", shared), AddTenant("globex", shared), AddTenant("initech", await NewDatabaseAsync(provider))];
        Site[] tills = [await StartTillAsync(tenants[0]), await StartTillAsync(tenants[1]), await StartTillAsync(tenants[2])];
        Backend backend = await StartBackendAsync(tenants);

        // All tills use the same key.
        for (var i = 0; i < tills.Length; i++)
            await tills[i].Mesh.EnqueueAsync(To.Any, "orders", i, TimeSpan.FromDays(1), new CallOptions { DeduplicationKey = "order 1" });
        await UntilAsync(() => tills.All(till => till.Database.Booked.Length > 0));
        await UntilSentAsync(tenants);

        Assert.Equal([[0], [1], [2]], tills.Select(till => till.Database.Booked));
        Assert.Equal([0, 1], shared.Booked.Order());
        Assert.Equal([2], tenants[2].Database.Booked);
        await UntilHealthAsync(backend, HealthStatus.Healthy);
    }

    [Fact]
    public async Task Room_that_opens_before_the_host_starts_sends_work_to_itself()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Site till = await StartTillAsync(acme);
        Backend backend = AddBackend();
        backend.Build();
        MeshHandle room = await backend.OpenAsync(acme);
        await backend.UseAsync(acme, (outbox, db) =>
        {
            outbox.Add(db, To.Any, "orders", 7);
            return db.SaveChangesAsync();
        });

        await backend.StartAsync();
        await UntilAsync(() => till.Database.Booked is [7]);

        Assert.Equal([7], acme.Database.Booked);
        MeshException refusal = await Assert.ThrowsAsync<MeshException>(() => room.Mesh.EnqueueAsync(To.Any, "orders", 8, TimeSpan.FromDays(1)));
        Assert.Equal(MeshErrors.NoState, refusal.Code);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Replica_without_a_volume_is_replaced_while_the_till_is_off(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Site till = await StartTillAsync(acme);
        Backend first = await StartBackendAsync(acme);
        await first.SendAsync(acme, [0]);
        await UntilSentAsync(acme);
        await till.Machine.StopAsync();
        int[] backlog = [.. Enumerable.Range(1, 450)];
        await first.SendAsync(acme, backlog);
        await UntilAsync(() => acme.Database.Outbox[0].State == OutboxState.Enqueued);
        await UntilPolledAsync(first, 20);
        Assert.InRange(acme.Database.Outbox.Count(row => row.State == OutboxState.Enqueued), 1, OutboxTable.PageSize);

        await StartBackendAsync(acme);
        await first.Machine.StopAsync();
        await till.StartAsync();
        await UntilSentAsync(acme);

        Assert.Equal([0, .. backlog], till.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Other_replica_sends_the_rows_of_one_that_has_crashed(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Backend first = await StartBackendAsync(acme);
        await first.SendAsync(acme, [1, 2], To.Any);
        await UntilAsync(() => acme.Database.Outbox.All(row => row.State == OutboxState.Enqueued));

        await CrashAsync(first, acme.Database);
        Backend second = AddBackend();
        second.LeaseTimeout = TimeSpan.FromMilliseconds(500);
        await second.StartAsync();
        await second.OpenAsync(acme);
        Site till = await StartTillAsync(acme);
        await UntilSentAsync(acme);

        Assert.Equal([1, 2], till.Database.Booked.Order());
    }

    [Fact]
    public async Task Message_for_all_reaches_a_till_that_the_replica_has_seen_and_fails_because_others_may_be_missing()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Site till = await StartTillAsync(acme);
        Backend backend = await StartBackendAsync(acme);
        await backend.Rooms.Get("acme").PingAsync(Backend.Till);
        await till.Machine.StopAsync();

        await backend.SendAsync(acme, [1], To.All);
        await UntilAsync(() => acme.Database.Outbox[0].State == OutboxState.Enqueued);
        await till.StartAsync();
        await UntilAsync(() => acme.Database.Outbox[0].State == OutboxState.Failed);

        Assert.Equal([1], till.Database.Booked);
        Assert.StartsWith($"{MeshErrors.UnknownPeer}: its addressees have handled it", acme.Database.Outbox[0].Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scope_of_a_closed_room_adds_a_message_that_the_reopened_room_sends()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Site till = await StartTillAsync(acme);
        Backend backend = await StartBackendAsync(acme);

        await backend.UseAsync(acme, async (outbox, db) =>
        {
            await backend.Rooms.Rooms[0].DisposeAsync();
            await backend.OpenAsync(acme);
            outbox.Add(db, Backend.Till, "sales.a", 1);
            return await db.SaveChangesAsync();
        });
        await UntilSentAsync(acme);

        Assert.Equal([1], till.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Keys_and_calls_of_one_tenant_do_not_touch_another_in_the_same_database(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Tenant acme = AddTenant("acme", shared);
        Tenant globex = AddTenant("globex", shared);
        foreach (Tenant tenant in (Tenant[])[acme, globex])
            (await StartTillAsync(tenant)).OnBooking = sale => sale.Reject("no paper");
        Backend backend = await StartBackendAsync(acme, globex);
        CallOptions keyed = new() { DeduplicationKey = "receipt 1" };
        Guid[] own = await backend.SendAsync(acme, [1], options: keyed);
        Guid[] other = await backend.SendAsync(globex, [2], options: keyed);
        Assert.Equal(own, await backend.SendAsync(acme, [1], options: keyed));
        await UntilAsync(() => shared.Outbox is [{ State: OutboxState.Failed }, { State: OutboxState.Failed }]);

        Assert.Equal(own, await backend.UseAsync(acme, (outbox, db) => outbox.GetMessages(db).Select(row => row.Id).ToArrayAsync()));
        Assert.False(await backend.UseAsync(acme, (outbox, db) => outbox.RetryAsync(db, other[0])));
        Assert.False(await backend.UseAsync(acme, (outbox, db) => outbox.ReplaceAsync(db, other[0], 3)));
        Assert.False(await backend.UseAsync(acme, (outbox, db) => outbox.DiscardAsync(db, other[0])));
        Assert.Equal(1, await backend.UseAsync(acme, (outbox, db) => outbox.RetryAllAsync(db)));
        Assert.True(await backend.UseAsync(acme, (outbox, db) => outbox.DiscardAsync(db, own[0])));
        await UntilAsync(() => shared.Outbox is [{ Retries: 0 } left] && left.Id == other[0]);

        await World.WaitUntilAsync(async () => (await backend.CheckHealthAsync()).Description is { } text
            && text.StartsWith("room 'globex': 1 outbox messages have failed", StringComparison.Ordinal), HangGuard);
    }

    [Fact]
    public async Task Room_that_has_lost_its_key_sends_nothing()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        await UntilPolledAsync(backend, 1);
        await backend.Rooms.Rooms[0].DisposeAsync();

        await backend.OpenAsync(acme with { Key = null });

        Assert.Contains("NetworkKey", await UntilHealthAsync(backend, HealthStatus.Degraded), StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidOperationException>(() => backend.SendAsync(acme, [1]));
    }

    [Fact]
    public async Task Room_in_another_network_reports_its_former_rows_until_they_are_discarded()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme);
        await UntilPolledAsync(backend, 1);
        Guid[] former = await backend.SendAsync(acme, [1], To.Any);
        await backend.Rooms.Rooms[0].DisposeAsync();

        await backend.OpenAsync(AddTenant("acme", acme.Database));
        Assert.Contains("another network", await UntilHealthAsync(backend, HealthStatus.Degraded), StringComparison.Ordinal);

        Assert.True(await backend.UseAsync(acme, (outbox, db) => outbox.DiscardAsync(db, former[0])));
        await UntilHealthAsync(backend, HealthStatus.Healthy);
    }

    [Fact]
    public async Task Room_with_a_state_directory_sends_too()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Site till = await StartTillAsync(acme);
        Backend backend = AddBackend();
        backend.Machine.Settings["PeerPigeon:StatePath"] = backend.Machine.Directory;
        await backend.StartAsync();
        await backend.OpenAsync(acme);

        await using (AsyncServiceScope job = backend.Rooms.CreateScope("acme"))
        {
            // A singleton's outbox has no scope, so the context names the room.
            var db = job.ServiceProvider.GetRequiredService<Store>();
            backend.Services.GetRequiredService<MeshOutbox<Store>>().Add(db, Backend.Till, "sales.a", 1);
            await db.SaveChangesAsync();
        }

        await UntilSentAsync(acme);
        Assert.Equal([1], till.Database.Booked);
    }
}
