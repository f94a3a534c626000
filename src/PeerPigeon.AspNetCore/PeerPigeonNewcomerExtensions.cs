using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using PeerPigeon.Actors;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore;

/// <summary>Lets peers join a network through a member, where no hub is.</summary>
public static class PeerPigeonNewcomerExtensions
{
    /// <summary>
    /// Takes newcomers for the host's mesh: other peers give the address of this endpoint as their hub. They get a link to the mesh, and further
    /// links through its network.
    /// </summary>
    /// <param name="endpoints">The host.</param>
    /// <param name="pattern">The path. At <c>/</c> a WebSocket comes here, and everything else to the host's page; a host with a hub there needs
    /// another path.</param>
    /// <param name="options">Which mesh, and who may come; null: the default mesh, and peers on this machine.</param>
    /// <exception cref="InvalidOperationException">No mesh of that name is registered.</exception>
    /// <exception cref="System.ComponentModel.DataAnnotations.ValidationException">The token is too short.</exception>
    public static IEndpointConventionBuilder MapPeerPigeonNewcomers(
        this IEndpointRouteBuilder endpoints, string pattern = "/", PeerPigeonNewcomerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        IServiceProvider services = endpoints.ServiceProvider;
        options ??= new();
        NodeAccess access = new(new PeerPigeonApiOptions { Token = options.Token }.Checked().Token);
        IPeerPigeonMesh member = services.GetRequiredService<MeshRegistry>().Get(options.Mesh);
        NewcomerAccess who = options.Token is null ? new(options.Everybody, newcomers: null, access) : new(options.Everybody, access, api: null);
        NewcomerHub hub = new(member, services.GetRequiredService<ActorSystem>(), who);
        return Map(endpoints, pattern, hub);
    }

    /// <summary>Keeps tokens in URLs out of the logs of a host that has only our routes.</summary>
    internal static void HideQueryTokens(IServiceProvider services) => QueryTokenFilter.Install(services, ownsHost: true);

    /// <summary>Maps the way to a hub for newcomers.</summary>
    internal static IEndpointConventionBuilder Map(IEndpointRouteBuilder endpoints, string pattern, NewcomerHub hub)
    {
        IServiceProvider services = endpoints.ServiceProvider;
        // The server waits for open requests, and each newcomer holds one. The event takes no asynchronous handler, so this one blocks.
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() => hub.StopAsync().GetAwaiter().GetResult());
        ILogger log = services.GetService<ILoggerFactory>()?.CreateLogger("PeerPigeon.Newcomers") ?? NullLogger.Instance;
        HubEntrance entrance = new(() => hub.Hub, hub, log, services);
        return HubEndpointExtensions.MapSockets(
            endpoints, pattern, new(() => hub.Hub, entrance, services.GetService<TimeProvider>() ?? TimeProvider.System));
    }
}
