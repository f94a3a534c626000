using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace PeerPigeon.AspNetCore.Tests;

/// <summary>The links are slow, so that a registration takes much longer than a health check.</summary>
[Trait("Tier", "Commit")]
public sealed class SubscriberReadinessTests : IAsyncLifetime
{
    private static readonly ReceiveOptions Billing = new() { Subscriber = "billing" };

    private readonly RealTimeWorld _world = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task Declared_mesh_is_unready_until_the_other_member_has_its_registration()
    {
        IServiceProvider publisher = await StartDeclaredAsync("ordering"), replica = await StartDeclaredAsync("billing");
        IPeerPigeonMesh mesh = replica.GetRequiredService<IPeerPigeonMesh>();
        await _world.WaitUntilAsync(() => mesh.FindMembers(To.Name("ordering")).Count == 1);
        await UntilReadyAsync(replica);
        SlowDownLinks();

        await using IAsyncDisposable handler = mesh.Handle<int, int>("order.paid", (value, _) => Task.FromResult(value), Billing);

        await UntilReadyAsync(replica);
        Assert.Single((await publisher.GetRequiredService<IPeerPigeonMesh>().Queue.GetUsageAsync()).Subscribers);
    }

    [Fact]
    public async Task Replica_is_unready_until_each_initial_room_has_its_registration()
    {
        var tenants = TenantTable.Of("acme", "globex");
        TenantReplica publisher = await StartRoomsAsync("ordering", tenants);
        await UntilReadyAsync(publisher.Host.Services);
        tenants.BeforeSetUp = room =>
        {
            room.AddHandler("order.paid", (TopicMessage<int> _) => 0, Billing);
            return Task.CompletedTask;
        };
        SlowDownLinks();

        TenantReplica replica = await StartRoomsAsync("billing", tenants);
        await UntilReadyAsync(replica.Host.Services);

        Assert.Equal([true, true], replica.Registry.Rooms.Select(room => MeshProbe.QueueOf(room.Mesh)!.Snapshot.HasSubscribed));
        foreach (MeshHandle room in publisher.Registry.Rooms)
            Assert.Single((await room.Mesh.Queue.GetUsageAsync()).Subscribers);
    }

    private void SlowDownLinks() =>
        _world.Links.Options = _world.Links.Options with { MinLatency = TimeSpan.FromSeconds(0.2), MaxLatency = TimeSpan.FromSeconds(0.2) };

    private Task UntilReadyAsync(IServiceProvider host) => _world.WaitUntilAsync(async () =>
        (await host.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["peerpigeon-ready"].Status != HealthStatus.Unhealthy);

    private Task<TenantReplica> StartRoomsAsync(string name, TenantTable tenants) =>
        TenantReplica.StartAsync(TenantReplica.WithoutVolume(_world, name), tenants, services => services.AddHealthChecks().AddPeerPigeon());

    private async Task<IServiceProvider> StartDeclaredAsync(string name)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        TenantReplica.WithoutVolume(_world, name).Attach(builder);
        builder.Configuration["PeerPigeon:NetworkName"] = "shop";
        builder.Services.AddAkka(name, akka => akka.WithPeerPigeon(builder.Configuration)).AddHealthChecks().AddPeerPigeon();
        IHost host = builder.Build();
        await host.StartAsync();
        await _world.WaitUntilAsync(() => host.Services.GetRequiredService<IPeerPigeonMesh>().GetStatus().Connected);
        return host.Services;
    }
}
