using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace PeerPigeon.Hub;

/// <summary>
/// Moves an access token from the query string to the <c>Authorization</c> header before the URL can be logged. Browsers send it in the URL because
/// they cannot set headers on a WebSocket.
/// </summary>
internal static class QueryToken
{
    /// <summary>The name of the query parameter, as in RFC 6750 §2.3.</summary>
    public const string Parameter = "access_token";

    /// <summary>Moves the token from the query to the header, unless the request has that header.</summary>
    public static void Move(HttpContext http)
    {
        // A value with a line break or another invalid character must not become a header.
        if (Take(http) is { Length: > 0 } token && http.Request.Headers.Authorization.Count == 0 && token.All(static c => c is > ' ' and < '\x7f'))
            http.Request.Headers[HeaderNames.Authorization] = $"Bearer {token}";
    }

    /// <summary>Removes the token from the query.</summary>
    /// <returns>Null if there is none.</returns>
    public static string? Take(HttpContext http)
    {
        IHttpRequestFeature request = http.Features.GetRequiredFeature<IHttpRequestFeature>();
        string query = request.QueryString;
        string[] pairs = query.TrimStart('?').Split('&');
        if (Array.Find(pairs, static pair => IsNamed(pair, Parameter)) is not { } given)
            return null;
        string rest = string.Join('&', pairs.Where(static pair => !IsNamed(pair, Parameter))) is { Length: > 0 } others ? $"?{others}" : "";
        request.RawTarget = request.RawTarget.Replace(query, rest, StringComparison.Ordinal);
        request.QueryString = rest;
        return Decoded(given[(given.IndexOf('=', StringComparison.Ordinal) + 1)..]);
    }

    private static bool IsNamed(string pair, string name) => Decoded(pair.Split('=', 2)[0]).Equals(name, StringComparison.OrdinalIgnoreCase);

    // A plus sign is not decoded as a space: tokens have no spaces, and base64 tokens contain plus signs.
    private static string Decoded(string text) => Uri.UnescapeDataString(text);
}
