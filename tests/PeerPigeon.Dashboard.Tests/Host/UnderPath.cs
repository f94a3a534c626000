using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>Simulates a reverse proxy that serves the host below a path prefix, which the browser uses and the host does not see.</summary>
internal sealed record UnderPath(bool IsNamed)
{
    /// <summary>The path prefix that the proxy removes.</summary>
    public const string Path = "/p2p";

    /// <summary>Runs before the host's other middleware. Requests that bypass the proxy are unchanged.</summary>
    public void Use(IApplicationBuilder app)
    {
        app.Use(next => http =>
        {
            if (http.Request.Path.StartsWithSegments(Path, StringComparison.Ordinal, out PathString rest))
            {
                http.Request.Path = rest;
                if (IsNamed)
                    http.Request.Headers["X-Forwarded-Prefix"] = Path;
            }

            return next(http);
        });
        app.UseRouting();
    }
}
