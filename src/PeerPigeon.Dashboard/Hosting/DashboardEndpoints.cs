using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.AspNetCore;
using PeerPigeon.Dashboard.Assets;
using PeerPigeon.Dashboard.Browser;
using PeerPigeon.Dashboard.Pages;
using PeerPigeon.Dashboard.Rooms;
using PeerPigeon.Dashboard.Security;
using PeerPigeon.Transport;

namespace PeerPigeon.Dashboard;

/// <summary>Maps the dashboard's endpoints on an ASP.NET Core host.</summary>
public static class DashboardEndpoints
{
    private static readonly string[] Paths =
    [
        "/", "/network", "/mesh", "/members", "/messages", "/queue", "/data", "/log", "/rooms", "/hub", "/peer", "/peer/{file}", "/token",
        "/_dashboard/{**file}", "/_blazor/{**rest}", "/_framework/{**rest}",
    ];

    // Only if rooms are served, because the host may have pages of its own there.
    private static readonly string[] RoomPaths = [RoomPath.Pattern, .. RoomAddress.Tabs.Keys.Select(tab => $"{RoomPath.Pattern}/{tab}")];

    /// <summary>Maps the dashboard's pages, assets and Blazor connection below a path. The host's other endpoints stay reachable.</summary>
    /// <param name="endpoints">The host.</param>
    /// <param name="path">The base path, such as <c>/pigeon</c>, without a trailing slash; <c>/</c> by default.</param>
    /// <exception cref="InvalidOperationException"><see cref="DashboardServices.AddPeerPigeonDashboard"/> was
    /// not called, there is neither a mesh nor a hub, or the dashboard has neither a token nor a policy outside Development.</exception>
    public static void MapPeerPigeonDashboard(this IEndpointRouteBuilder endpoints, string path = "/")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(path);
        string prefix = path.TrimEnd('/');
        if (prefix.Length > 0 && prefix[0] != '/')
            throw new ArgumentException($"path '{path}' must begin with '/'", nameof(path));
        DashboardState state = endpoints.ServiceProvider.GetService<DashboardState>()
            ?? throw new InvalidOperationException("call services.AddPeerPigeonDashboard() before MapPeerPigeonDashboard()");
        if (state is { Mesh: null, Hub: null, Registry: null })
            throw new InvalidOperationException(
                "the dashboard has nothing to show; add a mesh (WithPeerPigeon) or a hub (WithPeerPigeonHub), or set DashboardOptions.Mesh");

        state.MappedAt = prefix;
        Map(endpoints, state, prefix, Build(endpoints, state, prefix), order: 0);
    }

    /// <summary>Maps every address of the dashboard below a path without a slash at its end.</summary>
    internal static void Map(IEndpointRouteBuilder endpoints, DashboardState state, string prefix, RequestDelegate serve, int order)
    {
        if (state.Options.AuthorizationPolicy is { } policy)
            endpoints = endpoints.MapGroup("").RequireAuthorization(policy);
        else if (state.Options.Token is null && endpoints.ServiceProvider.GetService<LoopbackAccess>() is null)
            Callers.RequireDevelopment(endpoints.ServiceProvider, "the dashboard", "set Token or AuthorizationPolicy in DashboardOptions");

        foreach (string pattern in state.ServesRooms ? Paths.Concat(RoomPaths) : Paths)
            endpoints.Map(pattern == "/" && prefix.Length > 0 ? prefix : prefix + pattern, serve)
                .WithDisplayName($"PeerPigeon dashboard {prefix}{pattern}")
                .WithOrder(order);

        // At the root, an unknown address is the host's to answer.
        if (prefix.Length > 0)
            endpoints.MapGet($"{prefix}/{{**rest:nonfile}}", serve).WithOrder(order == 0 ? int.MaxValue - 2 : order);
    }

    // A pipeline of its own, with its own base path: a host that has Blazor pages itself keeps them, and its /_blazor.
    internal static RequestDelegate Build(IEndpointRouteBuilder endpoints, DashboardState state, string prefix)
    {
        DashboardGate gate = new(state.Options);
        IApplicationBuilder app = endpoints.CreateApplicationBuilder();
        app.Use(next => http =>
        {
            if (prefix.Length > 0 && http.Request.Path.StartsWithSegments(prefix, StringComparison.OrdinalIgnoreCase, out PathString rest))
            {
                http.Request.PathBase = http.Request.PathBase.Add(prefix);
                http.Request.Path = rest;
            }

            return gate.ServeAsync(http, next);
        });
        app.Use(next => http =>
        {
            http.SetEndpoint(null);
            http.Request.RouteValues = [];
            return next(http);
        });
        app.UseRouting();
        app.UseAntiforgery();
        app.UseEndpoints(own =>
        {
            EmbeddedAssets.Map(own);
            new BrowserPeer(state, prefix).Map(own);
            own.MapRazorComponents<App>().AddInteractiveServerRenderMode(options =>
            {
                options.ContentSecurityFrameAncestorsPolicy = null;
                options.ConfigureConnection = connection => connection.CloseOnAuthenticationExpiration = true;
            });
        });
        app.Run(GatePages.NotFoundAsync);
        return app.Build();
    }
}
