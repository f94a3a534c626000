using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests;

public sealed class RoomHealthTests
{
    [Fact]
    public async Task Troubled_rooms_are_named_and_only_degrade_the_host()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon().AddHealthChecks().AddPeerPigeon();
        using IHost host = builder.Build();
        await host.StartAsync();
        MeshRegistry registry = host.Services.GetRequiredService<MeshRegistry>();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);

        await Task.WhenAll(Enumerable.Range(10, 12).Select(number => registry.OpenAsync($"r{number}", new MeshOptions { NetworkName = "offline" })));
        Assert.Equal(HealthStatus.Degraded, (await health.CheckHealthAsync()).Status);

        MeshHandle good = await registry.OpenAsync("good", new MeshOptions { NetworkName = "good", SignalingUrl = new Uri(hub.Urls[0]) });
        await Polling.UntilAsync(() => MeshHealth.Of(good.Mesh, TimeProvider.System).Ready().IsReady, TimeSpan.FromMinutes(1), "ready room");
        HealthReport report = await health.CheckHealthAsync();
        await host.StopAsync();

        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.Equal(HealthStatus.Healthy, report.Entries["peerpigeon-live"].Status);
        Assert.StartsWith("12 of 13 rooms have trouble: 'r10': disconnected;", report.Entries["peerpigeon-ready"].Description);
        Assert.EndsWith("'r19': disconnected", report.Entries["peerpigeon-ready"].Description);
    }
}
