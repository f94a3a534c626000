using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// A virtual socket for a client of a legacy (PeerPigeon 1.1.3) hub. It gives that client an ordinary session at this hub, so all rules and limits
/// for clients and ids apply to it.
/// </summary>
/// <param name="owner">Handles, asynchronously, the work that must not run inside a call from the hub.</param>
internal sealed class LegacyHubClient(PeerId peer, ISignalingConnection hub, LegacyHubClient.IOwner owner) : IHubSocket
{
    private bool _isClosed;

    /// <summary>Callbacks to the actor that owns the client. It handles notifications later, on its own thread.</summary>
    public interface IOwner
    {
        /// <summary>Answers a ping for the client, which is assumed to be alive while the legacy hub is connected.</summary>
        void AnswerPing(LegacyHubClient client);

        /// <summary>This hub has ended the session.</summary>
        void End(LegacyHubClient client);

        /// <summary>Whether the peer is a client of the legacy hub, which introduces it itself.</summary>
        bool Knows(PeerId peer);
    }

    public PeerId Peer => peer;

    /// <summary>The session that receives the client's messages.</summary>
    public IHubSession Session { get; set; } = null!;

    /// <inheritdoc />
    public string? RemoteAddress => null;

    /// <inheritdoc />
    public long PendingBytes => 0;

    /// <inheritdoc />
    /// <remarks>
    /// The legacy hub forwards only signals and introductions. Other messages are dropped, because it would ignore or reject them.
    /// </remarks>
    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
    {
        if (Volatile.Read(ref _isClosed))
            return SendOutcome.Closed;
        if (!SignalCodec.TryDecode(utf8, ProtocolLimits.Default, out SignalMessage? message, out _))
            return SendOutcome.Sent;
        // If the legacy hub reads slowly, drop signals and keep its clients.
        if (message.Kind is SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate)
            hub.TrySend(utf8);
        else if (message.Kind == SignalKind.PeerDiscovered
            && PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _) && !owner.Knows(found.PeerId))
            hub.TrySend(SignalCodec.Encode(message with { Target = null }));      // the legacy hub broadcasts it to its clients in that network
        return SendOutcome.Sent;
    }

    /// <inheritdoc />
    public void Ping() => owner.AnswerPing(this);

    /// <inheritdoc />
    public void Close(int code, string reason)
    {
        if (!Interlocked.Exchange(ref _isClosed, true))
            owner.End(this);
    }
}
