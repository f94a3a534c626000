using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Assets;
using PeerPigeon.Dashboard.Security;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Browser;

/// <summary>Serves the page <c>/peer</c>, on which the browser joins the mesh using the unmodified npm package <c>peerpigeon</c>.</summary>
/// <param name="prefix">Where the dashboard is mapped.</param>
internal sealed class BrowserPeer(DashboardState state, string prefix)
{
    /// <summary>The version that the page is made for.</summary>
    public const string Version = "1.1.3";

    // The maximum size of a message as JSON: a frame, less the envelope that 1.1.3 and forwarding peers add.
    private static readonly int MaxMessageBytes = ProtocolLimits.Default.MaxFrameBytes - 8_192;

    private const string Script = "peerpigeon-browser.js";

    public void Map(IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGet("/peer", (RequestDelegate)PageAsync);
        endpoints.MapGet("/peer/" + Script, (RequestDelegate)PackageAsync);
    }

    private string Package => Path.Combine(state.Options.PeerPackageDirectory, "node_modules", "peerpigeon");

    private Task PageAsync(HttpContext http)
    {
        Uri? hub = Hub(http.Request);
        string origin = hub is null ? "" : hub.GetLeftPart(UriPartial.Authority);
        SecurityHeaders.Set(
            http.Response,
            hub is null
                ? "'self'"
                : $"'self' {origin} {new UriBuilder(hub) { Scheme = hub.Scheme == "wss" ? "https" : "http" }.Uri.GetLeftPart(UriPartial.Authority)}");
        http.Response.ContentType = "text/html; charset=utf-8";
        http.Response.Headers.CacheControl = "no-store";
        string page = EmbeddedAssets.Text("peer.html");
        foreach ((string name, string value) in Fields(http.Request, hub))
            page = page.Replace($"{{{name}}}", HtmlEncoder.Default.Encode(value), StringComparison.Ordinal);
        return http.Response.WriteAsync(page, http.RequestAborted);
    }

    private Dictionary<string, string> Fields(HttpRequest request, Uri? hub) => new(StringComparer.Ordinal)
    {
        ["base"] = PageBase.Of(request),
        ["icon"] = EmbeddedAssets.Url("icon.svg"),
        ["style"] = EmbeddedAssets.Url("dashboard.css"),
        ["code"] = EmbeddedAssets.Url("peer.js"),
        ["hub"] = IsHubHere ? UpToHost : hub?.AbsoluteUri ?? "",
        ["network"] = IsPrivate ? "" : state.Mesh?.Mesh.OriginalNetworkName.Value ?? "global",
        ["private"] = IsPrivate ? "true" : "",
        ["stun"] = string.Join(' ', StunServers(request)),
        ["name"] = NetworkName.MaxLength.ToString(CultureInfo.InvariantCulture),
        ["most"] = MaxMessageBytes.ToString(CultureInfo.InvariantCulture),
        ["missing"] = Missing() ?? "",
        ["directory"] = state.Options.PeerPackageDirectory,
        ["version"] = Version,
    };

    // The package knows no network keys. Given the name, it would announce it to the hub and join an open network of that name.
    private bool IsPrivate => state.Mesh?.Mesh.OriginalNetworkName.IsPrivate == true;

    // TURN servers are left out, because their passwords would be in the page.
    private IEnumerable<string> StunServers(HttpRequest request) => IsHubHere
        ? state.Hub!.StunAddresses.Take(1).Select(address => $"stun:{new HostString(request.Host.Host, address.Port)}")
        : (state.Mesh?.Mesh as PeerPigeonMesh)?.StunServers() ?? [];

    /// <summary>A message that explains why the package cannot be used; null if it can.</summary>
    private string? Missing()
    {
        if (!File.Exists(Path.Combine(Package, "dist", Script)))
            return $"The npm package peerpigeon {Version} is not installed in {state.Options.PeerPackageDirectory}.";
        try
        {
            using JsonDocument about = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(Package, "package.json")));
            string? found = about.RootElement.TryGetProperty("version", out JsonElement version) ? version.GetString() : null;
            return found == Version
                ? null
                : $"The npm package peerpigeon in {state.Options.PeerPackageDirectory} is version {found}; this page requires {Version}.";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or JsonException)
        {
            return $"The npm package peerpigeon in {state.Options.PeerPackageDirectory} cannot be read: {unreadable.Message}";
        }
    }

    private Task PackageAsync(HttpContext http)
    {
        if (Missing() is not null)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        http.Response.ContentType = "text/javascript; charset=utf-8";
        http.Response.Headers.CacheControl = "no-cache";
        return http.Response.SendFileAsync(Path.Combine(Package, "dist", Script), http.RequestAborted);
    }

    // No other hub is configured, so use this host's, at the address that the browser used.
    private bool IsHubHere => state is { Options.PeerHub: null, Hub: not null } && state.Mesh?.Mesh.GetStatus().SignalingUrl is null;

    private Uri? HubOfMesh => state.Mesh?.Mesh is PeerPigeonMesh mesh ? mesh.HubUrlWithToken : state.Mesh?.Mesh.GetStatus().SignalingUrl;

    // The relative path from the page's base to the host's root. The script makes it absolute.
    private string UpToHost => "./" + string.Concat(Enumerable.Repeat("../", prefix.Count('/')));

    private Uri? Hub(HttpRequest request)
    {
        Uri? hub = IsHubHere ? new Uri($"{request.Scheme}://{request.Host}/") : state.Options.PeerHub ?? HubOfMesh;
        if (hub is null)
            return null;
        return new UriBuilder(hub) { Scheme = hub.Scheme is "https" or "wss" ? "wss" : "ws", UserName = "", Password = "", Port = hub.Port }.Uri;
    }
}
