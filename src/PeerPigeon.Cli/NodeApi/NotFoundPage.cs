using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Cli.NodeApi;

/// <summary>Leads a browser from a mistyped address to the dashboard's message, in a host whose only pages are the dashboard's.</summary>
internal static class NotFoundPage
{
    public static void UseDashboardNotFoundPage(this IApplicationBuilder app) => app.UseStatusCodePages(context =>
    {
        HttpContext http = context.HttpContext;
        bool wantsPage = http.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);
        if (wantsPage && http.Response.StatusCode == StatusCodes.Status404NotFound)
        {
            // Relative, because a proxy may have removed a prefix.
            string root = string.Concat(Enumerable.Repeat("../", http.Request.Path.Value!.Count('/') - 1));
            http.Response.Redirect($"{root}_dashboard/not-found");
        }

        return Task.CompletedTask;
    });
}
