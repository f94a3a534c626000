using Microsoft.AspNetCore.Http;

namespace PeerPigeon.AspNetCore;

/// <summary>Checks the origin of a page. CORS does not apply to WebSockets, so another site could otherwise connect with the user's cookie.</summary>
internal static class PageOrigins
{
    /// <summary>An origin as a browser sends it.</summary>
    /// <exception cref="ArgumentException">The text is not an origin.</exception>
    public static string Normalize(string origin)
    {
        bool isOrigin = Uri.TryCreate(origin, UriKind.Absolute, out Uri? uri) && uri is { Host.Length: > 0, PathAndQuery: "/", UserInfo: "" };
        if (!isOrigin)
            throw new ArgumentException($"'{origin}' is not an origin; list each one in the form 'https://app.example.com'", nameof(origin));
        return new UriBuilder(uri!) { Host = uri!.IdnHost }.Uri.GetLeftPart(UriPartial.Authority);
    }

    public static bool Admit(HttpRequest request, IReadOnlyList<string> allowed)
    {
        // Browsers always send it. Other clients have no cookies that a site could misuse.
        if (request.Headers.Origin.Count == 0)
            return true;

        // Behind a proxy, the scheme and the host can differ from the browser's. A page cannot add a header to a WebSocket's request.
        string origin = request.Headers.Origin.ToString();
        return allowed.Contains(origin, StringComparer.OrdinalIgnoreCase)
            || IsOwn(origin, request.Headers.Host.ToString(), request.IsHttps)
            || IsOwn(origin, request.Headers.GetCommaSeparatedValues("X-Forwarded-Host").FirstOrDefault(), request.IsHttps);
    }

    private static bool IsOwn(string origin, string? host, bool isHttps) =>
        origin.Equals($"https://{host}", StringComparison.OrdinalIgnoreCase)
        || (!isHttps && origin.Equals($"http://{host}", StringComparison.OrdinalIgnoreCase));
}
