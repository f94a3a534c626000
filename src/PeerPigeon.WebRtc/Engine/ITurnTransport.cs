using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>
/// A dedicated transport to a TURN server, apart from the endpoint's socket. Call <see cref="Send"/> and Dispose on the endpoint's thread.
/// </summary>
internal interface ITurnTransport : IDisposable
{
    /// <summary>Moves messages until either side ends it. Never faults.</summary>
    /// <param name="server">The server's addresses, the preferred one first.</param>
    /// <param name="onMessage">Receives a copy of each message, and must call <see cref="OnProcessed"/> for it.</param>
    /// <param name="ended">Called once, with the reason why the transport closed.</param>
    Task RunAsync(IPEndPoint[] server, Action<byte[]> onMessage, Action<string> ended);

    /// <summary>Sends a message, or drops it.</summary>
    void Send(ReadOnlySpan<byte> message);

    /// <summary>Signals that a received message was processed, for flow control.</summary>
    void OnProcessed();
}
