using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>LAN discovery on the sockets of this machine.</summary>
/// <param name="port">The first of the TCP ports to listen on; 0 for any.</param>
/// <param name="interfaceNames">The interfaces to use; empty for all that support multicast.</param>
/// <param name="monitor">Reports changes of the interfaces.</param>
internal sealed class SocketLan(int port, ImmutableArray<string> interfaceNames, NetworkMonitor monitor, TimeProvider time) : ILanPort
{
    /// <summary>How many consecutive ports are tried, so that several peers of a machine can share one setting.</summary>
    public const int PortRange = 16;

    // More than the sessions and handshakes of a peer. Beyond it, connections are reset without reading.
    private const int MaxAccepted = 640;

    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(200);

    // A session is idle for hours, and no NAT has to be kept open. What matters is that a signal on a dead one is noticed quickly.
    private static readonly SocketChannelLimits Limits = new(
        LanSession.MaxMessageBytes, SendLimit: 256 * 1024, ReceiveWindow: 16 * 1024, CloseTimeout: TimeSpan.FromSeconds(1))
    {
        KeepAlive = new(Idle: TimeSpan.FromMinutes(10), Timeout: TimeSpan.FromSeconds(3)) { WhileSending = TimeSpan.FromSeconds(1) },
    };

    /// <summary>How many multicasts in a row must fail. A few do while an interface goes down, or its address is still tentative.</summary>
    public int FailedSendsUntilWarning { get; init; } = 8;

    /// <inheritdoc />
    public ILanEndpoint Open(int lastPort, ILanReceiver receiver)
    {
        IEnumerable<int> wanted = port == 0 ? [lastPort] : Enumerable.Range(port, Math.Min(PortRange, IPEndPoint.MaxPort + 1 - port));
        Socket? listener = wanted.OrderByDescending(one => one == lastPort).Select(TryListen).FirstOrDefault(socket => socket is not null);
        if (listener is null && port != 0)
            receiver.OnTrouble(new($"the {PortRange} TCP ports from {port} are not available, so a random one is used", "choose another lan.port"));
        LanMulticast mdns = new(interfaceNames, monitor, time, receiver, LocalNetwork.List) { FailedSendsUntilWarning = FailedSendsUntilWarning };
        return new Endpoint(listener ?? TryListen(0), mdns, time, receiver);
    }

    private static Socket? TryListen(int port)
    {
        Socket? socket = null;
        try
        {
            socket = new(SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket?.Dispose();
            return null;
        }
    }

    private static IPAddress RemoteOf(Socket socket) => AddressOf(socket.RemoteEndPoint);

    private static IPAddress AddressOf(EndPoint? end) =>
        ((IPEndPoint)end!).Address is var address && address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private sealed class Endpoint : ILanEndpoint
    {
        private readonly Socket? _listener;
        private readonly LanMulticast _multicast;
        private readonly TimeProvider _time;
        private int _accepted;

        public Endpoint(Socket? listener, LanMulticast multicast, TimeProvider time, ILanReceiver receiver)
        {
            _listener = listener;
            _multicast = multicast;
            _time = time;
            Port = (listener?.LocalEndPoint as IPEndPoint)?.Port ?? 0;
            if (listener is null)
                receiver.OnTrouble(new("no TCP port can be opened, so this peer can call other members but cannot be called", "allow it to listen"));
            else
                _ = AcceptAsync(listener, receiver);
        }

        public int Port { get; }

        public void Send(LanInterface nic, ReadOnlyMemory<byte> datagram, IPEndPoint? to = null) => _multicast.Send(nic, datagram.Span, to);

        public void Refresh() => _multicast.Refresh();

        public async Task<LanConnection> ConnectAsync(ImmutableArray<IPEndPoint> addresses, CancellationToken stop)
        {
            Socket socket = await TcpDialer.ConnectAsync(addresses, stop);
            return new(new WebSocketSignalingConnection(ChannelOf(socket, isServer: false), sendsBinary: true), RemoteOf(socket));
        }

        public void Dispose()
        {
            _listener?.Dispose();
            _multicast.Dispose();
        }

        private SocketChannel ChannelOf(Socket socket, bool isServer)
        {
            OpenSocket open = WebSocketUpgrade.Open(new NetworkStream(socket, ownsSocket: true), socket.Dispose, isServer);
            return new(open.Socket, open.Stream, Limits, _time);
        }

        private async Task AcceptAsync(Socket listener, ILanReceiver receiver)
        {
            while (true)
            {
                try
                {
                    _ = ServeAsync(await listener.AcceptAsync(), receiver);
                }
                catch (Exception e) when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    return;
                }
                catch (SocketException)
                {
                    await Task.Delay(AcceptPause, _time);      // out of file descriptors, or the caller has already hung up
                }
            }
        }

        private async Task ServeAsync(Socket socket, ILanReceiver receiver)
        {
            try
            {
                if (Interlocked.Increment(ref _accepted) > MaxAccepted || !_multicast.IsOnLink(RemoteOf(socket), AddressOf(socket.LocalEndPoint)))
                    return;
                socket.NoDelay = true;
                SocketChannel channel = ChannelOf(socket, isServer: true);
                receiver.OnAccepted(new(new WebSocketSignalingConnection(channel, sendsBinary: true), RemoteOf(socket)));
                await channel.Completion;
            }
            catch (Exception e) when (ConnectionFault.Is(e))
            {
                // The caller has already hung up.
            }
            finally
            {
                socket.Dispose();
                Interlocked.Decrement(ref _accepted);
            }
        }
    }
}
