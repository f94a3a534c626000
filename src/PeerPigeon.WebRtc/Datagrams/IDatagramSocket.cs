using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>One UDP socket, for one thread at a time.</summary>
internal interface IDatagramSocket : IDisposable
{
    /// <summary>The underlying socket, to wait for datagrams.</summary>
    Socket Socket { get; }

    /// <summary>The bound address; an unspecified address (0.0.0.0, ::) means every interface.</summary>
    UdpAddress Local { get; }

    /// <summary>The most datagrams that one <see cref="Send"/> takes. At least 1.</summary>
    int MaxSegments { get; }

    /// <summary>Datagrams that could not be sent: the socket's buffer was full, or there is no route to the address.</summary>
    long DroppedSends { get; }

    /// <summary>
    /// Passes the datagrams that have arrived to <paramref name="sink"/>, without waiting. The number of datagrams per call is limited, so that a
    /// flood cannot starve other work.
    /// </summary>
    /// <param name="sink">Called once per datagram. It must not receive itself, because the sockets of a thread share a buffer.</param>
    /// <returns>The number of datagrams that were passed to the sink.</returns>
    int Receive(IDatagramSink sink);

    /// <summary>
    /// Sends <paramref name="datagrams"/>: datagrams of <paramref name="segment"/> bytes one after the other, the last may be shorter.
    /// </summary>
    /// <remarks>Never blocks and never throws for network errors: datagrams that cannot be sent are dropped and counted.</remarks>
    void Send(UdpAddress to, ReadOnlySpan<byte> datagrams, int segment);
}

/// <summary>Receives the datagrams that a socket has read.</summary>
internal interface IDatagramSink
{
    /// <summary>One datagram; the bytes are valid during the call and may be changed in place.</summary>
    void OnDatagram(UdpAddress from, Span<byte> datagram);
}
