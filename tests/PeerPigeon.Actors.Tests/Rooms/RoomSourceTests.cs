using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomSourceTests : IAsyncLifetime
{
    private readonly RealTimeWorld _world = new();
    private readonly TenantTable _tenants = TenantTable.Of("acme", "globex");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task Rooms_follow_the_list_and_leave_the_applications_own_alone()
    {
        TenantReplica replica = await StartAsync();
        Assert.Equal(["acme", "globex"], replica.OpenRooms);
        MeshHandle acme = replica.Registry.Rooms[0];
        await replica.Registry.OpenAsync("own", new MeshOptions());

        _tenants.Keys.TryRemove("globex", out _);
        _tenants.Keys["initech"] = TenantTable.NewKey();
        await replica.Registry.RefreshAsync();

        Assert.Equal(["acme", "initech", "own"], replica.OpenRooms);
        Assert.Same(acme, replica.Registry.Rooms[0]);
        Assert.Empty(replica.Registry.GetProblems());
    }

    [Fact]
    public async Task Replica_notices_a_change_without_a_signal()
    {
        TenantReplica replica = await StartAsync(rooms => rooms.PollInterval = TimeSpan.FromMilliseconds(20));

        _tenants.Keys["initech"] = TenantTable.NewKey();

        await _world.WaitUntilAsync(() => replica.OpenRooms.Contains("initech"));
        Assert.Equal(3, replica.Registry.Rooms.Count);
    }

    [Fact]
    public async Task Failing_source_closes_nothing_and_is_read_again_by_itself()
    {
        TenantReplica replica = await StartAsync();
        _tenants.BeforeList = _ => throw new IOException("the database is down");
        _tenants.Keys.TryRemove("globex", out _);

        await Assert.ThrowsAsync<IOException>(() => replica.Registry.RefreshAsync());

        Assert.Equal(["acme", "globex"], replica.OpenRooms);
        MeshRegistry.Problem problem = Assert.Single(replica.Registry.GetProblems());
        Assert.Equal((null, MeshRegistry.Problem.SourceFailed), (problem.Room, problem.Code));
        Assert.Contains("the database is down", problem.Detail);

        _tenants.BeforeList = _ => Task.CompletedTask;
        await _world.WaitUntilAsync(() => replica.Registry.GetProblems().Count == 0);
        Assert.Equal(["acme"], replica.OpenRooms);
    }

    [Fact]
    public async Task Bad_tenants_are_reported_and_harm_no_other()
    {
        _tenants.Keys["bad-key"] = "hunter2";
        _tenants.Keys["bad\nname"] = TenantTable.NewKey();
        _tenants.BeforeSetUp = room => room.Name == "globex" ? throw new IOException("its database is down") : Task.CompletedTask;

        TenantReplica replica = await StartAsync();

        Assert.Equal(["acme"], replica.OpenRooms);
        Assert.Equal(["bad\nname", "bad-key", "globex"], replica.Registry.GetProblems().Select(problem => problem.Room));
        Assert.All(replica.Registry.GetProblems(), problem => Assert.Equal(MeshRegistry.Problem.NotOpen, problem.Code));
        await _world.WaitUntilAsync(() => replica.HasLogged("[globex] Not open: it cannot open: its database is down"));
        await _world.WaitUntilAsync(() => replica.HasLogged("[bad%0Aname] Not open"));
        Assert.False(replica.HasLogged("hunter2"));
    }

    [Fact]
    public async Task Room_that_failed_opens_once_its_cause_is_gone()
    {
        _tenants.Keys["acme"] = "hunter2";
        _tenants.BeforeSetUp = room => room.Name == "globex" ? throw new IOException("its database is down") : Task.CompletedTask;
        TenantReplica replica = await StartAsync();

        _tenants.BeforeSetUp = _ => Task.CompletedTask;
        await _world.WaitUntilAsync(() => replica.OpenRooms.Contains("globex"));
        _tenants.Keys["acme"] = TenantTable.NewKey();
        await replica.Registry.RefreshAsync();

        Assert.Equal(["acme", "globex"], replica.OpenRooms);
        Assert.Empty(replica.Registry.GetProblems());
    }

    [Fact]
    public async Task Set_ups_that_hang_do_not_keep_other_rooms_closed()
    {
        TaskCompletionSource never = new();
        for (int i = 0; i < 9; i++)
            _tenants.Keys[$"a-hanging-{i}"] = TenantTable.NewKey();
        _tenants.BeforeSetUp = room => room.Name.StartsWith("a-", StringComparison.Ordinal) ? never.Task : Task.CompletedTask;
        TenantReplica replica = TenantReplica.Build(TenantReplica.WithoutVolume(_world, "replica"), _tenants);
        using CancellationTokenSource impatient = new();

        Task started = replica.Host.StartAsync(impatient.Token);
        await _world.WaitUntilAsync(() => replica.Registry.Rooms.Count == 2);

        Assert.Equal(["acme", "globex"], replica.OpenRooms);
        await impatient.CancelAsync();
        await started;
        await replica.StopAsync();
    }

    [Fact]
    public async Task Listed_room_that_is_closed_opens_again()
    {
        TenantReplica replica = await StartAsync();
        MeshHandle first = replica.Registry.Rooms[0];

        await first.DisposeAsync();

        await _world.WaitUntilAsync(() => replica.OpenRooms.Contains("acme"));
        Assert.NotEqual(first, replica.Registry.Rooms[0]);
    }

    [Fact]
    public async Task Refresh_after_the_stop_fails()
    {
        TenantReplica replica = await StartAsync();
        MeshRegistry registry = replica.Registry;
        await replica.Host.StopAsync();

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => registry.RefreshAsync());

        Assert.Contains("stopping", error.Message);
        Assert.Empty(registry.Rooms);
    }

    private Task<TenantReplica> StartAsync(Action<MeshRoomsOptions>? configure = null) => TenantReplica.StartAsync(
        TenantReplica.WithoutVolume(_world, "replica"), _tenants, services => services.Configure(configure ?? (_ => { })));
}
