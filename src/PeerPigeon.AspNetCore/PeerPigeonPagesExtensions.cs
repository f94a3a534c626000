using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>Lets web pages use a host's rooms, or a declared mesh, with the rights that the application grants them.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public static class PeerPigeonPagesExtensions
{
    private static readonly TimeSpan ConfirmationWait = TimeSpan.FromSeconds(2), RevocationTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Maps the gateway for web pages, and its JavaScript module at <c>PATH/client.js</c>.</summary>
    /// <remarks>The gateway runs on a SignalR instance of its own, so it needs no <c>AddSignalR</c>, and no backplane.</remarks>
    /// <param name="endpoints">The host.</param>
    /// <param name="path">The path to which pages connect, such as <c>/pages</c>.</param>
    /// <param name="grant">
    /// Gets the signed-in user and the room that the page asks for, which is empty for the declared mesh and need not exist. It returns the page's
    /// rights, or null to refuse it. It runs when a page connects, and again each minute.
    /// </param>
    /// <param name="options">The allowed origins and the limits, or null for the defaults.</param>
    /// <returns>The gateway's endpoint. With <c>AllowAnonymous</c>, the callback also gets visitors who have not signed in.</returns>
    public static IEndpointConventionBuilder MapPeerPigeonPages(
        this IEndpointRouteBuilder endpoints, string path, Func<ClaimsPrincipal, string, PageRights?> grant, PeerPigeonPagesOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(grant);
        return endpoints.MapPeerPigeonPages(path, (user, room, _) => Task.FromResult(grant(user, room)), options);
    }

    /// <summary>Maps the gateway for only the declared mesh. The callback gets the user, and a page that names a room is refused.</summary>
    /// <inheritdoc cref="MapPeerPigeonPages(IEndpointRouteBuilder, string, Func{ClaimsPrincipal, string, PageRights}, PeerPigeonPagesOptions)" />
    public static IEndpointConventionBuilder MapPeerPigeonPages(
        this IEndpointRouteBuilder endpoints, string path, Func<ClaimsPrincipal, PageRights?> grant, PeerPigeonPagesOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(grant);
        return endpoints.MapPeerPigeonPages(path, (user, room) => room.Length == 0 ? grant(user) : null, options);
    }

    /// <summary>Maps the gateway with an asynchronous callback, which also gets the services of a new scope.</summary>
    /// <inheritdoc cref="MapPeerPigeonPages(IEndpointRouteBuilder, string, Func{ClaimsPrincipal, string, PageRights}, PeerPigeonPagesOptions)" />
    public static IEndpointConventionBuilder MapPeerPigeonPages(
        this IEndpointRouteBuilder endpoints, string path, Func<ClaimsPrincipal, string, IServiceProvider, Task<PageRights?>> grant,
        PeerPigeonPagesOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(grant);
        PageGateway gateway = new(endpoints.ServiceProvider, grant, options ?? new());
        return PageEndpoints.Map(endpoints, path, gateway);
    }

    /// <summary>Disconnects a user's pages in this network, at every replica. They reconnect, and the gateway's callback runs again.</summary>
    /// <remarks>
    /// They are disconnected once more after five seconds, in case one has returned before the change took effect, such as the deletion of
    /// its cookie. Any member can call this, also one without a gateway.
    /// </remarks>
    /// <param name="mesh">The room's mesh, or the declared one.</param>
    /// <param name="user">The <see cref="PageRights.User"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// Whether all replicas that this peer knows have confirmed it within two seconds. The others may still get it. In any case they run the
    /// callback again within a minute.
    /// </returns>
    public static async Task<bool> RevokePagesAsync(this IPeerPigeonMesh mesh, string user, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ArgumentNullException.ThrowIfNull(user);

        // This replica comes first, because the request can fail before it has reached anyone.
        PageRoom.Find(mesh)?.Revoke(user);

        // A replica that has crashed must neither delay a sign-out nor fail it.
        Task<bool> confirmed = RevokeAtReplicasAsync(mesh, user);
        await ((Task)confirmed).WaitAsync(ConfirmationWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return confirmed.IsCompleted && await confirmed;
    }

    private static async Task<bool> RevokeAtReplicasAsync(IPeerPigeonMesh mesh, string user)
    {
        try
        {
            List<MemberReply<bool>> replies = await Replicas.AskAsync<bool>(mesh, GatewayTopics.Revoke, user, RevocationTimeout, default);
            return replies.TrueForAll(reply => reply.Error is null);
        }
        catch (MeshException)
        {
            return false;
        }
    }
}
