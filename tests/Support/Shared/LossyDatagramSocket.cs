using PeerPigeon.WebRtc;

namespace PeerPigeon.Tests;

/// <summary>A real socket that loses datagrams in both directions: a seeded 5 %, and the first copy of each flight of the DTLS handshake.</summary>
internal sealed class LossyDatagramSocket(IDatagramSocket socket) : IDatagramSocket, IDatagramSink
{
    private readonly Random _random = new(5);
    private readonly HashSet<(bool IsSent, byte ContentType, byte Message)> _flights = [];
    private IDatagramSink? _sink;

    public System.Net.Sockets.Socket Socket => socket.Socket;

    public UdpAddress Local => socket.Local;

    public int MaxSegments => socket.MaxSegments;

    public long DroppedSends => socket.DroppedSends;

    public static IDatagramSocket FivePercent(IDatagramSocket socket) => new LossyDatagramSocket(socket);

    public int Receive(IDatagramSink sink)
    {
        _sink = sink;
        return socket.Receive(this);
    }

    public void Send(UdpAddress to, ReadOnlySpan<byte> datagrams, int segment)
    {
        for (int at = 0; at < datagrams.Length; at += segment)
        {
            ReadOnlySpan<byte> datagram = datagrams.Slice(at, Math.Min(segment, datagrams.Length - at));
            if (!IsLost(datagram, isSent: true))
                socket.Send(to, datagram, datagram.Length);
        }
    }

    public void OnDatagram(UdpAddress from, Span<byte> datagram)
    {
        if (!IsLost(datagram, isSent: false))
            _sink!.OnDatagram(from, datagram);
    }

    public void Dispose() => socket.Dispose();

    // A handshake has so few datagrams that 5 % alone would rarely hit one.
    private bool IsLost(ReadOnlySpan<byte> datagram, bool isSent) =>
        (datagram.Length > DtlsRecords.HeaderBytes && datagram[0] is DtlsRecords.ChangeCipherSpec or DtlsRecords.Handshake
            && _flights.Add((isSent, datagram[0], datagram[DtlsRecords.HeaderBytes])))
        || _random.Next(100) < 5;
}
