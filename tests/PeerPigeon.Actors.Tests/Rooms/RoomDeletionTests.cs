using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Rooms;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomDeletionTests : IAsyncLifetime
{
    private const string Tenant = "Acme Ltd";

    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private readonly RealTimeWorld _world = new();
    private readonly TestMachine _machine;

    public RoomDeletionTests() => _machine = _world.AddMachine("replica");

    private string[] Folders => Directory.GetDirectories(Path.Combine(_machine.Directory, "state", "rooms"));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task Successor_of_a_deleted_room_gets_nothing_of_it()
    {
        TenantReplica replica = await TenantReplica.StartAsync(_machine, tenants: null);
        MeshOptions options = new() { AllowGlobalFallback = false };
        MeshHandle first = await replica.Registry.OpenAsync(Tenant, options);
        await first.Mesh.Storage.StoreAsync("secret", "plans", Shared);
        await first.Mesh.EnqueueAsync(To.Any, "orders", 1, TimeSpan.FromHours(1));

        Assert.True(await replica.Registry.DeleteAsync(Tenant));
        Assert.True(first.Closed.IsCompleted);
        Assert.Empty(Folders);
        Assert.False(await replica.Registry.DeleteAsync(Tenant));

        MeshHandle second = await replica.Registry.OpenAsync(Tenant, options);
        Assert.Null(await second.Mesh.Storage.GetAsync<string>("secret"));
        Assert.Empty((await second.Mesh.Queue.GetUsageAsync()).Outgoing);
    }

    [Fact]
    public async Task Tenant_is_deleted_only_after_it_has_left_a_list_that_can_be_read()
    {
        TenantTable tenants = TenantTable.Of(Tenant, "globex");
        TenantReplica replica = await TenantReplica.StartAsync(_machine, tenants);
        InvalidOperationException listed = await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Registry.DeleteAsync(Tenant));
        Assert.Contains("still lists", listed.Message);

        tenants.Keys.TryRemove(Tenant, out _);
        tenants.BeforeList = _ => throw new IOException("the database is down");
        await Assert.ThrowsAsync<IOException>(() => replica.Registry.DeleteAsync(Tenant));
        Assert.Equal([Tenant, "globex"], replica.OpenRooms);

        tenants.BeforeList = _ => Task.CompletedTask;
        Assert.True(await replica.Registry.DeleteAsync(Tenant));
        Assert.EndsWith("room-globex", Assert.Single(Folders));
    }

    [Fact]
    public async Task Removed_tenant_keeps_its_state_until_a_later_process_deletes_it()
    {
        TenantTable tenants = TenantTable.Of(Tenant);
        TenantReplica replica = await TenantReplica.StartAsync(_machine, tenants);
        tenants.Keys.Clear();
        await replica.Registry.RefreshAsync();
        await replica.StopAsync();
        Assert.Single(Folders);

        TenantReplica restarted = await TenantReplica.StartAsync(
            _machine, tenants, services => services.AddOptions<MeshOptions>(Tenant).Validate(options => options.NetworkKey is not null));

        Assert.True(await restarted.Registry.DeleteAsync(Tenant));
        Assert.Empty(Folders);
    }

    [Fact]
    public async Task Deletion_keeps_the_applications_files_and_a_directory_that_is_in_use()
    {
        TenantReplica replica = await TenantReplica.StartAsync(_machine, tenants: null);
        MeshOptions options = new() { StatePath = Path.Combine(_machine.Directory, "own") };
        await replica.Registry.OpenAsync("game", options);
        await File.WriteAllTextAsync(Path.Combine(options.StatePath, "invoice.txt"), "keep");

        await Assert.ThrowsAsync<IOException>(() => replica.Registry.DeleteAsync("other", options));
        Assert.True(await replica.Registry.DeleteAsync("game"));

        Assert.Equal([".gitignore", "invoice.txt", "lock"], Directory.GetFiles(options.StatePath).Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task Room_cannot_open_while_its_rows_are_being_deleted()
    {
        SlowParticipant outbox = new();
        TenantReplica replica = await TenantReplica.StartAsync(_machine, tenants: null, services => services.AddSingleton<IRoomParticipant>(outbox));

        Task deletion = replica.Registry.DeleteAsync(Tenant);
        Assert.Equal(Tenant, await outbox.Deleting.Task.WaitAsync(HostedNetwork.HangGuard));
        Task<MeshHandle> opening = replica.Registry.OpenAsync(Tenant, new MeshOptions());
        await replica.Registry.OpenAsync("later", new MeshOptions());
        Assert.False(opening.IsCompleted);

        outbox.Done.SetResult();
        await deletion;
        Assert.Equal(Tenant, (await opening).Name);
    }

    [Fact]
    public async Task Handler_cannot_wait_for_the_deletion_of_its_own_room()
    {
        TenantReplica replica = await TenantReplica.StartAsync(_machine, tenants: null);
        MeshHandle room = await replica.Registry.OpenAsync("game", new MeshOptions());
        room.AddHandler("end", async (TopicMessage<int> _) =>
            (await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Registry.DeleteAsync("game"))).Message);

        Assert.Contains("use a background service", await room.Mesh.AskAsync<string>(room.Mesh.PeerId, "end", 0));
    }

    [Fact]
    public void Simulated_service_deletes_a_rooms_directory()
    {
        using TestWorld world = new();
        TestService service = world.AddService();
        MeshOptions options = new() { StatePath = "game", AllowGlobalFallback = false };
        MeshHandle first = world.Run(() => service.Registry.OpenAsync("game", options));

        Assert.True(world.Run(() => service.Registry.DeleteAsync("game")));

        Assert.NotEqual(first.Mesh.PeerId, world.Run(() => service.Registry.OpenAsync("game", options)).Mesh.PeerId);
    }

    private sealed class SlowParticipant : IRoomParticipant
    {
        public TaskCompletionSource<string> Deleting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Done { get; } = new();

        public void OnOpening(MeshHandle room)
        {
        }

        public Task DeleteAsync(string room, IServiceProvider scope, CancellationToken cancellationToken)
        {
            Deleting.SetResult(scope.GetRequiredService<CurrentRoom>().Name);
            return Done.Task;
        }
    }
}
