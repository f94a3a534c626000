using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests;

[Trait("Tier", "Commit")]
public sealed class RoomHealthTests
{
    [Fact]
    public async Task Troubled_rooms_are_named_and_only_degrade_the_host()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        using IHost host = await StartHostAsync();
        MeshRegistry registry = host.Services.GetRequiredService<MeshRegistry>();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);

        MeshOptions offline = new() { NetworkName = "offline", AutoConnect = false };
        await Task.WhenAll(Enumerable.Range(10, 12).Select(number => registry.OpenAsync($"r{number}", offline)));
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

    [Fact]
    public async Task Host_that_does_not_wait_for_its_rooms_is_not_ready_while_none_reaches_a_hub()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        using var unused = new Socket(SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var mistyped = new Uri($"ws://127.0.0.1:{((IPEndPoint)unused.LocalEndPoint!).Port}");
        using IHost host = await StartHostAsync(rooms => rooms.ReadyTimeout = TimeSpan.Zero);
        MeshRegistry registry = host.Services.GetRequiredService<MeshRegistry>();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();

        await registry.OpenAsync("acme", new MeshOptions { SignalingUrl = mistyped });
        await registry.OpenAsync("globex", new MeshOptions { SignalingUrl = mistyped });
        HealthReport isolated = await health.CheckHealthAsync();
        MeshHandle good = await registry.OpenAsync("good", new MeshOptions { SignalingUrl = new Uri(hub.Urls[0]) });
        await Polling.UntilAsync(() => good.Mesh.GetStatus().Connected, TimeSpan.FromMinutes(1), "connected room");
        HealthReport connected = await health.CheckHealthAsync();
        await host.StopAsync();

        Assert.Equal(HealthStatus.Unhealthy, isolated.Entries["peerpigeon-ready"].Status);
        Assert.Contains($"no connection to the hub ws://127.0.0.1:{mistyped.Port}", isolated.Entries["peerpigeon-ready"].Description);
        Assert.Equal(HealthStatus.Healthy, isolated.Entries["peerpigeon-live"].Status);
        Assert.Equal(HealthStatus.Degraded, connected.Status);
    }

    [Fact]
    public async Task Host_whose_rooms_have_no_hub_address_is_not_ready_until_one_is_connected()
    {
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        using IHost host = await StartHostAsync(rooms => rooms.ReadyTimeout = TimeSpan.Zero);
        MeshRegistry registry = host.Services.GetRequiredService<MeshRegistry>();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();

        MeshHandle room = await registry.OpenAsync("acme", new MeshOptions());
        await registry.OpenAsync("paused", new MeshOptions { AutoConnect = false });
        HealthReportEntry isolated = (await health.CheckHealthAsync()).Entries["peerpigeon-ready"];
        await room.Mesh.ConnectAsync(new Uri(hub.Urls[0]));
        await Polling.UntilAsync(() => room.Mesh.GetStatus().Connected, TimeSpan.FromMinutes(1), "connected room");
        HealthReport connected = await health.CheckHealthAsync();
        await room.Mesh.DisconnectAsync();
        HealthReport disconnected = await health.CheckHealthAsync();
        await host.StopAsync();

        Assert.Equal(HealthStatus.Unhealthy, isolated.Status);
        Assert.Contains("set SignalingUrl", isolated.Description);
        Assert.Equal((HealthStatus.Degraded, HealthStatus.Degraded), (connected.Status, disconnected.Status));
    }

    [Theory]
    [InlineData("")]
    [InlineData("named")]
    public async Task Declared_mesh_without_a_hub_address_is_not_ready(string name)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("backend", akka => akka.WithPeerPigeon(name, mesh => mesh.NetworkName = "acme"));
        builder.Services.AddHealthChecks().AddPeerPigeon();
        using IHost host = builder.Build();
        await host.StartAsync();

        HealthReportEntry ready = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["peerpigeon-ready"];
        await host.StopAsync();

        Assert.Equal(HealthStatus.Unhealthy, ready.Status);
        Assert.Contains("set SignalingUrl", ready.Description);
    }

    private static async Task<IHost> StartHostAsync(Action<MeshRoomsOptions>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon().AddHealthChecks().AddPeerPigeon();
        builder.Services.Configure(configure ?? (_ => { }));
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
