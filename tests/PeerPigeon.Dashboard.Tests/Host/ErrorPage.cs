using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>A reverse proxy whose peer is down: it answers every request with its own error page.</summary>
internal sealed class ErrorPage : IAsyncDisposable
{
    private readonly WebApplication _proxy;
    private int _asked;

    private ErrorPage(int status)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _proxy = builder.Build();
        _proxy.Run(http =>
        {
            if (http.Request.Path.Value!.EndsWith("/_blazor/initializers", StringComparison.Ordinal))
                Interlocked.Increment(ref _asked);
            http.Response.StatusCode = status;
            http.Response.ContentType = "text/html";
            return http.Response.WriteAsync("<h1>Please come back later</h1>");
        });
    }

    public string Url => _proxy.Urls.First();

    /// <summary>How often a page probed whether its peer is back.</summary>
    public int Asked => Volatile.Read(ref _asked);

    public static async Task<ErrorPage> StartAsync(int status)
    {
        ErrorPage page = new(status);
        await page._proxy.StartAsync();
        return page;
    }

    public ValueTask DisposeAsync() => _proxy.DisposeAsync();
}
