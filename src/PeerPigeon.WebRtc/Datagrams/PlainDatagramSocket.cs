using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>The portable UDP socket: one .NET socket call per datagram, which is slower than batching on Linux.</summary>
internal sealed class PlainDatagramSocket : IDatagramSocket
{
    /// <summary>The most datagrams of one <see cref="Receive"/>.</summary>
    public const int MaxBatch = 64;

    private const int MaxDatagram = 65_536;

    private readonly Socket _socket;
    private readonly SocketAddress _from;
    private readonly SocketAddress _to;
    private readonly bool _isIPv6;

    /// <param name="socket">A bound, non-blocking socket, which this object then owns.</param>
    public PlainDatagramSocket(Socket socket)
    {
        _socket = socket;
        _isIPv6 = socket.AddressFamily == AddressFamily.InterNetworkV6;
        _from = new(socket.AddressFamily, SocketAddressFormat.SizeOf(socket.AddressFamily));
        _to = new(socket.AddressFamily, SocketAddressFormat.SizeOf(socket.AddressFamily));
        Local = UdpAddress.From((IPEndPoint)socket.LocalEndPoint!);
    }

    /// <inheritdoc />
    public Socket Socket => _socket;

    /// <inheritdoc />
    public UdpAddress Local { get; }

    /// <inheritdoc />
    public int MaxSegments => DatagramSockets.MaxSegments;

    /// <inheritdoc />
    public long DroppedSends { get; private set; }

    [field: ThreadStatic]
    private static byte[] Buffer => field ??= GC.AllocateUninitializedArray<byte>(MaxDatagram);

    /// <inheritdoc />
    public int Receive(IDatagramSink sink)
    {
        int count = 0;
        do
        {
            if (ReceiveOne() is not (>= 0 and var length))
                break;
            count++;
            sink.OnDatagram(SocketAddressFormat.TakeSender(_from, _socket.AddressFamily), Buffer.AsSpan(0, length));
        }
        while (count < MaxBatch && _socket.Available > 0);
        return count;
    }

    /// <inheritdoc />
    public void Send(UdpAddress to, ReadOnlySpan<byte> datagrams, int segment)
    {
        bool reachable = SocketAddressFormat.TryWrite(to, _to.Buffer.Span, _isIPv6);
        for (int at = 0; at < datagrams.Length; at += segment)
        {
            ReadOnlySpan<byte> datagram = datagrams.Slice(at, Math.Min(segment, datagrams.Length - at));
            if (!reachable || !TrySend(datagram))
                DroppedSends++;
        }
    }

    /// <inheritdoc />
    public void Dispose() => _socket.Dispose();

    /// <returns>-1 if no datagram is available, or the system reports the error of an earlier send.</returns>
    private int ReceiveOne()
    {
        try
        {
            return _socket.ReceiveFrom(Buffer, SocketFlags.None, _from);
        }
        catch (SocketException)
        {
            return -1;
        }
    }

    private bool TrySend(ReadOnlySpan<byte> datagram)
    {
        try
        {
            return _socket.SendTo(datagram, SocketFlags.None, _to) == datagram.Length;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
