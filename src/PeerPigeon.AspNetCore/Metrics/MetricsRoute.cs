using Microsoft.AspNetCore.Http;

namespace PeerPigeon.AspNetCore;

/// <summary>The route <c>/metrics</c>.</summary>
internal static class MetricsRoute
{
    public static ApiRoute Of(MetricReader metrics) =>
        new("GET", "/metrics", "Get metrics in Prometheus text format", http => WriteAsync(http, metrics))
        {
            Responses = [(200, typeof(string), "text/plain")],
        };

    private static Task WriteAsync(HttpContext http, MetricReader metrics)
    {
        http.Response.ContentType = PrometheusText.MediaType;
        http.Response.Headers.CacheControl = "no-store";
        return http.Response.WriteAsync(metrics.Write(), http.RequestAborted);
    }
}
