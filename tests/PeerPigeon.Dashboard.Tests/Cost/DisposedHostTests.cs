using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard.Tests.Cost;

/// <summary>Nothing static keeps a disposed host alive. The tests are here because this project can put every package into one host.</summary>
public sealed class DisposedHostTests : IDisposable
{
    private const string Quiet = "akka { loggers = [], loglevel = OFF, stdout-loglevel = OFF }, peerpigeon.webrtc.bind = \"127.0.0.1\"";

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-disposed-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "Commit")]
    public Task A_host_with_a_mesh_is_collected(bool isStoppedFirst) => AssertCollectedAsync(async () =>
    {
        using IHost host = Build("peerpigeon.links = [webrtc, direct]");
        await host.StartAsync();
        WeakReference system = new(host.Services.GetRequiredService<ActorSystem>());
        if (isStoppedFirst)
            await host.StopAsync();
        return system;
    });

    [Fact]
    [Trait("Tier", "Commit")]
    public Task A_host_that_never_started_is_collected() => AssertCollectedAsync(() =>
    {
        using IHost host = Build("");
        return Task.FromResult(new WeakReference(host.Services.GetRequiredService<IPeerPigeonMesh>()));
    });

    [Fact]
    [Trait("Tier", "Commit")]
    public Task Host_whose_second_transport_failed_to_start_is_collected() => AssertCollectedAsync(async () =>
    {
        using TcpListener taken = new(IPAddress.Loopback, 0);
        taken.Start();
        using IHost host = Build($"peerpigeon {{ links = [webrtc, direct], direct.listen = [\"http://{taken.LocalEndpoint}\"] }}");
        WeakReference system = new(host.Services.GetRequiredService<ActorSystem>());
        await Assert.ThrowsAsync<IOException>(() => host.StartAsync());
        return system;
    });

    [Fact]
    public Task A_hub_server_whose_endpoints_throw_is_collected() => AssertCollectedAsync(async () =>
    {
        WeakReference system = new(null);
        await Assert.ThrowsAsync<FormatException>(() => HubServer.StartAsync(new()
        {
            Urls = ["http://127.0.0.1:0"],
            Endpoints = endpoints =>
            {
                system.Target = endpoints.ServiceProvider.GetRequiredService<ActorSystem>();
                throw new FormatException();
            },
        }));
        return system;
    });

    [Fact]
    [Trait("Category", "Long")]
    public Task A_web_host_with_hub_linked_meshes_bridge_API_and_dashboard_is_collected() => AssertCollectedAsync(async () =>
    {
        await using HubHost host = await HubHost.StartAsync(
            akka => akka
                .AddHocon(Quiet, HoconAddMode.Prepend)
                .AddHocon("peerpigeon.bridge.secrets { a = secret-of-network-a, b = secret-of-network-b }", HoconAddMode.Prepend)
                .WithPeerPigeonHub().WithHubNatTraversal()
                .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.StatePath) = ("a", _directory))
                .WithPeerPigeon("a", mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("a", false))
                .WithPeerPigeon("b", mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("b", false))
                .WithPeerPigeonBridge("a", "b"),
            services => services.AddPeerPigeonDashboard(),
            app =>
            {
                app.MapPeerPigeonApi();
                app.MapPeerPigeonDashboard("/pigeon");
                app.MapPeerPigeonHub();
            });
        MeshRegistry meshes = host.Services.GetRequiredService<MeshRegistry>();
        foreach (string name in (string[])["", "a"])
            await meshes.Get(name).ConnectAsync(new(host.Url));
        await meshes.Get("").SendMessageAsync("over a link");
        await meshes.Get("").Storage.WaitUntilCaughtUpAsync(TimeSpan.FromMinutes(2));
        foreach (string path in (string[])["/api/status", "/health/ready", "/metrics", "/pigeon/network", "/pigeon/hub"])
            Assert.Equal(HttpStatusCode.OK, (await host.GetAsync(path)).Status);
        return new(host.Services.GetRequiredService<ActorSystem>());
    });

    private static async Task AssertCollectedAsync(Func<Task<WeakReference>> runHost)
    {
        // On another thread, so that no frame of this test refers to the host.
        WeakReference survivor = await Task.Run(runHost);
        await Until.HoldsAsync(
            () =>
            {
                GC.Collect();
                GC.WaitForPendingFinalizers();
                return !survivor.IsAlive;
            },
            "collection of the disposed host");
    }

    private IHost Build(string settings)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("job", akka => akka
            .AddHocon($"{Quiet}\n{settings}", HoconAddMode.Prepend)
            .WithPeerPigeon(mesh => (mesh.NetworkName, mesh.StatePath) = ("job", _directory)));
        return builder.Build();
    }
}
