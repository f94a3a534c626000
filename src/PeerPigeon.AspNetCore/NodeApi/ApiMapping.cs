using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Maps a table of routes on a host, behind a guard.</summary>
internal static class ApiMapping
{
    public static void Map(IEndpointRouteBuilder host, IEnumerable<ApiRoute> table, RequestGuard guard)
    {
        IEndpointRouteBuilder guarded = WithPolicy(host, guard);
        IEnumerable<ApiRoute> checkedRoutes = table.Select(route => route with { Serve = RequestFields.Checked(route) });
        foreach (IGrouping<string, ApiRoute> path in checkedRoutes.GroupBy(route => route.Path))
        {
            foreach (ApiRoute route in path)
            {
                if (route.IsOpen)
                    route.Map(host, route.Serve);
                else
                    route.Map(guarded, http => guard.RunAsync(http, route.Serve, isPage: !route.IsStreaming(http.Request)));
            }

            ApiRoute[] routes = [.. path];
            IEndpointConventionBuilder otherMethods = routes.All(route => route.IsOpen)
                ? host.Map(path.Key, http => ServeOtherAsync(http, routes))
                : guarded.Map(path.Key, http => guard.RunAsync(http, other => ServeOtherAsync(other, routes)));
            otherMethods.WithDisplayName($"node API {path.Key}").ExcludeFromDescription();
        }
    }

    /// <summary>Answers all other paths below a prefix with a problem document.</summary>
    public static void MapRest(IEndpointRouteBuilder host, string prefix, string detail, RequestGuard guard) =>
        WithPolicy(host, guard).Map(prefix + "/{**rest}", http => guard.RunAsync(http, _ => throw new MeshException(MeshErrors.NotFound, detail)))
            .WithDisplayName("node API").ExcludeFromDescription();

    private static IEndpointRouteBuilder WithPolicy(IEndpointRouteBuilder host, RequestGuard guard) =>
        guard.Policy is { } policy ? host.MapGroup("").RequireAuthorization(policy) : host;

    // Handles methods without a route: HEAD like GET, OPTIONS with the allowed methods, and all others with 405.
    private static async Task ServeOtherAsync(HttpContext http, ApiRoute[] routes)
    {
        ApiRoute? get = Array.Find(routes, route => route.Method == HttpMethods.Get && !route.IsStreaming(http.Request));
        if (get is not null && HttpMethods.IsHead(http.Request.Method))
        {
            await get.Serve(http);
            return;
        }

        string allowed = string.Join(", ", routes.Select(route => route.Method).Concat(get is null ? [] : [HttpMethods.Head]));
        http.Response.Headers.Allow = allowed;
        if (HttpMethods.IsOptions(http.Request.Method))
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        else
            await Problems.WriteProblemAsync(
                http, MeshErrors.NotFound, $"{http.Request.Path} supports only {allowed}", StatusCodes.Status405MethodNotAllowed);
    }
}
