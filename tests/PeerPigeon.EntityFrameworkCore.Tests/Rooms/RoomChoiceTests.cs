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
    [Trait("Category", "Long")]
    [InlineData(null, "headquarters", 1)]
    [InlineData(false, "headquarters", 0)]
    [InlineData(true, "acme", 0)]
    public async Task Beside_a_default_mesh_rooms_are_an_option(bool? usesRooms, string network, int warnings)
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync(), hasKey: false);
        Backend backend = AddBackendWithDefaultMesh();
        backend.Configure = services =>
            services.AddDbContext<Store>(acme.Database.Configure).AddMeshOutbox<Store>(outbox => outbox.UseRooms = usesRooms);
        await backend.StartAsync();
        await backend.OpenAsync(acme);

        await backend.SendAsync(acme, [1, 2]);

        Assert.Equal([network, network], acme.Database.Outbox.Select(row => row.Network));
        Assert.Equal(warnings, backend.Warnings.Count(warning => warning.Id == 2211));
    }

    [Fact]
    public async Task Outbox_of_a_default_mesh_outlives_the_scope_of_a_room()
    {
        Tenant acme = AddTenant("acme", await NewDatabaseAsync());
        Backend backend = AddBackendWithDefaultMesh();
        backend.Configure = services => services.AddDbContext<Store>(acme.Database.Configure);
        await backend.StartAsync();
        await backend.OpenAsync(acme);
        MeshOutbox<Store> kept;
        await using (AsyncServiceScope scope = backend.Rooms.CreateScope("acme"))
            kept = scope.ServiceProvider.GetRequiredService<MeshOutbox<Store>>();

        await using Store db = acme.Database.Open();
        kept.Add(db, To.Any, "sales.a", 1);

        Assert.Equal("headquarters", Assert.Single(db.Set<OutboxMessage>().Local).Network);
    }

    [Fact]
    public async Task Context_that_needs_a_room_cannot_have_the_outbox_of_a_default_mesh()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(AddBackendWithDefaultMesh().StartAsync);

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
