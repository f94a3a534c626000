using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The network of a row is never a guess.</summary>
public sealed class RoomChoiceTests(Postgres postgres) : RoomSpec(postgres)
{
    [Fact]
    public async Task Call_without_a_room_with_two_or_with_another_database_is_refused()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Tenant globex = AddTenant("globex", await NewDatabaseAsync());
        Backend backend = await StartBackendAsync(acme, globex);
        await using AsyncServiceScope ofAcme = backend.Rooms.CreateScope("acme");
        await using AsyncServiceScope ofGlobex = backend.Rooms.CreateScope("globex");
        await using Store unscoped = globex.Database.Open();

        AssertRefused("this call has none", backend.Services, unscoped);
        AssertRefused("resolve both from one scope", ofAcme.ServiceProvider, ofGlobex.ServiceProvider.GetRequiredService<Store>());
        AssertRefused("would never be sent", ofAcme.ServiceProvider, unscoped);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pooled_context_and_factory_use_the_room_of_the_outbox(bool usesFactory)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Site till = await StartTillAsync(acme);
        Backend backend = AddBackend();
        backend.Configure = services =>
            services.AddDbContextPool<Store>(acme.Database.Configure).AddPooledDbContextFactory<Store>(acme.Database.Configure);
        await backend.StartAsync();
        await backend.OpenAsync(acme);

        await backend.UseAsync(acme, async (outbox, pooled) =>
        {
            await using Store created = await backend.Services.GetRequiredService<IDbContextFactory<Store>>().CreateDbContextAsync();
            Store db = usesFactory ? created : pooled;
            AssertRefused("this call has none", backend.Services, db);
            outbox.Add(db, Backend.Till, "sales.a", 1);
            return await db.SaveChangesAsync();
        });
        await UntilSentAsync(acme);

        Assert.Equal([1], till.Database.Booked);
    }

    [Theory]
    [InlineData(null, "acme")]
    [InlineData(false, "headquarters")]
    [InlineData(true, "acme")]
    public async Task Outbox_of_a_room_beside_a_default_mesh_keeps_its_network_beyond_its_scope(bool? usesRooms, string network)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(), hasKey: false);
        Backend backend = AddBackendWithDefaultMesh();
        backend.Configure = services =>
            services.AddDbContext<Store>(acme.Database.Configure).AddMeshOutbox<Store>(outbox => outbox.UseRooms = usesRooms);
        await backend.StartAsync();
        await backend.OpenAsync(acme);
        await backend.SendAsync(acme, [1]);
        await UntilAsync(() => usesRooms == false || acme.Database.Outbox[0].Error is not null);
        MeshOutbox<Store> kept = await backend.UseAsync(acme, (outbox, _) => Task.FromResult(outbox));

        await using Store db = acme.Database.Open();
        kept.Add(db, To.Any, "sales.a", 2);
        await db.SaveChangesAsync();

        Assert.Equal([network, network], acme.Database.Outbox.Select(row => row.Network));
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Default_mesh_and_room_share_a_table_and_see_only_their_own_rows(Provider provider)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(provider));
        Backend backend = AddBackendWithDefaultMesh();
        backend.Machine.Settings["PeerPigeon:StatePath"] = Path.Combine(World.Directory, "state");
        backend.Configure = services => services.AddDbContext<Store>(acme.Database.Configure);
        await backend.StartAsync();
        await backend.OpenAsync(acme);
        var unscoped = backend.Services.GetRequiredService<MeshOutbox<Store>>();
        await using Store db = acme.Database.Open();

        Guid ofRoom = (await backend.SendAsync(acme, [1], To.Any))[0];
        Guid own = unscoped.Add(db, To.Any, "sales.a", 2);
        await db.SaveChangesAsync();
        await UntilAsync(() => acme.Database.Outbox.All(row => row.State == OutboxState.Enqueued));

        Assert.Equal([own], unscoped.GetMessages(db).Select(row => row.Id));
        Assert.False(await unscoped.DiscardAsync(db, ofRoom));
        Assert.Equal(0, (await backend.CheckHealthAsync()).Data["outbox.otherNetworks"]);
    }

    [Fact]
    public async Task Handler_of_a_room_cannot_use_the_outbox_of_the_default_mesh_by_accident()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = AddBackendWithDefaultMesh();
        backend.Configure = services => services.AddDbContext<Store>(acme.Database.Configure);
        await backend.StartAsync();
        MeshHandle room = await backend.OpenAsync(acme);
        await using Store unscoped = acme.Database.Open();
        room.AddHandler("check", (TopicMessage<int> _) => AssertRefused("an outbox without a room", backend.Services, unscoped));

        await room.Mesh.AskAsync<object>(room.Mesh.PeerId, "check", 1);
    }

    [Fact]
    public async Task Context_that_needs_a_room_has_no_outbox_for_the_default_mesh()
    {
        Backend backend = AddBackendWithDefaultMesh();
        await backend.StartAsync();
        await using Store unscoped = (await NewDatabaseAsync()).Open();
        AssertRefused("this call has none", backend.Services, unscoped);

        Backend forced = AddBackendWithDefaultMesh();
        forced.Configure = services => services.AddMeshOutbox<Store>(outbox => outbox.UseRooms = false);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(forced.StartAsync);
        Assert.Contains("UseRooms", error.Message, StringComparison.Ordinal);
    }

    private static void AssertRefused(string reason, IServiceProvider scope, Store db)
    {
        var error = Assert.Throws<InvalidOperationException>(() => scope.GetRequiredService<MeshOutbox<Store>>().Add(db, To.Any, "sales.a", 1));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        Assert.Empty(db.ChangeTracker.Entries());
    }

    private Backend AddBackendWithDefaultMesh()
    {
        Backend backend = AddBackend();
        backend.HasDefaultMesh = true;
        backend.Machine.Settings["PeerPigeon:NetworkName"] = "headquarters";
        return backend;
    }
}
