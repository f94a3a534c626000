using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using PeerPigeon.AspNetCore;

namespace PeerPigeon.Dashboard.Security;

/// <summary>
/// Middleware for all dashboard requests, including its WebSocket. It checks the host, origin and credentials, and sets security headers.
/// </summary>
internal sealed class DashboardGate(DashboardOptions options)
{
    /// <summary>The maximum request body, 64 KiB. Browsers post only the token form and Blazor's disconnect notice.</summary>
    public const int MaxBodyBytes = 65_536;

    private const string Cookie = "pigeon-dashboard";

    // The cookie's value. It does not reveal the token, and is valid only until the process ends.
    private readonly string _cookieValue = Convert.ToHexStringLower(
        HMACSHA256.HashData(RandomNumberGenerator.GetBytes(32), Encoding.UTF8.GetBytes(options.Token ?? "")));

    public async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        SecurityHeaders.Set(http.Response, "'self'");
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = MaxBodyBytes;

        if (!HasValidHost(http.Request))
        {
            await GatePages.WriteAsync(
                http, StatusCodes.Status400BadRequest, "Invalid host",
                $"The Host header is {Clip(http.Request.Headers.Host.ToString())}, which is not a valid host.");
            return;
        }

        if (ForeignOrigin(http.Request) is { } origin)
        {
            await GatePages.WriteAsync(http, StatusCodes.Status403Forbidden, "Cross-site request refused",
                $"A page from {Clip(origin)} may not use this dashboard. Open it in its own tab.");
            return;
        }

        if (options.AuthorizationPolicy is { } policy && !Callers.HasPassed(http, policy))
        {
            await GatePages.WriteAsync(
                http, StatusCodes.Status403Forbidden, "Not authorized",
                $"The host does not apply the policy {policy} to this page. Remove AllowAnonymous from its routes.");
            return;
        }

        if (http.Request.Path == "/token")
        {
            await LogInAsync(http);
            return;
        }

        bool isAdmitted = options.Token is null ? options.AuthorizationPolicy is not null || IsLocal(http) : HasToken(http);
        if (isAdmitted || http.Request.Path.StartsWithSegments("/_dashboard", StringComparison.Ordinal))
        {
            await next(http);
            return;
        }

        if (options.Token is null)
        {
            await GatePages.WriteAsync(http, StatusCodes.Status403Forbidden, "Local access only",
                "This dashboard serves only browsers on the same machine, at 127.0.0.1 or localhost. For remote access, set a token (--http-token-file or DashboardOptions.Token).");
        }
        else
            await GatePages.AskAsync(http, PageBase.Below(http.Request), wrong: false);
    }

    /// <summary>The origin of the page that sent the request, if that is not the dashboard's own.</summary>
    internal static string? ForeignOrigin(HttpRequest request)
    {
        // The host may not apply a proxy's headers. Trusting one here is safe, because a page of another site cannot set it.
        string?[] hosts = [request.Host.Value, request.Headers["X-Forwarded-Host"]];
        foreach (string? origin in request.Headers.Origin)
        {
            if (!hosts.Any(host => IsOrigin(origin, request.Scheme, host) || IsOrigin(origin, Uri.UriSchemeHttps, host)))
                return origin ?? "";
        }

        return Callers.IsCrossSite(request, isPage: true) ? "another site" : null;
    }

    private static bool IsOrigin(string? origin, string scheme, string? host) =>
        Uri.TryCreate(origin, UriKind.Absolute, out Uri? given) && Uri.TryCreate($"{scheme}://{host}", UriKind.Absolute, out Uri? own)
        && (given.Scheme, given.IdnHost, given.Port) == (own.Scheme, own.IdnHost, own.Port);

    // ASP.NET Core parses the header on first access and throws if it is malformed. Blazor builds the page's URL from it.
    private static bool HasValidHost(HttpRequest request)
    {
        try
        {
            return Uri.TryCreate($"http://{request.Host.ToUriComponent()}/", UriKind.Absolute, out _);
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    // The Host check prevents DNS rebinding: another site's name that resolves to 127.0.0.1 would otherwise look local.
    private static bool IsLocal(HttpContext http) => Callers.IsLocal(http) && Callers.IsLoopback(http.Request.Host.Host);

    private bool HasToken(HttpContext http) => (http.Request.Cookies[CookieOf(http)] is { } cookie && Same(cookie, _cookieValue))
        || (http.Request.Headers.Authorization.ToString() is var given
            && given.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase) && Same(given["Bearer ".Length..].Trim(), options.Token!));

    // Browsers store cookies by host and ignore the port, so two peers on one machine need different names.
    private static string CookieOf(HttpContext http) => $"{Cookie}-{http.Connection.LocalPort}";

    private async Task LogInAsync(HttpContext http)
    {
        IFormCollection form = options.Token is null ? FormCollection.Empty : await ReadFormAsync(http);
        string given = form["token"].ToString().Trim();
        string page = PageBase.Confine(form["page"].ToString());
        if (options.Token is null || !Same(given, options.Token))
        {
            await GatePages.AskAsync(http, page, wrong: given.Length > 0);
            return;
        }

        bool isHttps = http.Request.IsHttps || http.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal);

        // Without a path, the browser scopes the cookie to the directory of the URL as it sees it.
        http.Response.Cookies.Append(CookieOf(http), _cookieValue, new()
        {
            HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = isHttps, IsEssential = true, Path = null
        });
        http.Response.StatusCode = StatusCodes.Status303SeeOther;
        http.Response.Headers.Location = PageBase.Relative(http.Request) + page;
    }

    // It is empty for anything but a valid form post.
    private static async Task<IFormCollection> ReadFormAsync(HttpContext http)
    {
        if (!HttpMethods.IsPost(http.Request.Method)
            || http.Request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) != true)
        {
            return FormCollection.Empty;
        }

        try
        {
            return await http.Request.ReadFormAsync(http.RequestAborted);
        }
        catch (Exception refused) when (refused is InvalidDataException or IOException)
        {
            return FormCollection.Empty;
        }
    }

    private static bool Same(string given, string wanted) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(given)), SHA256.HashData(Encoding.UTF8.GetBytes(wanted)));

    private static string Clip(string text) => new([.. text.Where(c => !char.IsControl(c)).Take(80)]);
}
