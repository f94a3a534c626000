using System.Net;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Converts a listen URL into a URL that a local client can connect to.</summary>
internal static class ListenAddress
{
    /// <summary>Replaces a wildcard address in <paramref name="url"/> with the loopback address.</summary>
    public static string Callable(string url)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) || !IPAddress.TryParse(parsed.DnsSafeHost, out IPAddress? address))
            return url;
        string? loopback = address.Equals(IPAddress.Any) ? "127.0.0.1" : address.Equals(IPAddress.IPv6Any) ? "[::1]" : null;
        return loopback is null ? url : $"{parsed.Scheme}://{loopback}:{parsed.Port}";
    }
}
