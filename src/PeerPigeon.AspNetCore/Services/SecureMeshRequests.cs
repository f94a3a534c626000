using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpsPolicy;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// Presents the requests of members as HTTPS to an application that has an HTTPS port, since their streams are encrypted. The caller uses
/// <c>http://</c> URLs, so redirects and cookies are translated back, as a reverse proxy does.
/// </summary>
/// <remarks>Without an HTTPS port nothing redirects, and the scheme stays <c>http</c>, so that the links in response bodies work too.</remarks>
internal sealed class SecureMeshRequests(IOptions<HttpsRedirectionOptions> redirection, IConfiguration configuration) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        IServerAddressesFeature? server = app.ServerFeatures.Get<IServerAddressesFeature>();
        bool isConfigured = redirection.Value.HttpsPort is not null
            || !string.IsNullOrEmpty(configuration["HTTPS_PORT"] ?? configuration["ANCM_HTTPS_PORT"]);
        next(app.Use((http, inner) =>
        {
            if (http.Features.Get<ServiceStream>() is not null && (isConfigured || HasHttpsAddress(server)))
            {
                http.Request.IsHttps = true;
                http.Response.OnStarting(static http => TranslateAsync((HttpContext)http), http);
            }

            return inner(http);
        }));
    };

    private static bool HasHttpsAddress(IServerAddressesFeature? server) =>
        server?.Addresses.Any(address => address.StartsWith("https://", StringComparison.OrdinalIgnoreCase)) == true;

    private static Task TranslateAsync(HttpContext http)
    {
        IHeaderDictionary headers = http.Response.Headers;
        string origin = $"https://{http.Request.Host}";
        if (headers.Location is [{ } location] && $"{location}/".StartsWith($"{origin}/", StringComparison.OrdinalIgnoreCase))
            headers.Location = $"http{location["https".Length..]}";
        if (headers.SetCookie.Count > 0)
            headers.SetCookie = headers.SetCookie.Select(WithoutSecure).ToArray();
        return Task.CompletedTask;
    }

    // A browser behind a forwarded port rejects the excepted cookies without the attribute.
    private static string? WithoutSecure(string? header)
    {
        if (!SetCookieHeaderValue.TryParse(header, out SetCookieHeaderValue? cookie) || !cookie.Secure
            || cookie.SameSite == Microsoft.Net.Http.Headers.SameSiteMode.None || cookie.Name.StartsWith("__", StringComparison.Ordinal))
        {
            return header;
        }

        cookie.Secure = false;
        return cookie.ToString();
    }
}
