using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>Sends mDNS queries and receives their responses. Thread-safe.</summary>
internal interface IMdnsTransport : IDisposable
{
    /// <summary>Multicasts a query on the local link. Send errors are ignored.</summary>
    /// <param name="query">One datagram.</param>
    /// <param name="onResponse">Receives responses on any thread; the bytes are valid only during the call.</param>
    void Send(ReadOnlySpan<byte> query, Action<IPEndPoint, ReadOnlyMemory<byte>> onResponse);
}
