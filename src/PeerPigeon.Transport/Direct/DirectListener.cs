using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Transport;

/// <summary>
/// The HTTP server that accepts the inbound direct links of a process. It refuses requests whose path matches no pending handshake.
/// </summary>
internal sealed class DirectListener : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, DirectTicket> _tickets = new(StringComparer.Ordinal);
    private readonly DirectLinkOptions _options;
    private readonly DirectHandshaker _handshaker;
    private readonly DirectLinkCounters _counters;
    private readonly WebApplication _app;
    private IReadOnlyList<Uri> _bases = [];
    private int _waiting;

    private DirectListener(DirectLinkOptions options, DirectHandshaker handshaker, DirectLinkCounters counters)
    {
        _options = options;
        _handshaker = handshaker;
        _counters = counters;
        WebApplicationBuilder builder = EmbeddedWebHost.CreateEmptyBuilder();
        if (options.OpenFiles is { } guard)
            builder.Services.AddSingleton(guard);
        // Nothing but links is served here, and their reading never blocks.
        builder.Services.Configure<SocketTransportOptions>(static sockets => sockets.UnsafePreferInlineScheduling = true);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = options.MaxConnections;
            kestrel.Limits.RequestHeadersTimeout = options.HelloTimeout;
            kestrel.Limits.KeepAliveTimeout = options.HelloTimeout;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Limits.MaxRequestHeadersTotalSize = 8 * 1024;
            kestrel.Limits.MaxRequestBufferSize = 128 * 1024;
            kestrel.Limits.MinResponseDataRate = null;   // a full receive window is no fault
            Listen(kestrel, options.Listen!);
        });
        _app = builder.Build();
        _app.Run(AnswerAsync);
    }

    /// <summary>The port that is listened on.</summary>
    public int Port => new Uri(_app.Urls.First()).Port;

    /// <exception cref="IOException">The address is taken, or not of this machine.</exception>
    public static async Task<DirectListener> StartAsync(DirectLinkOptions options, DirectHandshaker handshaker, DirectLinkCounters counters)
    {
        var listener = new DirectListener(options, handshaker, counters);
        try
        {
            await listener._app.StartAsync();
        }
        catch (Exception e)
        {
            await listener._app.DisposeAsync();
            throw new IOException($"cannot listen on {options.Listen}: {e.Message}; choose another address, or port 0", e);
        }

        listener._bases = options.Advertise.IsDefaultOrEmpty
            ? [.. listener._app.Urls.SelectMany(url => DialableUrls(WebSocketUpgrade.WithScheme(new(url), secure: "wss", plain: "ws")))]
            : options.Advertise;
        return listener;
    }

    /// <summary>Registers a handshake that waits for an inbound connection. The caller of this method must withdraw the ticket.</summary>
    /// <returns>Null when <see cref="DirectLinkOptions.MaxWaiting"/> are waiting already.</returns>
    public DirectTicket? Issue(LinkHandshake handshake)
    {
        if (Interlocked.Increment(ref _waiting) > _options.MaxWaiting)
        {
            Interlocked.Decrement(ref _waiting);
            return null;
        }

        string route = _handshaker.NewSecret(16);
        var ticket = new DirectTicket(handshake, route, _handshaker.NewSecret(32), [.. _bases.Select(b => AppendRoute(b, route))]);
        _tickets[route] = ticket;
        return ticket;
    }

    public void Withdraw(DirectTicket ticket)
    {
        if (_tickets.TryRemove(ticket.Route, out _))
            Interlocked.Decrement(ref _waiting);
    }

    public async ValueTask DisposeAsync()
    {
        using var now = new CancellationTokenSource();
        await now.CancelAsync();
        await _app.StopAsync(now.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _app.DisposeAsync();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        string path = context.Request.Path.Value ?? "";
        if (!_tickets.TryGetValue(path[(path.LastIndexOf('/') + 1)..], out DirectTicket? ticket))
            Refuse(context, StatusCodes.Status404NotFound, DirectRefusal.UnknownHandshake);
        else if (!WebSocketUpgrade.IsUpgrade(context))
            Refuse(context, StatusCodes.Status426UpgradeRequired, DirectRefusal.NotWebSocket);
        else if (!ticket.TryEnter())
            Refuse(context, StatusCodes.Status503ServiceUnavailable, DirectRefusal.TooManyHalfOpen);
        else if (await HandshakeAsync(context, ticket) is { } link)
            await link.Completion;
    }

    private async Task<DirectLink?> HandshakeAsync(HttpContext context, DirectTicket ticket)
    {
        if (!_counters.TryEnter(_options.MaxHalfOpen))
        {
            ticket.Exit();
            Refuse(context, StatusCodes.Status503ServiceUnavailable, DirectRefusal.TooManyHalfOpen);
            return null;
        }

        try
        {
            LinkSockets.LimitUnsent(context.Features.Get<IConnectionSocketFeature>()?.Socket);
            OpenSocket socket = await WebSocketUpgrade.AcceptAsync(context);
            return await _handshaker.AcceptAsync(socket, ticket);
        }
        catch (Exception e) when (ConnectionFault.Is(e))
        {
            _counters.Refuse(DirectRefusal.HungUp);
            return null;
        }
        finally
        {
            ticket.Exit();
            _counters.Exit();
        }
    }

    private void Refuse(HttpContext context, int status, DirectRefusal reason)
    {
        _counters.Refuse(reason);
        context.Response.StatusCode = status;
        context.Response.Headers.Connection = "close";
    }

    // A wildcard address cannot be dialed. IPv4 comes first, because a machine often has an IPv6 address that others cannot reach.
    private static IEnumerable<Uri> DialableUrls(Uri bound)
    {
        if (!IPAddress.TryParse(bound.DnsSafeHost, out IPAddress? ip) || !(ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)))
            return [bound];
        return WebRtc.LocalNetwork.List()
            .Addresses(own => !IPAddress.IsLoopback(own) && !WebRtc.LocalNetwork.IsLinkLocal(own))
            .Where(own => own.AddressFamily == AddressFamily.InterNetwork || ip.AddressFamily == AddressFamily.InterNetworkV6)
            .Take(DirectLinkOptionsValidator.MaxAdvertised)
            .OrderBy(own => own.AddressFamily == AddressFamily.InterNetworkV6)
            .DefaultIfEmpty(IPAddress.Loopback)
            .Select(own => new Uri($"ws://{new IPEndPoint(own, bound.Port)}"));
    }

    private static void Listen(Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServerOptions kestrel, Uri address)
    {
        if (IPAddress.TryParse(address.DnsSafeHost, out IPAddress? ip))
            kestrel.Listen(ip, address.Port);
        else if (address.Port == 0)
            kestrel.Listen(IPAddress.Loopback, 0);
        else
            kestrel.ListenLocalhost(address.Port);
    }

    private static Uri AppendRoute(Uri address, string route) => new UriBuilder(address) { Path = $"{address.AbsolutePath.TrimEnd('/')}/{route}" }.Uri;
}
