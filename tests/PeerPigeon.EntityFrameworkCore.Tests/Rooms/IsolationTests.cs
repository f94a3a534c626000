using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A row is sent only in its tenant's network. All tenants share one database, and call their till "till".</summary>
[Trait("Category", "Long")]
public sealed class IsolationTests(Postgres postgres) : RoomSpec(postgres)
{
    // The number of a message says whose it is.
    private const int NumbersPerTenant = 1000;

    [Theory, Trait("Tier", "Commit")]
    [InlineData(Provider.Sqlite, 1)]
    public Task Rows_stay_in_their_network_while_rooms_open_and_close(Provider provider, int seed) => RunAsync(provider, seed);

    [Theory, OnSqlite, OnPostgres]
    public Task Rows_stay_in_their_network_with_another_seed(Provider provider) => RunAsync(provider, seed: 2);

    [Fact]
    public async Task Rows_of_rooms_that_meet_in_global_wait_for_their_own_tills()
    {
        Database shared = await NewDatabaseAsync();
        Tenant acme = AddTenant("acme", shared, hasKey: false) with { MayFallBack = true };
        Tenant globex = AddTenant("globex", shared, hasKey: false) with { MayFallBack = true };
        Site stranger = await StartTillAsync(acme with { Network = "global" });
        Backend backend = await StartBackendAsync(acme, globex);
        await UntilAsync(() => backend.Rooms.Rooms.All(room => room.Mesh.GetStatus() is { IsInFallbackMode: true, ConnectedCount: > 0 }));

        await SendEveryKindAsync(backend, acme, 0);
        await SendEveryKindAsync(backend, globex, NumbersPerTenant);
        await UntilAsync(() => shared.Outbox.All(row => row.State == OutboxState.Enqueued || row.Error is not null));
        Assert.Equal(["acme", "globex"], shared.Outbox.Select(row => row.Network).Distinct(StringComparer.Ordinal));

        Site till = await StartTillAsync(acme with { MayFallBack = false });
        await UntilAsync(() => till.Database.Booked.Length >= 3);
        Assert.Equal([0, 1, 2], till.Database.Booked.Order());
        Assert.Equal(3, shared.Outbox.Count(row => row.Network == "globex"));
        Assert.Empty(stranger.Received);
    }

    private static async Task SendEveryKindAsync(Backend backend, Tenant tenant, int first)
    {
        await backend.SendAsync(tenant, [first], Backend.Till);
        await backend.SendAsync(tenant, [first + 1], To.Any);
        await backend.SendAsync(tenant, [first + 2], To.All);
    }

    private async Task RunAsync(Provider provider, int seed)
    {
        // Two networks differ only in their keys, and a third has the same name and no key.
        Database shared = await NewDatabaseAsync(provider);
        Tenant[] tenants = [AddTenant("acme", shared), AddTenant("globex", shared), AddTenant("initech", shared, hasKey: false)];
        tenants = [.. tenants.Select(tenant => tenant with { Network = "shop" })];
        Site[] tills = [await StartTillAsync(tenants[0]), await StartTillAsync(tenants[1]), await StartTillAsync(tenants[2])];
        Backend[] replicas = [await StartBackendAsync(tenants), await StartBackendAsync(tenants)];
        List<int>[] saved = [[], [], []];

        Random random = new(seed);
        for (var step = 0; step < 40; step++)
        {
            int index = random.Next(tenants.Length);
            Tenant tenant = tenants[index];
            Backend replica = replicas[random.Next(replicas.Length)];
            MeshHandle room = replica.Rooms.Rooms.SingleOrDefault(open => open.Name == tenant.Name) ?? await replica.OpenAsync(tenant);
            int number = (index * NumbersPerTenant) + step;
            saved[index].Add(number);
            await replica.UseAsync(tenant, async (outbox, db) =>
            {
                if (random.Next(5) == 0)
                    await room.DisposeAsync();
                outbox.Add(db, random.Next(2) == 0 ? Backend.Till : To.Any, "sales.a", number);
                return await db.SaveChangesAsync();
            });
        }

        foreach (Tenant closed in tenants.Where(tenant => !replicas[0].Rooms.TryGet(tenant.Name, out _)))
            await replicas[0].OpenAsync(closed);
        await UntilSentAsync(tenants);

        Assert.Equal(saved, tills.Select(till => till.Received.Select(message => message.Value).Distinct().Order().ToList()));
        Assert.Equal(saved, tills.Select(till => till.Database.Booked.Order().ToList()));
    }
}
