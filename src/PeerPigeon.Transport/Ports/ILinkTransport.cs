using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The parameters of a link handshake: both peers, the network, and the authentication requirements.</summary>
/// <param name="Local">The local peer's id.</param>
/// <param name="Remote">The remote peer's id, as used in signaling through the hub.</param>
/// <param name="Network">The network that the link will belong to.</param>
/// <param name="Key">
/// The key that proves <paramref name="Local"/>. If it is null or belongs to another id, the link is unproven for the remote peer.
/// </param>
/// <param name="RequireProof">The remote is known to hold the key behind its id (it announced signatures): without a proof it is refused.</param>
/// <param name="Component">The <c>component</c> field of the offer or answer: the smallest peer id in our connected component; null omits it.</param>
/// <param name="Need">The <c>need</c> field of an offer: why a peer at its link limit should still accept; null omits it.</param>
internal sealed record LinkHandshake(
    PeerId Local,
    PeerId Remote,
    NetworkName Network,
    IPeerKey? Key = null,
    bool RequireProof = false,
    PeerId? Component = null,
    string? Need = null)
{
    /// <summary>Proves that both ends are members of a private network; null: the network is open.</summary>
    public NetworkCipher? Members { get; init; }

    /// <summary>The NAT traversal services of the local peer's hub. With them, a WebRTC link is an <see cref="IRoamingLink"/>.</summary>
    internal NatTraversal? Traversal { get; init; }
}

/// <summary>Creates links of one kind. Shared by all meshes of a process; thread-safe.</summary>
internal interface ILinkTransport : IAsyncDisposable
{
    /// <summary>The kind of its links, as in <see cref="ILink.Kind"/>.</summary>
    string Kind { get; }

    /// <summary>Whether an offer is for this kind of link. Only the offer's format is checked.</summary>
    bool Handles(RawJson offer);

    /// <summary>Begins a handshake as the side that offers (the greater id); emits the offer through the observer.</summary>
    ILinkAttempt Offer(LinkHandshake handshake, ILinkAttemptObserver observer);

    /// <summary>
    /// Accepts an offer and emits the answer. A malformed offer ends in <see cref="ILinkAttemptObserver.OnFailed"/>, never in an exception.
    /// </summary>
    ILinkAttempt Answer(LinkHandshake handshake, RawJson offer, ILinkAttemptObserver observer);
}

/// <summary>One handshake, on either side. It always ends: the link opens, or the handshake fails or times out.</summary>
internal interface ILinkAttempt : IDisposable
{
    /// <summary>
    /// Passes in a signal from the remote peer for this handshake: <see cref="SignalKind.Answer"/> or <see cref="SignalKind.IceCandidate"/>.
    /// A signal for another attempt is ignored. An answer whose <c>accepted</c> is false fails the attempt.
    /// </summary>
    void OnSignal(SignalKind kind, RawJson data);

    // Dispose abandons the attempt: the observer gets no more calls, and an opened link is closed. Do not dispose it after taking the link.
}

/// <summary>
/// Receives the events of a link attempt. Calls are sequential, on any thread, and never from within <see cref="ILinkTransport.Offer"/>,
/// <see cref="ILinkTransport.Answer"/>, <see cref="ILinkAttempt.OnSignal"/> or Dispose; an implementation must not block.
/// </summary>
internal interface ILinkAttemptObserver
{
    /// <summary>Send this to the remote through the hub, in the handshake's network.</summary>
    void OnEmit(SignalKind kind, RawJson data);

    /// <summary>The link is open; the observer must start and close it. Either this or <see cref="OnFailed"/> is called, exactly once.</summary>
    void OnOpened(ILink link);

    /// <summary>The attempt failed. No further calls follow.</summary>
    void OnFailed(string reason);
}
