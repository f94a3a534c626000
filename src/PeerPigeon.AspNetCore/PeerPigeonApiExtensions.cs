using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Exposes a host's mesh through an HTTP API, the node API.</summary>
public static class PeerPigeonApiExtensions
{
    /// <summary>
    /// Describes the node API in an OpenAPI document of its own, <c>v1</c>, which <c>MapOpenApi</c> serves at <c>/openapi/v1.json</c>.
    /// </summary>
    /// <remarks>A host that generates its own OpenAPI documents does not need this, because the node API appears in them.</remarks>
    public static IServiceCollection AddPeerPigeonApiDescription(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        return services.AddNodeApiDescription();
    }

    /// <summary>Maps the node API of the host's mesh: <c>/api</c>, <c>/health</c> and <c>/metrics</c>.</summary>
    /// <remarks>
    /// The API reports the streams that your <c>StreamReceived</c> handler reads. It accepts none itself. To serve rooms too, set
    /// <see cref="PeerPigeonApiOptions.AuthorizeRoom"/>.
    /// </remarks>
    /// <param name="endpoints">The host.</param>
    /// <param name="options">The mesh and the credentials. The host's configured options apply if this is null, and their token and policy
    /// if this has none.</param>
    /// <exception cref="InvalidOperationException">
    /// No mesh of that name is registered, or the API has neither a token nor an authorization policy outside Development.
    /// </exception>
    /// <exception cref="System.ComponentModel.DataAnnotations.ValidationException">The token is too short.</exception>
    public static void MapPeerPigeonApi(this IEndpointRouteBuilder endpoints, PeerPigeonApiOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        IServiceProvider services = endpoints.ServiceProvider;
        PeerPigeonApiOptions configured = services.GetRequiredService<IOptions<PeerPigeonApiOptions>>().Value;
        options ??= configured;
        options = options with
        {
            Token = options.Token ?? configured.Token,
            AuthorizationPolicy = options.AuthorizationPolicy ?? configured.AuthorizationPolicy,
        };
        if (options is { Token: null, AuthorizationPolicy: null })
            Callers.RequireDevelopment(services, "the HTTP API", "set Token or AuthorizationPolicy in PeerPigeonApiOptions");

        MeshRegistry registry = services.GetRequiredService<MeshRegistry>();
        TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        bool hasOnlyRooms = options is { AuthorizeRoom: not null, Mesh: MeshRegistry.DefaultName } && !registry.TryGet(options.Mesh, out _);
        if (hasOnlyRooms)
            MapWithoutMesh(endpoints, options, time);
        else
            MapMesh(endpoints, registry.Get(options.Mesh), options, time);
        if (options.AuthorizeRoom is { } authorize)
            new RoomApi(registry, authorize, options.CreateAccess(), time).Map(endpoints);
    }

    private static void MapWithoutMesh(IEndpointRouteBuilder endpoints, PeerPigeonApiOptions options, TimeProvider time)
    {
        MetricReader metrics = new(namesRooms: true);
        OnStopped(endpoints, metrics.Dispose);
        RequestGuard guard = new(options.CreateAccess(), time);
        ApiMapping.Map(endpoints, [MetricsRoute.Of(metrics)], guard);
        ApiMapping.MapRest(endpoints, "/api", "this host has only rooms; use --room NAME, or put /rooms/NAME before the path", guard);
    }

    private static void MapMesh(IEndpointRouteBuilder endpoints, IPeerPigeonMesh peer, PeerPigeonApiOptions options, TimeProvider time)
    {
        MeshCommands commands = new(peer, time);
        MeshEventLines events = new(peer, time);
        NodeApiEndpoints api = new(peer, commands, events, time, options);
        OnStopped(endpoints, () =>
        {
            api.Dispose();
            events.Dispose();
            commands.Dispose();
        });
        api.Map(endpoints);
    }

    private static void OnStopped(IEndpointRouteBuilder endpoints, Action release) =>
        endpoints.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(release);
}
