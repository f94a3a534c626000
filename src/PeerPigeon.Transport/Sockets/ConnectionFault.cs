using System.Net.Sockets;
using System.Net.WebSockets;

namespace PeerPigeon.Transport;

/// <summary>The exceptions with which a read or a write reports that its connection has ended.</summary>
internal static class ConnectionFault
{
    /// <remarks>
    /// Kestrel wraps only a reset in an <see cref="IOException"/>. A timeout, an unreachable host and a local abort arrive as a bare
    /// <see cref="SocketException"/>, and a pipe that has been completed throws an <see cref="InvalidOperationException"/>.
    /// </remarks>
    public static bool Is(Exception e) =>
        e is WebSocketException or IOException or SocketException or OperationCanceledException or InvalidOperationException;
}
