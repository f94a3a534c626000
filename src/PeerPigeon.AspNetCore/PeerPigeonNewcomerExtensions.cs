using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore;

/// <summary>Lets peers join a network through one of its members, without a separate hub.</summary>
public static class PeerPigeonNewcomerExtensions
{
    /// <summary>
    /// Maps an endpoint that other peers can use as their hub URL to join the network of the host's mesh. They get a link to the mesh, and further
    /// links through its network.
    /// </summary>
    /// <param name="endpoints">The host.</param>
    /// <param name="pattern">The path. At <c>/</c>, WebSocket requests go to this endpoint and all others to the host's page. A host that has a hub
    /// there needs another path.</param>
    /// <param name="options">The mesh and the access rules. The host's configured options apply if this is null, and their token
    /// if this has none.</param>
    /// <exception cref="InvalidOperationException">
    /// No mesh of that name is registered, or neither a token nor <see cref="PeerPigeonNewcomerOptions.Everybody"/> is set outside Development.
    /// </exception>
    /// <exception cref="System.ComponentModel.DataAnnotations.ValidationException">The token is too short.</exception>
    public static IEndpointConventionBuilder MapPeerPigeonNewcomers(
        this IEndpointRouteBuilder endpoints, string pattern = "/", PeerPigeonNewcomerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        IServiceProvider services = endpoints.ServiceProvider;
        PeerPigeonNewcomerOptions configured = services.GetRequiredService<IOptions<PeerPigeonNewcomerOptions>>().Value;
        options = options is null ? configured : options with { Token = options.Token ?? configured.Token };
        if (options is { Token: null, Everybody: false })
            Callers.RequireDevelopment(services, "the newcomer endpoint", "set Token or Everybody in PeerPigeonNewcomerOptions");
        NodeAccess access = new PeerPigeonApiOptions { Token = options.Token }.CreateAccess();
        IPeerPigeonMesh member = services.GetRequiredService<MeshRegistry>().Get(options.Mesh);
        NewcomerAccess who = options.Token is null ? new(options.Everybody, newcomers: null, access) : new(options.Everybody, access, api: null);
        NewcomerHub hub = new(member, services.GetRequiredService<ActorSystem>(), who);
        return Map(endpoints, pattern, hub);
    }

    /// <summary>Keeps tokens in URLs out of the logs of a host that has only our routes.</summary>
    internal static void HideQueryTokens(IServiceProvider services) => QueryTokenFilter.Install(services, ownsHost: true);

    /// <summary>Maps the WebSocket endpoint of a newcomer hub.</summary>
    internal static IEndpointConventionBuilder Map(IEndpointRouteBuilder endpoints, string pattern, NewcomerHub hub)
    {
        IServiceProvider services = endpoints.ServiceProvider;
        // The server waits for open requests, and each newcomer holds one. The event takes no asynchronous handler, so this one blocks.
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() => hub.StopAsync().GetAwaiter().GetResult());
        ILogger log = services.GetService<ILoggerFactory>()?.CreateLogger("PeerPigeon.Newcomers") ?? NullLogger.Instance;
        AdmissionFilter filter = new(() => hub.Hub, hub, log, services);
        return HubEndpointExtensions.MapSockets(
            endpoints, pattern, new(() => hub.Hub, filter, services.GetService<TimeProvider>() ?? TimeProvider.System));
    }
}
