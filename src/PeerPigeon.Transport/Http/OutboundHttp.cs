using System.Net.Sockets;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>Creates the handler of every outgoing HTTP request and WebSocket.</summary>
internal static class OutboundHttp
{
    /// <summary>A handler that connects with <see cref="TcpDialer"/>, to a proxy too. It follows no redirects and keeps no cookies.</summary>
    /// <param name="proxy">The proxy and its credentials; null to connect directly.</param>
    /// <param name="configure">Sets options of each connected socket.</param>
    public static SocketsHttpHandler CreateHandler(OutboundProxy? proxy, Action<Socket>? configure = null) => new()
    {
        UseProxy = proxy is not null,
        Proxy = proxy,
        AllowAutoRedirect = false,
        UseCookies = false,
        ConnectCallback = async (context, stop) =>
        {
            Socket socket = await TcpDialer.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, stop);
            configure?.Invoke(socket);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    /// <summary>Makes the handler close each connection after its request, for requests that are rare or become WebSockets.</summary>
    public static SocketsHttpHandler WithoutPooling(this SocketsHttpHandler handler)
    {
        handler.PooledConnectionIdleTimeout = TimeSpan.Zero;
        return handler;
    }
}
