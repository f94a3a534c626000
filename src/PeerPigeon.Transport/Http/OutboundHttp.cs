using System.Net;
using System.Net.Sockets;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>Creates the handler of every outgoing HTTP request and WebSocket.</summary>
internal static class OutboundHttp
{
    // Windows can list several proxies. .NET tries the next when a connection fails, but not when the whole request times out, after 10 s.
    private static readonly TimeSpan ProxyTimeout = OperatingSystem.IsWindows() ? TimeSpan.FromSeconds(7) : Timeout.InfiniteTimeSpan;

    /// <summary>A handler that connects with <see cref="TcpDialer"/>, to a proxy too. It follows no redirects and keeps no cookies.</summary>
    /// <param name="proxy">The proxy and its credentials; null to connect directly. <see cref="ProxyHandler"/> chooses for each request.</param>
    /// <param name="configure">Sets options of each connected socket.</param>
    public static SocketsHttpHandler CreateHandler(OutboundProxy? proxy, Action<Socket>? configure = null) => new()
    {
        UseProxy = proxy is not null,
        Proxy = proxy?.Inner,      // .NET fails over only if it recognizes its own proxy object
        DefaultProxyCredentials = CredentialCache.DefaultCredentials,
        AllowAutoRedirect = false,
        UseCookies = false,
        ConnectCallback = async (context, stop) =>
        {
            Socket socket = await ConnectAsync(context.DnsEndPoint, IsToProxy(context) ? ProxyTimeout : Timeout.InfiniteTimeSpan, stop);
            return CreateStream(socket, configure);
        },
    };

    /// <summary>Makes the handler close each connection after its request, for requests that are rare or become WebSockets.</summary>
    public static SocketsHttpHandler WithoutPooling(this SocketsHttpHandler handler)
    {
        handler.PooledConnectionIdleTimeout = TimeSpan.Zero;
        return handler;
    }

    private static NetworkStream CreateStream(Socket socket, Action<Socket>? configure)
    {
        try
        {
            configure?.Invoke(socket);

            // This property throws if the server has already reset the connection. SocketsHttpHandler reads it after the connect callback,
            // where it does not wrap errors in an HttpRequestException. The socket caches the value, so only this first read can fail.
            _ = socket.RemoteEndPoint;
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.NotConnected)
        {
            socket.Dispose();
            throw new SocketException((int)SocketError.ConnectionReset);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static bool IsToProxy(SocketsHttpConnectionContext context) => context.InitialRequestMessage is { RequestUri: { } url } request
        && (request.Method == HttpMethod.Connect || !context.DnsEndPoint.Host.Trim('[', ']').Equals(url.IdnHost, StringComparison.OrdinalIgnoreCase));

    private static async Task<Socket> ConnectAsync(DnsEndPoint server, TimeSpan timeout, CancellationToken stop)
    {
        using CancellationTokenSource late = new(timeout, TimeProvider.System);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        try
        {
            return await TcpDialer.ConnectAsync(server.Host, server.Port, either.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut, $"no answer within {timeout.TotalSeconds:0} s");
        }
    }
}
