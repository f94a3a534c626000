using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// Authorizes requests to a peer's HTTP API: by token and by the host's policy, or with neither only from this machine. Pages of other sites are
/// always refused.
/// </summary>
internal sealed class NodeAccess
{
    private const string Scheme = "Bearer ";

    private readonly byte[]? _token;

    /// <param name="token">Required from every caller, because behind a proxy all of them look local.</param>
    public NodeAccess(string? token) => _token = token is null ? null : Hash(token);

    /// <summary>The host's authorization policy that every caller must satisfy, if any.</summary>
    public string? Policy { get; init; }

    /// <param name="isPage">Whether a link on another site may lead here.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.ForeignOrigin"/>: a page of another site, or a <c>Host</c> that is not local, which prevents DNS rebinding.
    /// <see cref="MeshErrors.Unauthorized"/>: no valid token. <see cref="MeshErrors.BadCommand"/>: a malformed <c>Host</c>.
    /// </exception>
    public void Check(HttpContext http, bool isPage = true)
    {
        HttpRequest request = http.Request;
        CheckHost(request);
        CheckOrigin(request, isPage);
        if (Policy is not null && !Callers.HasPassed(http, Policy))
            throw new MeshException(MeshErrors.Forbidden, $"the host does not apply the policy '{Policy}' to this route; remove AllowAnonymous");
        if (HasToken(request))
            return;
        if (_token is not null)
            throw new MeshException(MeshErrors.Unauthorized, "the API requires a token; send the header Authorization: Bearer TOKEN");
        if (Policy is not null || (Callers.IsLocal(http) && Callers.IsLoopback(request.Host.Host)))
            return;
        throw Foreign(Callers.IsLoopback(request.Host.Host)
            ? "this API accepts only local requests; configure a token to allow remote access"
            : $"host '{Printable.Brief(request.Host.Value ?? "")}' is not this machine; use 127.0.0.1 or localhost, or configure an API token");
    }

    /// <summary>Whether the caller passes the access check, and may therefore see details.</summary>
    public bool IsTrusted(HttpContext http)
    {
        try
        {
            Check(http);
            return true;
        }
        catch (MeshException)
        {
            return false;
        }
    }

    // ASP.NET Core parses the header on first access, and throws then if it is malformed.
    private static void CheckHost(HttpRequest request)
    {
        try
        {
            _ = request.Host;
        }
        catch (ArgumentException)
        {
            throw new MeshException(
                MeshErrors.BadCommand,
                $"header Host is '{Printable.Brief(request.Headers.Host.ToString())}', which is not a valid host; send NAME or NAME:PORT");
        }
    }

    private static void CheckOrigin(HttpRequest request, bool isPage)
    {
        foreach (string? origin in request.Headers.Origin)
        {
            bool isSameOrigin = Uri.TryCreate(origin, UriKind.Absolute, out Uri? uri)
                && uri.Scheme == request.Scheme
                && uri.Port == (request.Host.Port ?? (request.Scheme == "https" ? 443 : 80))
                && (uri.Host.Equals(request.Host.Host, StringComparison.OrdinalIgnoreCase)
                    || (Callers.IsLoopback(uri.Host) && Callers.IsLoopback(request.Host.Host)));
            if (!isSameOrigin)
                throw Foreign($"origin '{Printable.Brief(origin ?? "")}' may not use this peer; open the page from the peer itself");
        }

        if (Callers.IsCrossSite(request, isPage))
            throw Foreign("a page on another site may not use this peer; open the page from the peer itself");
    }

    /// <summary>Whether the request has the token, if there is one.</summary>
    public bool HasToken(HttpRequest request) =>
        _token is not null
        && request.Headers.Authorization.ToString() is var given
        && given.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
        && CryptographicOperations.FixedTimeEquals(Hash(given[Scheme.Length..].Trim()), _token);

    // Hashes have the same length for any input, so the comparison does not leak the token's length.
    private static byte[] Hash(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    private static MeshException Foreign(string message) => new(MeshErrors.ForeignOrigin, message);
}
