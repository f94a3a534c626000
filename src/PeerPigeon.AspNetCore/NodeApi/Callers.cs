using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.AspNetCore;

/// <summary>Classifies the origin of a request: local or through a proxy, and same-origin or from another site.</summary>
/// <remarks>The dashboard compiles this file too, so that both apply the same rules.</remarks>
internal static class Callers
{
    // Headers that proxies and tunnels add, besides those with the two prefixes below. A proxy that adds none is indistinguishable from a local
    // caller.
    private static readonly HashSet<string> ProxyHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        "Forwarded", "Via", "X-Real-IP", "X-Client-IP", "True-Client-IP", "CF-Connecting-IP",
    };

    private static readonly string[] ProxyPrefixes = ["X-Forwarded-", "X-Original-"];

    /// <summary>Refuses a host outside Development, where a proxy or a tunnel can make every caller look local.</summary>
    /// <param name="what">The endpoints that have no credential.</param>
    /// <param name="remedy">The options that give them one.</param>
    public static void RequireDevelopment(IServiceProvider services, string what, string remedy)
    {
        IHostEnvironment environment = services.GetRequiredService<IHostEnvironment>();
        if (environment.IsDevelopment())
            return;
        throw new InvalidOperationException(
            $"{what} has no token in the environment '{environment.EnvironmentName}'; only Development serves local callers without one; {remedy}");
    }

    /// <summary>Whether the authorization middleware has applied the policy to the request. It skips endpoints that allow anonymous users.</summary>
    public static bool HasPassed(HttpContext http, string policy) =>
        http.GetEndpoint()?.Metadata is { } metadata
        && metadata.GetMetadata<IAllowAnonymous>() is null
        && metadata.GetOrderedMetadata<IAuthorizeData>().Any(required => required.Policy == policy);

    /// <summary>Whether the caller appears to be on this machine.</summary>
    /// <remarks>
    /// A proxied request counts as remote, wherever the proxy runs. A page can also send these headers to pose as a local host name; the host keeps
    /// the values that it replaced as <c>X-Original-…</c>. A request without an address is in-process or on a Unix socket.
    /// </remarks>
    public static bool IsLocal(HttpContext http) =>
        (http.Connection.RemoteIpAddress is not { } address || IPAddress.IsLoopback(address)) && !http.Request.Headers.Keys.Any(IsProxyHeader);

    /// <summary>Whether a host is <c>localhost</c> or a loopback address.</summary>
    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host.Trim('[', ']'), out IPAddress? address) && IPAddress.IsLoopback(address));

    /// <summary>
    /// Whether a browser sent the request for another site. This covers requests without <c>Origin</c>: images, scripts and frames.
    /// </summary>
    /// <param name="isPage">Whether to allow navigation from a link on another site. Frames are refused, because they would show nothing and each use
    /// up a slot.</param>
    public static bool IsCrossSite(HttpRequest request, bool isPage) =>
        request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site"
        && !(isPage && request.Headers["Sec-Fetch-Mode"] == "navigate" && request.Headers["Sec-Fetch-Dest"].ToString() is "document" or "");

    private static bool IsProxyHeader(string header) =>
        ProxyHeaders.Contains(header) || Array.Exists(ProxyPrefixes, prefix => header.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
}
