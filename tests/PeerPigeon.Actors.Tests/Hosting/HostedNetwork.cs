using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture with a hub and hosts, over real sockets on loopback. Disposing it stops all of them.</summary>
internal sealed class HostedNetwork : IAsyncDisposable
{
    public const string Quiet = "akka { loggers = [], loglevel = WARNING, stdout-loglevel = OFF }\npeerpigeon { links = [direct], fallback { delay = 100 ms, drain = 100 ms } }";

    /// <summary>A generous timeout for fast operations, so that only a hang fails a test.</summary>
    public static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    private readonly List<IHost> _hosts = [];
    private readonly string _hubSettings;
    private HubServer _hub;

    private HostedNetwork(HubServer hub, string hubSettings) => (_hub, _hubSettings) = (hub, hubSettings);

    public Uri Hub => new(_hub.Urls[0]);

    /// <summary>Settings under <c>peerpigeon</c> for the hosts that start from now on.</summary>
    public string Settings { get; set; } = "";

    public static async Task<HostedNetwork> StartAsync(string hubSettings = "") =>
        new(await StartHubAsync("http://127.0.0.1:0", hubSettings), hubSettings);

    /// <summary>Stops the hub, and starts another at its address.</summary>
    public async Task RestartHubAsync()
    {
        string url = _hub.Urls[0];
        await _hub.DisposeAsync();
        _hub = await StartHubAsync(url, _hubSettings);
    }

    /// <summary>Starts a host with one mesh.</summary>
    /// <param name="options">Changes its options.</param>
    /// <param name="services">Adds services that stop before the mesh does.</param>
    /// <param name="fallback">Whether it may fall back; null leaves the option unset.</param>
    public async Task<IHost> HostAsync(Action<MeshOptions>? options = null, Action<IServiceCollection>? services = null, bool? fallback = false)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("backend", akka => akka
            .AddHocon(HoconConfig.Parse($"{Quiet}\npeerpigeon {{ {Settings} }}"), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh =>
            {
                mesh.NetworkName = "team";
                if (fallback is { } allow)
                    mesh.AllowGlobalFallback = allow;
                mesh.SignalingUrl = Hub;
                options?.Invoke(mesh);
            }));
        // A service that never finishes must be ended by the mesh; the host's own timeout does not elapse during a test.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = HangGuard * 5);
        services?.Invoke(builder.Services);
        IHost host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync().WaitAsync(HangGuard);
        return host;
    }

    /// <summary>Starts another host, and waits until it is linked with an existing mesh.</summary>
    public async Task<IPeerPigeonMesh> JoinAsync(IPeerPigeonMesh other)
    {
        Task<PeerLinked> there = Next<PeerLinked>(heard => other.PeerConnected += heard);
        IHost host = await HostAsync(options => options.AutoConnect = false);
        IPeerPigeonMesh mesh = Of(host);
        Task<PeerLinked> here = Next<PeerLinked>(heard => mesh.PeerConnected += heard);
        await mesh.ConnectAsync();
        await Task.WhenAll(there, here).WaitAsync(HangGuard);
        return mesh;
    }

    public static IPeerPigeonMesh Of(IHost host) => host.Services.GetRequiredService<IPeerPigeonMesh>();

    /// <summary>The next event of a kind.</summary>
    public static Task<T> Next<T>(Action<EventHandler<T>> subscribe)
    {
        var next = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        subscribe((_, value) => next.TrySetResult(value));
        return next.Task;
    }

    public static Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using CancellationTokenSource hang = new(HangGuard);
        while (!await condition())
            await Task.Delay(20, hang.Token);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IHost host in _hosts)
        {
            if (!host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.IsCancellationRequested)
                await host.StopAsync();
            host.Dispose();
        }

        await _hub.DisposeAsync();
    }

    private static Task<HubServer> StartHubAsync(string url, string settings) => HubServer.StartAsync(new()
    {
        Urls = [url], Config = HoconConfig.Parse($"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\npeerpigeon.hub {{ {settings} }}"),
    });
}
