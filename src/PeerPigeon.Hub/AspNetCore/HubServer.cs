using System.Collections.Immutable;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>What a <see cref="HubServer"/> needs from outside.</summary>
public sealed record HubServerOptions
{
    /// <summary>Where to listen, http or https; port 0 picks a free one.</summary>
    public IReadOnlyList<string> Urls { get; init; } = ["http://127.0.0.1:3000"];

    /// <summary>Configuration; what it leaves out comes from the hub's <c>reference.conf</c>.</summary>
    public Config Config { get; init; } = ConfigurationFactory.Empty;

    /// <summary>Adds services that those endpoints need.</summary>
    public Action<IServiceCollection>? Services { get; init; }

    /// <summary>Adds endpoints beside the hub's; they match before it.</summary>
    public Action<IEndpointRouteBuilder>? Endpoints { get; init; }

    /// <summary>Adds logging; none by default.</summary>
    public Action<ILoggingBuilder>? Logging { get; init; }

    /// <summary>What the actor system is given beside its configuration.</summary>
    internal ImmutableArray<Setup> Setups { get; init; } = [];

    /// <summary>Whether it has to leave a cluster before it ends.</summary>
    internal bool IsInCluster { get; init; }

    /// <summary>Creates the actor system. In a cluster this binds a port, and can fail.</summary>
    internal Func<string, ActorSystemSetup, ActorSystem> CreateSystem { get; init; } = ActorSystem.Create;
}

/// <summary>A hub with its own web server and its own actor system: <c>pigeon hub</c>, tests.</summary>
public sealed class HubServer : IAsyncDisposable
{
    // Sockets beside the sessions: requests, upgrades under way, second sockets, such as are about to be refused.
    private const int SpareConnections = 1_000;
    private static readonly TimeSpan WebStop = TimeSpan.FromSeconds(1);

    // Whoever started the server ends it. Akka.NET's own shutdown would do so when the process exits, and write to standard output each time.
    private static readonly Config OwnLifetime = HoconConfig.Parse(
        "akka.coordinated-shutdown { run-by-actor-system-terminate = off, run-by-clr-shutdown-hook = off }");

    private readonly WebApplication _web;
    private readonly bool _isInCluster;
    private readonly Lazy<Task> _stopped;

    private HubServer(WebApplication web, ActorSystem system, bool isInCluster)
    {
        (_web, _isInCluster) = (web, isInCluster);
        System = system;
        Gate = HubExtension.Of(system);
        _stopped = new(StopOnceAsync);
    }

    /// <summary>The hub.</summary>
    public HubGate Gate { get; }

    /// <summary>Its actor system; <see cref="HubEvent"/>s are on its event stream.</summary>
    public ActorSystem System { get; }

    /// <summary>Where it listens, ports resolved.</summary>
    public IReadOnlyList<string> Urls => [.. _web.Urls];

    /// <summary>Listens.</summary>
    /// <exception cref="IOException">An address is in use, or not ours; the message names it.</exception>
    /// <exception cref="ConfigurationException">A setting is out of bounds; the message names it.</exception>
    public static async Task<HubServer> StartAsync(HubServerOptions options, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        HubLimits limits = HubSettings.From(options.Config).Limits;
        Setup configuration = BootstrapSetup.Create().WithConfig(options.Config.WithFallback(OwnLifetime).WithFallback(HubConfig.Reference));
        ActorSystem system = options.CreateSystem("pigeon-hub", ActorSystemSetup.Create([configuration, .. options.Setups]));
        WebApplication? web = null;
        try
        {
            web = Build(options, limits, system);
            await web.StartAsync(stop);
            return new HubServer(web, system, options.IsInCluster);
        }
        catch
        {
            if (web is not null)
                await web.DisposeAsync();
            await system.Terminate();
            throw;
        }
    }

    /// <summary>Closes every session with 1000 "Server shutting down" and stops, within five seconds.</summary>
    public Task StopAsync() => _stopped.Value;

    /// <inheritdoc />
    public async ValueTask DisposeAsync() => await StopAsync();

    private async Task StopOnceAsync()
    {
        await Gate.StopAsync();
        using (CancellationTokenSource patience = new(WebStop))
            await _web.StopAsync(patience.Token);
        await _web.DisposeAsync();
        if (_isInCluster)
            await CoordinatedShutdown.Get(System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        await System.Terminate();
    }

    private static WebApplication Build(HubServerOptions options, HubLimits limits, ActorSystem system)
    {
        WebApplicationBuilder builder = EmbeddedWebHost.CreateSlimBuilder();
        options.Logging?.Invoke(builder.Logging);
        builder.Services.AddSingleton(system).AddPeerPigeonHub();
        options.Services?.Invoke(builder.Services);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = (long)limits.Connections + SpareConnections;
            kestrel.Limits.RequestHeadersTimeout = limits.HalfOpen;
            kestrel.Limits.KeepAliveTimeout = limits.HalfOpen;
            kestrel.Limits.MaxRequestBodySize = 0;
        });

        WebApplication web = builder.Build();
        QueryTokenFilter.Install(web.Services, ownsHost: true);
        // Kestrel's "*" is "[::]" too, but falls back to 0.0.0.0 on a machine without IPv6.
        foreach (string url in options.Urls)
            web.Urls.Add(url.Replace("://[::]", "://*", StringComparison.Ordinal));
        // A proxy on this machine says who called and by which name; others are not believed.
        web.UseForwardedHeaders(new()
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost
        });
        options.Endpoints?.Invoke(web);
        web.MapPeerPigeonHub(HubEndpointExtensions.AnyPath);
        return web;
    }
}
