using Microsoft.AspNetCore.Routing;

namespace PeerPigeon.Hub;

/// <summary>
/// A page that shows a hub to people. Where the host has one among its services, <see cref="HubEndpointExtensions.MapPeerPigeonHub"/> opens it;
/// <c>AddPeerPigeonDashboard()</c> of the package PeerPigeon.Dashboard adds one.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IHubPage
{
    /// <summary>Maps the page, behind whatever the host has mapped there itself.</summary>
    /// <param name="endpoints">The host.</param>
    /// <param name="path">Where people look for it: <see cref="HubEndpointExtensions.PagePath"/>.</param>
    /// <param name="hub">Gives the hub, and starts it where it does not run yet.</param>
    void Map(IEndpointRouteBuilder endpoints, string path, Func<HubGate> hub);
}
