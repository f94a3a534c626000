using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Derives the signaling, relay and HTTP URLs from a hub's URL.</summary>
internal static class HubAddress
{
    private const string Parameter = "peerId", Token = "access_token";

    /// <summary>
    /// The candidate URLs of an HTTP page such as <c>networks</c>: first under the hub's path, as behind a proxy, then at the root, because a hub
    /// accepts WebSockets on any path.
    /// </summary>
    public static IReadOnlyList<Uri> PagesOf(Uri hub, string page)
    {
        string path = hub.AbsolutePath.TrimEnd('/');
        return path.Length == 0 ? [PageOf(hub, "", page)] : [PageOf(hub, path, page), PageOf(hub, "", page)];
    }

    /// <summary>The WebSocket URL with the <c>peerId</c> parameter set or replaced. The path and other parameters are kept.</summary>
    public static Uri WithPeer(Uri hub, PeerId self)
    {
        IEnumerable<string> others = hub.Query.TrimStart('?')
            .Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Where(pair => Uri.UnescapeDataString(pair.Split('=', 2)[0]) != Parameter);
        return new UriBuilder(WebSocketUpgrade.WithScheme(hub, secure: "wss", plain: "ws"))
        {
            Query = string.Join('&', others.Append($"{Parameter}={self}")),
            Fragment = "",
        }.Uri;
    }

    /// <summary>Where the hub relays: the URL of a session with one more parameter, so that a proxy needs no rule of its own for it.</summary>
    public static Uri RelayOf(Uri hub, PeerId self) => new($"{WithPeer(hub, self).AbsoluteUri}&{RelayFrame.QueryParameter}=1");

    /// <summary>The URL for logs and errors, with the token's value redacted.</summary>
    public static string Redact(Uri hub) => WithoutToken(hub) is var bare && ReferenceEquals(bare, hub)
        ? hub.ToString()
        : $"{bare}{(bare.Query.Length > 0 ? '&' : '?')}{Token}=…";

    /// <summary>The URL without its <c>access_token</c>; the same object if it has none.</summary>
    public static Uri WithoutToken(Uri hub)
    {
        string[] pairs = hub.IsAbsoluteUri ? hub.Query.TrimStart('?').Split('&') : [];
        string[] kept = [.. pairs.Where(pair => !Uri.UnescapeDataString(pair.Split('=', 2)[0]).Equals(Token, StringComparison.OrdinalIgnoreCase))];
        return kept.Length == pairs.Length ? hub : new UriBuilder(hub) { Query = string.Join('&', kept) }.Uri;
    }

    /// <summary>The URL with this <c>access_token</c>, unless it has one.</summary>
    public static Uri WithToken(Uri hub, string token) => ReferenceEquals(WithoutToken(hub), hub)
        ? new UriBuilder(hub) { Query = $"{hub.Query.TrimStart('?')}&{Token}={Uri.EscapeDataString(token)}".TrimStart('&') }.Uri
        : hub;

    public static bool IsSecure(Uri hub) => hub.Scheme is "wss" or "https";

    /// <summary>TLS and plaintext count as different origins, because an eavesdropper would get the token.</summary>
    public static bool IsSameOrigin(Uri one, Uri other) =>
        one.IdnHost.Equals(other.IdnHost, StringComparison.OrdinalIgnoreCase) && one.Port == other.Port && IsSecure(one) == IsSecure(other);

    // The query is kept, because it may hold credentials for a proxy.
    private static Uri PageOf(Uri hub, string path, string page) => new UriBuilder(WebSocketUpgrade.WithScheme(hub, secure: "https", plain: "http"))
    {
        UserName = "",
        Password = "",
        Path = $"{path}/{page}",
        Fragment = "",
    }.Uri;

    /// <summary>The token in a URL; null if it has none.</summary>
    internal static string? TokenOf(Uri hub) => System.Web.HttpUtility.ParseQueryString(hub.Query)["access_token"];
}
