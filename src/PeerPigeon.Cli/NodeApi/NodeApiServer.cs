using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Dashboard;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.NodeApi;

/// <summary>The web server for a peer's HTTP API and dashboard.</summary>
internal sealed class NodeApiServer : IAsyncDisposable
{
    // Allows for the event streams and as many ordinary requests.
    private const int MaxConnections = 256;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    // Forwarded headers are trusted only from a proxy on this machine.
    private static readonly ForwardedHeadersOptions Proxies = new()
    {
        ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost,
    };

    private readonly WebApplication _web;

    private NodeApiServer(WebApplication web) => _web = web;

    /// <summary>The URL for local clients, with the actual port, and with loopback in place of a wildcard address.</summary>
    public string BaseUrl => ListenAddress.Callable(_web.Urls.First());

    /// <summary>Starts the server.</summary>
    /// <param name="address">The address to listen on.</param>
    /// <param name="page">Configures the dashboard.</param>
    /// <param name="newcomers">The bootstrap hub for peers that use this address as their hub, or null for none.</param>
    /// <param name="connecting">Requests wait for it, so that the first ones do not fail with <c>not_connected</c>.</param>
    /// <exception cref="CliException">The port is taken, or the address is not of this machine.</exception>
    public static async Task<NodeApiServer> StartAsync(
        IPEndPoint address, NodeApiEndpoints api, Action<DashboardOptions> page, Action<ILoggingBuilder> logging, CancellationToken stop,
        NewcomerHub? newcomers = null, Task? connecting = null)
    {
        WebApplicationBuilder builder = EmbeddedWebHost.CreateSlimBuilder();
        // Environment variables such as ASPNETCORE_URLS are meant for other programs: only --http decides where a peer listens.
        ((IConfigurationBuilder)builder.Configuration).Sources.Clear();
        logging(builder.Logging);
        builder.Services.AddPeerPigeonApiDescription();
        builder.Services.AddDashboard(page);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Listen(address);
        });
        WebApplication web = builder.Build();
        PeerPigeonNewcomerExtensions.HideQueryTokens(web.Services);
        web.UseForwardedHeaders(Proxies);
        if (connecting is not null)
        {
            web.Use(async (context, next) =>
            {
                await connecting.WaitAsync(context.RequestAborted);
                await next(context);
            });
        }

        api.MapDescription(web);
        api.Map(web);
        web.MapPeerPigeonDashboard();
        web.UseDashboardNotFoundPage();
        if (newcomers is not null)
            PeerPigeonNewcomerExtensions.Map(web, "/", newcomers);
        try
        {
            await web.StartAsync(stop);
            return new(web);
        }
        catch (Exception refused) when (ListenFault.Is(refused))
        {
            await web.DisposeAsync();
            throw ListenFault.Explain("join", "--http", $"http://{address}", refused);
        }
    }

    public async ValueTask DisposeAsync()
    {
        using (CancellationTokenSource timeout = new(StopTimeout))
            await _web.StopAsync(timeout.Token);
        await _web.DisposeAsync();
    }
}
