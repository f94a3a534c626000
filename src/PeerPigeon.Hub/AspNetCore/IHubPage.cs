using Microsoft.AspNetCore.Routing;

namespace PeerPigeon.Hub;

/// <summary>
/// A web page that shows a hub's state. If one is registered as a service, <see cref="HubEndpointExtensions.MapPeerPigeonHub"/> maps it.
/// <c>AddPeerPigeonDashboard()</c> in the package PeerPigeon.Dashboard registers one.
/// </summary>
internal interface IHubPage
{
    /// <summary>Maps the page. The host's own endpoints at that path take precedence.</summary>
    /// <param name="endpoints">The host.</param>
    /// <param name="path">The page's path: <see cref="HubEndpointExtensions.PagePath"/>.</param>
    /// <param name="hub">Returns the hub, and starts it if necessary.</param>
    void Map(IEndpointRouteBuilder endpoints, string path, Func<HubGate> hub);
}
