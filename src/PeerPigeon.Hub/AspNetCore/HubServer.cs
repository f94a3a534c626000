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

/// <summary>Options for starting a <see cref="HubServer"/>.</summary>
public sealed record HubServerOptions
{
    /// <summary>The HTTP or HTTPS URLs to listen on. Port 0 picks a free port.</summary>
    public IReadOnlyList<string> Urls { get; init; } = ["http://127.0.0.1:3000"];

    /// <summary>The configuration. Defaults come from the hub's <c>reference.conf</c>.</summary>
    public Config Config { get; init; } = ConfigurationFactory.Empty;

    /// <summary>Registers additional services, such as those that <see cref="Endpoints"/> needs.</summary>
    public Action<IServiceCollection>? Services { get; init; }

    /// <summary>Maps additional endpoints, which take precedence over the hub's.</summary>
    public Action<IEndpointRouteBuilder>? Endpoints { get; init; }

    /// <summary>Adds logging; none by default.</summary>
    public Action<ILoggingBuilder>? Logging { get; init; }

    /// <summary>Additional setups for the actor system.</summary>
    internal ImmutableArray<Setup> Setups { get; init; } = [];

    /// <summary>Whether the server must leave a cluster before it stops.</summary>
    internal bool IsInCluster { get; init; }

    /// <summary>Creates the actor system. In a cluster this binds a port, and can fail.</summary>
    internal Func<string, ActorSystemSetup, ActorSystem> CreateSystem { get; init; } = ActorSystem.Create;
}

/// <summary>A standalone hub with its own web server and actor system, as used by <c>pigeon hub</c> and in tests.</summary>
public sealed class HubServer : IAsyncDisposable
{
    // Headroom for connections that are not sessions: HTTP requests, pending upgrades, duplicate ids and clients about to be refused.
    private const int SpareConnections = 1_000;
    private static readonly TimeSpan WebStop = TimeSpan.FromSeconds(1);

    // The owner stops the server. Akka.NET's coordinated shutdown would do so at process exit, and write to standard output each time.
    private static readonly Config OwnLifetime = HoconConfig.Parse(
        "akka.coordinated-shutdown { run-by-actor-system-terminate = off, run-by-clr-shutdown-hook = off }");

    private readonly WebApplication _web;
    private readonly bool _isInCluster;
    private readonly Lazy<Task> _stopped;

    private HubServer(WebApplication web, ActorSystem system, bool isInCluster)
    {
        _web = web;
        _isInCluster = isInCluster;
        System = system;
        Gate = HubExtension.Of(system);
        _stopped = new(StopOnceAsync);
    }

    /// <summary>The hub.</summary>
    public HubGate Gate { get; }

    /// <summary>The hub's actor system, on whose event stream <see cref="HubEvent"/>s are published.</summary>
    public ActorSystem System { get; }

    /// <summary>The URLs that the server listens on, with the actual port in place of port 0.</summary>
    public IReadOnlyList<string> Urls => [.. _web.Urls];

    /// <summary>Starts the hub and its web server.</summary>
    /// <exception cref="IOException">An address is in use or not local; the message names it.</exception>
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

    /// <summary>Closes every session with 1000 "Server shutting down" and stops within five seconds. Leaving a cluster takes longer.</summary>
    public Task StopAsync() => _stopped.Value;

    /// <inheritdoc />
    public async ValueTask DisposeAsync() => await StopAsync();

    private async Task StopOnceAsync()
    {
        await Gate.StopAsync();
        using (CancellationTokenSource timeout = new(WebStop))
            await _web.StopAsync(timeout.Token);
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

            // Over HTTP/2, the flow-control windows decide how much a throttled client can make the server buffer.
            kestrel.Limits.Http2.InitialStreamWindowSize = ReadAhead.Bytes;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 2 * ReadAhead.Bytes;
        });

        WebApplication web = builder.Build();
        QueryTokenFilter.Install(web.Services, ownsHost: true);
        // Kestrel's "*" is "[::]" too, but falls back to 0.0.0.0 on a machine without IPv6.
        foreach (string url in options.Urls)
            web.Urls.Add(url.Replace("://[::]", "://*", StringComparison.Ordinal));
        // Trust forwarded headers only from a proxy on this machine.
        web.UseForwardedHeaders(new()
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost
        });
        options.Endpoints?.Invoke(web);
        web.MapPeerPigeonHub(HubEndpointExtensions.AnyPath);
        return web;
    }
}
