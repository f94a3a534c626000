using System.Globalization;
using System.Net;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Transport;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>A loopback web server that serves the benchmark page to Chromium and accepts the WebSocket of each tab.</summary>
internal sealed class PageServer : IAsyncDisposable
{
    private const int Tabs = 2;
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource<WebSocket>[] _sockets =
        [.. Enumerable.Range(0, Tabs).Select(_ => new TaskCompletionSource<WebSocket>(TaskCreationOptions.RunContinuationsAsynchronously))];

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WebApplication _web;

    private PageServer(WebApplication web)
    {
        _web = web;
        web.UseWebSockets();
        web.MapGet("/", WritePageAsync);
        web.Map("/far", TakeSocketAsync);
    }

    /// <summary>The URL for the first tab; that page opens the other tabs.</summary>
    public Uri Page => new($"{_web.Urls.First()}/?tab=0");

    public static async Task<PageServer> StartAsync(CancellationToken stop)
    {
        WebApplicationBuilder builder = EmbeddedWebHost.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        PageServer server = new(builder.Build());
        await server._web.StartAsync(stop);
        return server;
    }

    /// <summary>Waits until a tab has loaded the page and connected.</summary>
    public async Task<RemotePage> PageAsync(Chromium chromium, int tab, CancellationToken stop)
    {
        try
        {
            WebSocket socket = await _sockets[tab].Task.WaitAsync(LoadTimeout, stop);
            return new(socket, () => chromium.Cpu);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"Chromium did not load the page within {LoadTimeout.TotalSeconds:0} s; check that it starts, or use --no-chromium. Its last errors: {chromium.LastErrors}", late);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _closed.TrySetResult();
        using (CancellationTokenSource timeout = new(StopTimeout))
            await _web.StopAsync(timeout.Token);
        await _web.DisposeAsync();
    }

    private static async Task WritePageAsync(HttpContext context)
    {
        // A cross-origin isolated page has a timer resolution of 5 µs instead of 100 µs.
        context.Response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        context.Response.Headers["Cross-Origin-Embedder-Policy"] = "require-corp";
        context.Response.ContentType = "text/html; charset=utf-8";
        await using Stream page = typeof(PageServer).Assembly.GetManifestResourceStream("bench-page.html")!;
        await page.CopyToAsync(context.Response.Body);
    }

    private async Task TakeSocketAsync(HttpContext context)
    {
        bool isTab = int.TryParse(context.Request.Query["tab"], NumberStyles.None, CultureInfo.InvariantCulture, out int tab) && tab < Tabs;
        if (!isTab || !context.WebSockets.IsWebSocketRequest)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
        if (_sockets[tab].TrySetResult(socket))
            await _closed.Task;
    }
}
