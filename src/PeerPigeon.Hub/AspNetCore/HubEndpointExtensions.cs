using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace PeerPigeon.Hub;

/// <summary>Adds a hub's endpoints and services to an ASP.NET Core host.</summary>
public static class HubEndpointExtensions
{
    /// <summary>The route pattern that accepts a WebSocket on any path, as the server of PeerPigeon 1.1.3 does.</summary>
    public const string AnyPath = "/{**path}";

    /// <summary>The path of the hub's web page (<see cref="IHubPage"/>). Without a page, the response explains how to add one.</summary>
    public const string PagePath = "/dashboard";

    /// <summary>
    /// Registers the <see cref="HubGate"/> of the host's <see cref="ActorSystem"/> as a service. <see cref="MapPeerPigeonHub"/> does not need this;
    /// call it to inject the gate into your own code.
    /// </summary>
    public static IServiceCollection AddPeerPigeonHub(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => HubExtension.Of(provider.GetRequiredService<ActorSystem>()));
        return services;
    }

    /// <summary>
    /// Maps the hub's WebSocket endpoint and <c>/health</c>, <c>/health/live</c>, <c>/health/ready</c>, <c>/hubs</c>, <c>/networks</c>,
    /// <c>/networks/{name}</c> and <c>/metrics</c>. The host's own endpoints take precedence. The exception is a WebSocket request to <c>/</c>,
    /// which goes to the hub even if the host has a page there. A registered <see cref="IHubPage"/> is mapped at <see cref="PagePath"/>.
    /// </summary>
    /// <remarks>
    /// The pattern moves the WebSockets, but not the HTTP routes. Lowers Kestrel's <c>SocketTransportOptions.MaxReadBufferSize</c> to 64 KiB,
    /// unless the host has set it.
    /// </remarks>
    /// <param name="endpoints">The host.</param>
    /// <param name="pattern">The route that clients connect to; <see cref="AnyPath"/> matches every path that no other endpoint matches.</param>
    /// <returns>A builder whose conventions, such as <c>RequireAuthorization</c>, apply to all of these routes, also the health probes.</returns>
    public static IEndpointConventionBuilder MapPeerPigeonHub(this IEndpointRouteBuilder endpoints, string pattern = "/")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        IServiceProvider services = endpoints.ServiceProvider;
        Lazy<HubGate> gate = new(() => services.GetService<HubGate>() ?? HubExtension.Of(services.GetRequiredService<ActorSystem>()));
        TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;

        // Stop the hub before the server waits for open requests, because every session is one. The event has no asynchronous handlers, and shutdown
        // continues when they return, so this handler blocks.
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(() =>
        {
            if (gate.IsValueCreated)
                gate.Value.StopAsync().GetAwaiter().GetResult();
        });

        services.GetService<IHostApplicationLifetime>()?.ApplicationStarted.Register(() => OnListening(services, gate, time));
        AdmissionFilter filter = new(
            () => gate.Value, services.GetService<IHubAdmission>(),
            services.GetService<ILoggerFactory>()?.CreateLogger("PeerPigeon.Hub") ?? NullLogger.Instance, services);
        HubHttp http = new(() => gate.Value, time);
        RouteGroupBuilder routes = endpoints.MapGroup("");
        Map(routes, "/health", http.HealthAsync);
        Map(routes, "/health/live", http.LiveAsync);
        Map(routes, "/health/ready", http.ReadyAsync);
        Map(routes, "/hubs", filter.Guard(http.HubsAsync));
        Map(routes, "/networks", filter.Guard(http.NetworksAsync));
        Map(routes, "/networks/{name}", filter.Guard(http.NetworkAsync));
        Map(routes, "/metrics", http.MetricsAsync);
        if (services.GetService<IHubPage>() is { } page)
            page.Map(routes, PagePath, () => gate.Value);
        else if (pattern != AnyPath)
            Map(routes, PagePath, HubHttp.NoPageAsync);
        MapSockets(routes, pattern, new(() => gate.Value, filter, time));
        return routes;
    }

    /// <summary>Maps only the hub's WebSocket endpoint. At <c>/</c>, it takes precedence over a page of the host.</summary>
    internal static IEndpointConventionBuilder MapSockets(IEndpointRouteBuilder endpoints, string pattern, HubEndpoint endpoint)
    {
        QueryTokenFilter.Install(endpoints.ServiceProvider);
        ReadAhead.Limit(endpoints.ServiceProvider);
        RequestDelegate sockets = endpoint.Build(endpoints);
        RouteGroupBuilder routes = endpoints.MapGroup("");
        Map(routes, pattern, sockets);
        if (pattern is "/" or AnyPath)
        {
            RouteValueDictionary constraints = new() { ["upgrade"] = new WebSocketConstraint() };
            RoutePattern root = RoutePatternFactory.Parse("/", defaults: null, constraints);
            routes.Map(root, sockets).WithDisplayName("PeerPigeon hub WebSocket /").WithOrder(int.MinValue);
        }

        return routes;
    }

    // A hub that has nothing to start here is still created by its first request.
    private static void OnListening(IServiceProvider services, Lazy<HubGate> gate, TimeProvider time)
    {
        if (services.GetService<ActorSystem>() is { } system
            && HubSettings.From(system.Settings.Config) is { Stun: null, IceServers: null, ForeignHubs.Count: 0 })
            return;
        IEnumerable<string> addresses = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        gate.Value.OnListening(addresses, hasAdmission: services.GetService<IHubAdmission>() is not null, time);
    }

    private static void Map(IEndpointRouteBuilder endpoints, string pattern, RequestDelegate answer) =>
        endpoints.Map(pattern, answer).WithDisplayName($"PeerPigeon hub {pattern}").WithOrder(int.MaxValue);

    private sealed class WebSocketConstraint : IRouteConstraint
    {
        public bool Match(HttpContext? httpContext, IRouter? route, string routeKey, RouteValueDictionary values, RouteDirection routeDirection) =>
            string.Equals(httpContext?.Request.Headers.Upgrade.ToString(), "websocket", StringComparison.OrdinalIgnoreCase);
    }
}
