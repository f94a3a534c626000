using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Opens the best datagram socket that the system has.</summary>
internal static class DatagramSockets
{
    /// <summary>The requested size of the kernel's send and receive buffers. The kernel may grant less.</summary>
    public const int BufferBytes = 4 * 1024 * 1024;

    /// <summary>The most datagrams that one <see cref="IDatagramSocket.Send"/> takes, whatever the socket.</summary>
    public const int MaxSegments = 50;

    private const int MinBufferBytes = 256 * 1024;

    // SIO_UDP_CONNRESET (ICMP "port unreachable") and SIO_UDP_NETRESET (ICMP "time exceeded").
    private const int ConnectionResetControl = unchecked((int)0x9800_000C), NetworkResetControl = unchecked((int)0x9800_000F);

    /// <summary>Binds a UDP socket. On <c>[::]</c> it takes IPv4 as well; without IPv6 on the machine that means <c>0.0.0.0</c>.</summary>
    /// <param name="local">Port 0 lets the system choose.</param>
    /// <param name="preferred">The kind to use if the system supports it.</param>
    /// <exception cref="SocketException">The address is taken, or not this machine's.</exception>
    public static IDatagramSocket Bind(IPEndPoint local, DatagramSocketKind preferred = DatagramSocketKind.Segmented)
    {
        Socket socket = Open(local);
        try
        {
            return preferred != DatagramSocketKind.Plain && Platform.UsesLinuxFeatures
                ? new LinuxDatagramSocket(socket, preferred == DatagramSocketKind.Segmented)
                : new PlainDatagramSocket(socket);
        }
        catch (EntryPointNotFoundException)
        {
            return new PlainDatagramSocket(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Waits for the datagrams of a single socket, and receives them. A timeout of -1 waits indefinitely.</summary>
    public static int Receive(this IDatagramSocket socket, IDatagramSink sink, long timeoutMicros) =>
        socket.Socket.Poll(PlainSocketPoller.ToSelectTimeout(timeoutMicros), SelectMode.SelectRead) ? socket.Receive(sink) : 0;

    /// <summary>Creates the best poller that the system has.</summary>
    public static ISocketPoller CreatePoller()
    {
        try
        {
            return Platform.UsesLinuxFeatures ? new LinuxSocketPoller() : new PlainSocketPoller();
        }
        catch (EntryPointNotFoundException)
        {
            return new PlainSocketPoller();
        }
    }

    /// <summary>The bound, non-blocking socket that <see cref="Bind"/> builds on.</summary>
    public static Socket Open(IPEndPoint local)
    {
        if (!local.Address.Equals(IPAddress.IPv6Any))
            return OpenExactly(local);
        try
        {
            if (Socket.OSSupportsIPv6)
                return OpenExactly(local);
        }
        catch (SocketException e) when (e.SocketErrorCode != SocketError.AddressAlreadyInUse)
        {
            // Some systems create IPv6 sockets although IPv6 is turned off, or have no dual-stack sockets.
        }

        return OpenExactly(new(IPAddress.Any, local.Port));
    }

    /// <summary>Keeps Windows from reporting the ICMP error for an earlier datagram as a failure of the next receive.</summary>
    public static void IgnoreUnreachable(Socket socket)
    {
        if (!OperatingSystem.IsWindows())
            return;
        try
        {
            socket.IOControl(ConnectionResetControl, [0, 0, 0, 0], null);
            socket.IOControl(NetworkResetControl, [0, 0, 0, 0], null);
        }
        catch (SocketException)
        {
            // A socket provider may lack these controls. The receive loops skip such errors too, at the cost of an exception each.
        }
    }

    private static Socket OpenExactly(IPEndPoint local)
    {
        var socket = new Socket(local.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        try
        {
            if (local.AddressFamily == AddressFamily.InterNetworkV6)
                socket.DualMode = true;
            Enlarge(socket);
            IgnoreUnreachable(socket);
            socket.Bind(local);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void Enlarge(Socket socket)
    {
        for (int bytes = BufferBytes; bytes >= MinBufferBytes; bytes /= 2)
        {
            try
            {
                socket.ReceiveBufferSize = bytes;
                socket.SendBufferSize = bytes;
                return;
            }
            catch (SocketException)
            {
                // Linux grants its maximum, but macOS can refuse a size above kern.ipc.maxsockbuf.
            }
        }
    }
}
