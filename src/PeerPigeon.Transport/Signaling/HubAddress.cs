using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The addresses that follow from the URL of a hub.</summary>
internal static class HubAddress
{
    private const string Parameter = "peerId", Token = "access_token";

    /// <summary>
    /// Where a hub may answer over HTTP for a page such as <c>networks</c>: under its own path, as behind a proxy, then
    /// at the root, for a hub takes WebSockets on any path.
    /// </summary>
    public static IReadOnlyList<Uri> PagesOf(Uri hub, string page)
    {
        string path = hub.AbsolutePath.TrimEnd('/');
        return path.Length == 0 ? [PageOf(hub, "", page)] : [PageOf(hub, path, page), PageOf(hub, "", page)];
    }

    /// <summary>Keeps path and query, and sets the parameter: what stood there under its name goes.</summary>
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

    /// <summary>The URL as logs and errors have it: they show that it has a token, but not which.</summary>
    public static string Shown(Uri hub) => WithoutToken(hub) is var bare && ReferenceEquals(bare, hub)
        ? hub.ToString()
        : $"{bare}{(bare.Query.Length > 0 ? '&' : '?')}{Token}=…";

    /// <summary>The URL without its <c>access_token</c>; the same object if it has none.</summary>
    public static Uri WithoutToken(Uri hub)
    {
        string[] pairs = hub.IsAbsoluteUri ? hub.Query.TrimStart('?').Split('&') : [];
        string[] kept = [.. pairs.Where(pair => !Uri.UnescapeDataString(pair.Split('=', 2)[0]).Equals(Token, StringComparison.OrdinalIgnoreCase))];
        return kept.Length == pairs.Length ? hub : new UriBuilder(hub) { Query = string.Join('&', kept) }.Uri;
    }

    // The query stays: what lets a caller pass a proxy may stand there.
    private static Uri PageOf(Uri hub, string path, string page) => new UriBuilder(WebSocketUpgrade.WithScheme(hub, secure: "https", plain: "http"))
    {
        UserName = "",
        Password = "",
        Path = $"{path}/{page}",
        Fragment = "",
    }.Uri;
}
