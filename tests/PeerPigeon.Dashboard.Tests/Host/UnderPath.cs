using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>Simulates a reverse proxy that serves the host below a path prefix, which the browser uses and the host does not see.</summary>
internal sealed record UnderPath(bool IsNamed)
{
    /// <summary>The path that the proxy takes away.</summary>
    public const string Path = "/p2p";

    /// <summary>Before everything else of the host. What does not come through the proxy passes as it is.</summary>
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
