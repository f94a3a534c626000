using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace PeerPigeon.Dashboard;

/// <summary>
/// Computes the base URL of a page. It is relative unless a proxy reports its prefix, because a reverse proxy may strip a prefix that this process
/// never sees.
/// </summary>
internal static class PageBase
{
    /// <summary>The header in which some proxies report their prefix.</summary>
    public const string Header = "X-Forwarded-Prefix";

    /// <summary>The maximum length of a prefix; a longer one is ignored.</summary>
    public const int MaxPrefix = 256;

    // The characters of a path (RFC 3986, 3.3), except the comma, with which proxies separate several prefixes.
    private static readonly SearchValues<char> PathCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~!$&'()*+;=:@%/");

    /// <summary>The value of <c>&lt;base href&gt;</c>, to be escaped like any other text.</summary>
    /// <param name="request">The request, below the path where the dashboard is mapped.</param>
    public static string Of(HttpRequest request) =>
        Prefix(request) is { } prefix ? $"{prefix}{request.PathBase.ToUriComponent()}/" : Relative(request);

    /// <summary>The base relative to the requested page, which works with any prefix.</summary>
    public static string Relative(HttpRequest request)
    {
        if (request.Path.HasValue)
            return "./" + string.Concat(Enumerable.Repeat("../", request.Path.Value.Count('/') - 1));
        string own = request.PathBase.ToUriComponent();      // without a slash at its end, the last part of the address counts as a file
        return $".{own[Math.Max(0, own.LastIndexOf('/'))..]}/";
    }

    /// <summary>The raw address below the base, because decoding loses a difference in names of rooms.</summary>
    public static string Below(HttpRequest request)
    {
        string[] segments = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0].Split('/');
        return string.Join('/', segments.TakeLast(request.Path.Value?.Count('/') ?? 0)) + request.QueryString.ToUriComponent();
    }

    /// <summary>Normalizes an untrusted relative address, so that it stays below the base to which it is appended.</summary>
    public static string Confine(string address) =>
        Uri.TryCreate($"http://localhost/{address}", UriKind.Absolute, out Uri? uri) ? uri.PathAndQuery.TrimStart('/') : "";

    // The header is untrusted. It is used only if it is a plain path that the request's own path base does not already contain.
    private static string? Prefix(HttpRequest request)
    {
        string given = request.Headers[Header].ToString().TrimEnd('/');
        bool isPath = given.Length is > 1 and <= MaxPrefix && given[0] == '/' && !given.AsSpan().ContainsAnyExcept(PathCharacters)
            && !given.Split('/')[1..].Any(static part => part is "" or "." or "..");
        return isPath && !$"{request.PathBase.ToUriComponent()}/".StartsWith($"{given}/", StringComparison.OrdinalIgnoreCase) ? given : null;
    }
}
