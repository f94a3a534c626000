using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;
using PeerPigeon.Hub;
using PeerPigeon.TestKit;

namespace PeerPigeon.AspNetCore.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomReadinessTests : IAsyncLifetime
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private readonly RealTimeWorld _world = new();
    private readonly TenantTable _tenants = TenantTable.Of("acme", "globex");
    private readonly ManualTime _time = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task New_replica_is_ready_only_when_it_has_the_documents_of_every_room()
    {
        TenantReplica old = await StartAsync("old");
        foreach (MeshHandle room in old.Registry.Rooms)
            await room.Mesh.Storage.StoreAsync("settings", room.Name, Shared);
        await UntilReadyAsync(old);
        _world.Links.Options = _world.Links.Options with { MinLatency = TimeSpan.FromSeconds(0.1), MaxLatency = TimeSpan.FromSeconds(0.1) };

        TenantReplica fresh = await StartAsync("fresh");
        await UntilReadyAsync(fresh);
        await old.Machine.CrashAsync();

        foreach (MeshHandle room in fresh.Registry.Rooms)
            Assert.Equal(room.Name, await room.Mesh.Storage.GetAsync<string>("settings"));
    }

    [Fact]
    public async Task Room_that_does_not_catch_up_is_reported_after_the_time_limit()
    {
        TenantReplica till = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, "till"), tenants: null);
        MeshHandle unreachable = await till.Registry.OpenAsync("acme", new MeshOptions { NetworkKey = _tenants.Keys["acme"] });
        await _world.WaitUntilAsync(() => unreachable.Mesh.GetStatus().Connected);
        _world.Links.Options = _world.Links.Options with { MinLatency = TimeSpan.FromHours(1), MaxLatency = TimeSpan.FromHours(1) };
        TenantReplica replica = await StartAsync("replica");
        await _world.WaitUntilAsync(async () => (await CheckAsync(replica)).Description!.StartsWith("waiting for 1 rooms", StringComparison.Ordinal));

        _time.Advance(new MeshRoomsOptions().ReadyTimeout - TimeSpan.FromSeconds(1));
        Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync(replica)).Status);
        _time.Advance(TimeSpan.FromSeconds(1));
        HealthReportEntry late = await CheckAsync(replica);

        Assert.Equal(HealthStatus.Degraded, late.Status);
        Assert.StartsWith("1 of 2 rooms have trouble: 'acme'", late.Description);
        await _world.WaitUntilAsync(() => replica.HasLogged("1 rooms have not opened or caught up in time: 'acme'"));
    }

    [Fact]
    public async Task Empty_network_at_a_hub_that_has_just_started_is_not_believed_at_once()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        await using ApiHost host = await ApiHost.StartAsync(
            services => services.AddSingleton<TimeProvider>(_time).AddPeerPigeon().AddHealthChecks().AddPeerPigeon(), _ => { });
        MeshOptions options = new() { SignalingUrl = new Uri(hub.Urls[0]), AllowGlobalFallback = false };
        MeshHandle room = await host.Services.GetRequiredService<MeshRegistry>().OpenAsync("acme", options);
        await _world.WaitUntilAsync(() => room.Mesh.Storage.CatchUp == CatchUpState.Alone);

        Assert.StartsWith("waiting for 1 rooms", (await CheckAsync(host.Services)).Description);
        _time.Advance(TimeSpan.FromSeconds(30));
        await _world.WaitUntilAsync(async () => (await CheckAsync(host.Services)).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Rooms_whose_handlers_hold_all_turns_are_named()
    {
        TaskCompletionSource<int> release = new();
        var running = 0;
        _tenants.BeforeSetUp = room =>
        {
            room.AddHandler("hang", (TopicMessage<int> _) =>
            {
                Interlocked.Increment(ref running);
                return release.Task;
            });
            return Task.CompletedTask;
        };
        TenantReplica replica = await StartAsync("replica", "peerpigeon.messaging.host-handlers = 2");
        await UntilReadyAsync(replica);
        CallOptions patient = new() { Timeout = TimeSpan.FromMinutes(5) };
        Task[] calls = [.. replica.Registry.Rooms.Select(room => room.Mesh.AskAsync<int>(room.Mesh.PeerId, "hang", 0, patient))];
        await _world.WaitUntilAsync(() => Volatile.Read(ref running) == 2);

        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(replica)).Status);
        _time.Advance(TimeSpan.FromSeconds(10));
        HealthReportEntry stuck = await CheckAsync(replica);
        release.SetResult(0);
        await Task.WhenAll(calls);

        Assert.Equal(HealthStatus.Degraded, stuck.Status);
        Assert.Contains("'acme' (1), 'globex' (1) have held all turns", stuck.Description);
        await _world.WaitUntilAsync(async () => (await CheckAsync(replica)).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Trouble_after_the_start_only_degrades_the_host()
    {
        TenantReplica replica = await StartAsync("replica");
        await UntilReadyAsync(replica);

        _tenants.Keys["initech"] = TenantTable.NewKey();
        _tenants.BeforeSetUp = _ => throw new IOException("its database is down");
        await replica.Registry.RefreshAsync();
        _tenants.BeforeList = _ => throw new IOException("the table is locked");
        await Assert.ThrowsAsync<IOException>(() => replica.Registry.RefreshAsync());
        HealthReportEntry troubled = await CheckAsync(replica);

        Assert.Equal(HealthStatus.Degraded, troubled.Status);
        Assert.Contains("the table is locked", troubled.Description);
        Assert.Contains("1 of 3 rooms have trouble: 'initech': it cannot open: its database is down", troubled.Description);
    }

    [Fact]
    public async Task Tenant_with_an_invalid_key_does_not_delay_a_deployment()
    {
        _tenants.Keys["typo"] = "hunter2";
        TenantReplica replica = await StartAsync("replica");

        await UntilReadyAsync(replica);

        Assert.StartsWith("1 of 3 rooms have trouble: 'typo'", (await CheckAsync(replica)).Description);
    }

    [Theory]
    [InlineData(true, "the list of rooms has not been read yet")]
    [InlineData(false, "none of the 2 listed rooms is open")]
    public async Task Replica_that_can_serve_no_tenant_never_becomes_ready(bool failsToList, string reason)
    {
        if (failsToList)
            _tenants.BeforeList = _ => throw new IOException("wrong password");
        _tenants.BeforeSetUp = _ => throw new IOException("wrong password");
        TenantReplica replica = await StartAsync("replica");
        await CheckAsync(replica);

        _time.Advance(TimeSpan.FromHours(1));
        HealthReportEntry result = await CheckAsync(replica);

        Assert.Equal(HealthStatus.Unhealthy, result.Status);
        Assert.StartsWith(reason, result.Description);
        Assert.Contains("wrong password", result.Description);
    }

    private static Task<HealthReportEntry> CheckAsync(TenantReplica replica) => CheckAsync(replica.Host.Services);

    private static async Task<HealthReportEntry> CheckAsync(IServiceProvider services) =>
        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["peerpigeon-ready"];

    private Task UntilReadyAsync(TenantReplica replica) =>
        _world.WaitUntilAsync(async () => (await CheckAsync(replica)).Status != HealthStatus.Unhealthy);

    private Task<TenantReplica> StartAsync(string name, string settings = "") => TenantReplica.StartAsync(
        TenantReplica.WithoutVolume(_world, name), _tenants,
        services => services.AddSingleton<TimeProvider>(_time).AddHealthChecks().AddPeerPigeon(), settings);
}
