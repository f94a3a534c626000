using System.Net;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>
/// A hub, a service with an embedded peer and dashboard, and further peers that join and leave. All run in this process, on loopback.
/// </summary>
internal sealed class DashboardRig : IAsyncDisposable
{
    private const string Direct = "direct";

    private readonly List<JoinedPeer> _friends = [];
    private readonly WebApplication _service;
    private HubServer? _hub;
    private DirectoryInfo? _temporary;

    private DashboardRig(HubServer hub, WebApplication service)
    {
        (_hub, _service) = (hub, service);
        HubUrl = hub.Urls[0];
    }

    public string HubUrl { get; }

    /// <summary>The URL of the dashboard.</summary>
    public string Url => _service.Urls.First();

    public IPeerPigeonMesh Mesh => _service.Services.GetRequiredService<IPeerPigeonMesh>();

    public DashboardState State => _service.Services.GetRequiredService<DashboardState>();

    public static async Task<DashboardRig> StartAsync(
        Action<DashboardOptions>? configure = null, string network = "gaming", bool withHubPage = false, string links = Direct, UnderPath? proxy = null,
        string? key = null, string settings = "", TimeProvider? time = null, string? statePath = null,
        Action<MeshOptions>? mesh = null, Action<WebApplicationBuilder>? host = null)
    {
        HubServer hub = await HubServer.StartAsync(new()
        {
            Urls = ["http://127.0.0.1:0"],
            Config = HoconConfig.Parse(settings),
            Services = services => services.AddPeerPigeonHub().AddPeerPigeonDashboard(host is null ? configure : null),
            Endpoints = endpoints =>
            {
                endpoints.ServiceProvider.GetRequiredService<IHostEnvironment>().EnvironmentName = Environments.Development;
                proxy?.Use((IApplicationBuilder)endpoints);
                if (withHubPage)
                    endpoints.MapPeerPigeonDashboard("/dashboard");
            },
        });
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddAkka("service", akka => akka.AddHocon(Settings(links, settings), HoconAddMode.Prepend).WithPeerPigeon(options =>
        {
            (options.NetworkName, options.StatePath) = (network, statePath);
            if (key is not null)
                options.NetworkKey = key;
            options.RequireManagedNetwork = statePath is not null && File.Exists(Path.Combine(statePath, "network.json"));
            options.SignalingUrl = SocketOf(hub.Urls[0]);
            mesh?.Invoke(options);
        }));
        host?.Invoke(builder);
        builder.Services.AddSingleton(time ?? TimeProvider.System).AddPeerPigeonDashboard(configure);
        WebApplication service = builder.Build();
        proxy?.Use(service);
        service.MapPeerPigeonDashboard();
        await service.StartAsync();
        return new(hub, service);
    }

    /// <summary>Starts a service that can own documents, with a temporary state directory. The peers that join get one too.</summary>
    public static async Task<DashboardRig> StartOwnerAsync(bool withHubPage = false, TimeProvider? time = null)
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("pigeon-dashboard-");
        DashboardRig rig = await StartAsync(withHubPage: withHubPage, time: time, statePath: Path.Combine(root.FullName, "service"));
        rig._temporary = root;
        return rig;
    }

    /// <summary>Starts the first admin, "office", of the managed network "chain".</summary>
    public static async Task<DashboardRig> StartAdminAsync(string? token)
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("pigeon-dashboard-");
        string state = Path.Combine(root.FullName, "office");
        MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = "chain", Name = "office", SignalingUrl = new("ws://127.0.0.1:1") });
        DashboardRig rig = await StartAsync(options => options.Token = token, "chain", statePath: state);
        rig._temporary = root;
        return rig;
    }

    /// <summary>Starts a member of the managed network.</summary>
    public async Task<JoinedPeer> AdmitAsync(string invitation)
    {
        JoinedPeer member = await JoinAsync(mesh =>
        {
            mesh.Invitation = invitation;
            mesh.StatePath = Path.Combine(_temporary!.FullName, $"friend-{_friends.Count}");
        });
        await member.Mesh.Roster.WaitUntilAdmittedAsync();
        return member;
    }

    /// <summary>Starts another peer and joins it to a network.</summary>
    public Task<JoinedPeer> JoinAsync(string network, bool isUnlisted = false, string? key = null, string? name = null) => JoinAsync(mesh =>
    {
        (mesh.NetworkName, mesh.Unlisted) = (network, isUnlisted);
        if (key is not null)
            mesh.NetworkKey = key;
        if (name is not null)
            (mesh.Name, mesh.Tags["role"]) = (name, "player");
        mesh.SignalingUrl = SocketOf(HubUrl);
        mesh.EnableDetailedErrors = true;
        mesh.StatePath = _temporary is null ? null : Path.Combine(_temporary.FullName, $"friend-{_friends.Count}");
    });

    public async Task<JoinedPeer> JoinAsync(Action<MeshOptions> configure, string links = Direct, string settings = "")
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon();
        builder.Services.AddAkka("friend", akka => akka.AddHocon(Settings(links, settings), HoconAddMode.Prepend).WithPeerPigeon(configure));
        IHost host = builder.Build();
        await host.StartAsync();
        JoinedPeer friend = new(host);
        _friends.Add(friend);
        return friend;
    }

    /// <summary>Stops the hub, or restarts it at the same address.</summary>
    public async Task SetHubAsync(bool runs)
    {
        if (_hub is not null)
            await _hub.StopAsync();
        _hub = runs ? await HubServer.StartAsync(new() { Urls = [HubUrl] }) : null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (JoinedPeer friend in _friends)
            await friend.DisposeAsync();
        using (CancellationTokenSource timeout = new(TimeSpan.FromSeconds(3)))
            await _service.StopAsync(timeout.Token);
        await _service.DisposeAsync();
        if (_hub is not null)
            await _hub.StopAsync();
        _temporary?.Delete(recursive: true);
    }

    // Shortens the ten seconds that a peer needs to find that it is alone.
    private static Config Settings(string links, string more = "") => HoconConfig.Parse(
        $"peerpigeon {{ links = [{links}], fallback {{ delay = 1 s, return-dwell = 500 ms }} }}\n{more}");

    private static Uri SocketOf(string url) => new(string.Concat("ws", url.AsSpan("http".Length)));
}

/// <summary>A peer that joined.</summary>
internal sealed class JoinedPeer(IHost host) : IAsyncDisposable
{
    private bool _left;

    public IPeerPigeonMesh Mesh { get; } = host.Services.GetRequiredService<IPeerPigeonMesh>();

    public async ValueTask DisposeAsync()
    {
        if (_left)
            return;
        _left = true;
        await host.StopAsync();
        host.Dispose();
    }
}
