using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Hub;

/// <summary>Takes tokens out of the URLs of a host's requests before the host logs them.</summary>
/// <remarks>
/// ASP.NET Core logs a URL before any middleware runs, but after it has reported the request to its <see cref="DiagnosticListener"/>. Unlike a
/// service, a subscription can be added while endpoints are mapped, so the host needs no further call. It ends with the listener.
/// </remarks>
internal sealed class QueryTokenFilter : IObserver<KeyValuePair<string, object?>>
{
    private const string Request = "Microsoft.AspNetCore.Hosting.HttpRequestIn", Start = $"{Request}.Start";

    private static readonly ConditionalWeakTable<DiagnosticListener, QueryTokenFilter> Installed = [];
    private static readonly string[] Pages = ["/health", "/health/live", "/health/ready", "/hubs", "/networks", "/metrics", "/dashboard"];

    private volatile bool _ownsHost;

    /// <param name="ownsHost">Whether the host has no other routes. Those may need their query as it is, as SignalR's do.</param>
    public static void Install(IServiceProvider services, bool ownsHost = false)
    {
        if (services.GetService<DiagnosticListener>() is not { } listener)
            return;
        QueryTokenFilter filter = Installed.GetValue(listener, _ =>
        {
            QueryTokenFilter added = new();
            listener.Subscribe(added, name => name is Request or Start);
            return added;
        });
        filter._ownsHost |= ownsHost;
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is not { Key: Start, Value: HttpContext http } || !http.Request.QueryString.HasValue)
            return;
        if (IsForHub(http.Request))
            QueryToken.Move(http);
        else if (_ownsHost)
            QueryToken.Take(http);
    }

    public void OnCompleted()
    {
        // The host has ended, and the filter holds nothing.
    }

    public void OnError(Exception error)
    {
        // A DiagnosticListener reports no errors.
    }

    // By the end of the path, because the hub may be mapped below a prefix.
    private static bool IsForHub(HttpRequest request) => request.Query.ContainsKey("peerId")
        || (request.Path.Value?.TrimEnd('/') is { } path && (IsPage(path) || IsPage(path[..Math.Max(0, path.LastIndexOf('/'))], "/networks")));

    private static bool IsPage(string path) => Array.Exists(Pages, page => IsPage(path, page));

    private static bool IsPage(string path, string page) => path.EndsWith(page, StringComparison.OrdinalIgnoreCase);
}
