using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Opens connections to the relay of a hub, with the URL, token and proxy of its signalling connections.</summary>
internal interface IRelayConnector
{
    /// <exception cref="SignalingException">The hub is unreachable, refuses, or times out.</exception>
    Task<SocketChannel> ConnectToRelayAsync(Uri hub, PeerId self, CancellationToken stop);
}
