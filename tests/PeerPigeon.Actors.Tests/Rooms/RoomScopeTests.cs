using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomScopeTests : IAsyncLifetime
{
    private readonly RealTimeWorld _world = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task Services_of_a_handler_get_its_room_and_the_scopes_end_leaves_it_open()
    {
        TenantTable tenants = TenantTable.Of("acme", "globex");
        tenants.BeforeSetUp = room =>
        {
            room.AddHandler("who", (TopicMessage<int> _, Ledger ledger) => ledger.Room.Name);
            return Task.CompletedTask;
        };
        TenantReplica replica = await StartAsync(tenants);

        foreach (string tenant in (string[])["acme", "globex", "acme"])
        {
            IPeerPigeonMesh mesh = replica.Registry.Get(tenant);
            Assert.Equal(tenant, await mesh.AskAsync<string>(mesh.PeerId, "who", 0));
        }

        Assert.Equal(["acme", "globex"], replica.OpenRooms);
    }

    [Fact]
    public async Task Scope_of_a_job_has_its_room_and_may_be_disposed_synchronously()
    {
        TenantReplica replica = await StartAsync(TenantTable.Of("acme"));
        MeshHandle room = replica.Registry.Rooms[0];

        using (AsyncServiceScope scope = replica.Registry.CreateScope("acme"))
            Assert.Equal(room, scope.ServiceProvider.GetRequiredService<Ledger>().Room);

        Assert.Same(room, Assert.Single(replica.Registry.Rooms));
    }

    [Fact]
    public async Task Application_closes_a_room_through_the_handle_of_its_scope()
    {
        TenantReplica replica = await StartAsync(tenants: null);
        MeshHandle room = await replica.Registry.OpenAsync("game", new MeshOptions());
        await using AsyncServiceScope scope = replica.Registry.CreateScope("game");

        await scope.ServiceProvider.GetRequiredService<MeshHandle>().DisposeAsync();

        Assert.True(room.Closed.IsCompleted);
    }

    [Fact]
    public async Task Scope_selects_one_open_room_once()
    {
        TenantReplica replica = await StartAsync(TenantTable.Of("acme", "globex"));
        await using AsyncServiceScope scope = replica.Host.Services.CreateAsyncScope();
        CurrentRoom current = scope.ServiceProvider.GetRequiredService<CurrentRoom>();

        Assert.Contains("CurrentRoom.Select", Assert.Throws<InvalidOperationException>(() => current.Name).Message);
        Assert.False(current.TrySelect("acmee"));
        Assert.Contains("'acmee' is not open", Assert.Throws<InvalidOperationException>(() => replica.Registry.CreateScope("acmee")).Message);
        current.Select("acme");
        current.Select("acme");
        Assert.Contains("cannot change to 'globex'", Assert.Throws<InvalidOperationException>(() => current.Select("globex")).Message);
        Assert.Equal("acme", current.Handle.Name);
    }

    [Fact]
    public async Task Mesh_without_a_key_is_that_of_the_scopes_room()
    {
        using IHost host = BuildWithDefaultMesh(_ => { });
        await host.StartAsync();
        MeshRegistry registry = host.Services.GetRequiredService<MeshRegistry>();
        await registry.OpenAsync("acme", new MeshOptions());

        await using AsyncServiceScope ofRoom = registry.CreateScope("acme");
        await using AsyncServiceScope plain = host.Services.CreateAsyncScope();

        IPeerPigeonMesh declared = registry.Get(MeshRegistry.DefaultName);
        Assert.Same(registry.Get("acme"), ofRoom.ServiceProvider.GetRequiredService<IPeerPigeonMesh>());
        Assert.Same(declared, ofRoom.ServiceProvider.GetRequiredKeyedService<IPeerPigeonMesh>(MeshRegistry.DefaultName));
        Assert.Same(declared, plain.ServiceProvider.GetRequiredService<IPeerPigeonMesh>());
        Assert.Null(plain.ServiceProvider.GetService<MeshHandle>());
        CurrentRoom late = plain.ServiceProvider.GetRequiredService<CurrentRoom>();
        Assert.Contains("has the default mesh", Assert.Throws<InvalidOperationException>(() => late.Select("acme")).Message);
        await host.StopAsync();
    }

    [Fact]
    public async Task Handler_of_a_room_gets_the_default_mesh_only_by_its_key()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        _world.AddMachine("backend").Attach(builder);
        builder.Services.AddPeerPigeon(options => options.NetworkName = "office");
        builder.Services.AddScoped<Checkout>().AddSingleton<Notifier>().AddSingleton<Auditor>();
        IHost host = builder.Build();
        await host.StartAsync();
        MeshOptions connected = new() { SignalingUrl = _world.Hub.Address };
        MeshHandle room = await host.Services.GetRequiredService<MeshRegistry>().OpenAsync("acme", connected);

        var refusal = Assert.Throws<InvalidOperationException>(() => room.AddHandler("pay", (TopicMessage<int> _, Checkout checkout) => 0));
        room.AddHandler("audit", (TopicMessage<int> _, Auditor auditor) => auditor.Mesh.NetworkName.Value);
        room.AddHandler("nest", (TopicMessage<int> _, IServiceScopeFactory scopes) =>
        {
            using IServiceScope nested = scopes.CreateScope();
            return Assert.Throws<InvalidOperationException>(() => nested.ServiceProvider.GetService<IPeerPigeonMesh>()).Message;
        });

        Assert.Contains("depends on the singleton Notifier", refusal.Message);
        Assert.Equal("office", await room.Mesh.AskAsync<string>(room.Mesh.PeerId, "audit", 1));
        Assert.Contains("in a scope without a room", await room.Mesh.AskAsync<string>(room.Mesh.PeerId, "nest", 1));
    }

    [Fact]
    public async Task Singleton_with_the_default_mesh_stops_a_host_that_lists_rooms()
    {
        using IHost host = BuildWithDefaultMesh(services => services.AddMeshRooms<NoRooms>().AddSingleton<Auditor>().AddSingleton<Notifier>());

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("depends on the singleton Notifier", error.Message);
    }

    [Fact]
    public async Task Handler_of_a_declared_mesh_that_takes_a_handle_stops_the_start()
    {
        using IHost host = BuildWithDefaultMesh(services => services.AddMeshHandler("who", (TopicMessage<int> _, MeshHandle room) => room.Name));

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("has the parameter 'room'", error.Message);
    }

    private static IHost BuildWithDefaultMesh(Action<IServiceCollection> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddPeerPigeon(options => options.NetworkName = "office");
        configure(builder.Services);
        return builder.Build();
    }

    private Task<TenantReplica> StartAsync(TenantTable? tenants) =>
        TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, "replica"), tenants, services => services.AddScoped(Ledger.Create));

    private sealed record Checkout(Notifier Notifier);

    private sealed record Notifier(IPeerPigeonMesh Mesh);

    private sealed record Auditor([FromKeyedServices(MeshRegistry.DefaultName)] IPeerPigeonMesh Mesh);

    private sealed record Ledger(MeshHandle Room)
    {
        public static Ledger Create(IServiceProvider scope) => new(scope.GetRequiredService<MeshHandle>());
    }

    private sealed class NoRooms : IRoomSource
    {
        public Task<IReadOnlyDictionary<string, MeshOptions>> ListAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyDictionary<string, MeshOptions>>(new Dictionary<string, MeshOptions>());

        public Task SetUpAsync(MeshHandle room, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
