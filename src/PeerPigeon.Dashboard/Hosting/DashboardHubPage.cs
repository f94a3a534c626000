using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Hub;

namespace PeerPigeon.Dashboard;

/// <summary>Serves the dashboard as a hub's <see cref="IHubPage"/>. If the host has mapped the dashboard itself, it redirects there.</summary>
internal sealed class DashboardHubPage(DashboardState state, IHostApplicationLifetime lifetime) : IHubPage
{
    public void Map(IEndpointRouteBuilder endpoints, string path, Func<HubGate> hub)
    {
        state.MappedHub = hub;
        lifetime.ApplicationStarted.Register(() => _ = state.Hub);      // starts recording the hub's history
        RequestDelegate? page = state.MappedAt is null ? DashboardEndpoints.Build(endpoints, state, path) : null;

        // The host may map the dashboard later; its endpoints come first.
        DashboardEndpoints.Map(
            endpoints, state, path, http => state.MappedAt is { } place ? RedirectAsync(http, place) : page!(http), order: int.MaxValue - 1);
    }

    private static Task RedirectAsync(HttpContext http, string place)
    {
        http.Response.Redirect($"{PageBase.Relative(http.Request)}{place.TrimStart('/')}{(place.Length > 0 ? "/" : "")}hub");
        return Task.CompletedTask;
    }
}
