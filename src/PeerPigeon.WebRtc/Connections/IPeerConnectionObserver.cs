namespace PeerPigeon.WebRtc;

/// <summary>
/// Receives the events of one peer connection. Calls are sequential, on the endpoint's thread, and never from within a member of the connection; an
/// implementation must not block.
/// </summary>
public interface IPeerConnectionObserver
{
    /// <summary>The local offer or answer, to be sent to the remote peer.</summary>
    void OnDescription(bool isOffer, string sdp);

    /// <summary>A local ICE candidate, to be sent to the remote peer after the description that it belongs to.</summary>
    void OnCandidate(LocalCandidate candidate);

    /// <summary>A channel that either side created is open.</summary>
    void OnChannelOpen(DataChannel channel);

    /// <summary>
    /// A message arrived. Its bytes are never modified again, and count against the receive window until <see cref="PeerConnection.Release"/>.
    /// </summary>
    void OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary);

    /// <summary>The buffered amount has fallen to <see cref="RtcOptions.LowWater"/> after being above it.</summary>
    void OnBufferedLow(PeerConnection connection);

    /// <summary>A channel was closed by either side; the connection stays open.</summary>
    void OnChannelClosed(DataChannel channel);

    /// <summary>The connection closed or failed to open. Called exactly once, last.</summary>
    void OnClosed(string reason);
}

/// <summary>A local ICE candidate in the form of RTCIceCandidateInit.</summary>
/// <param name="Candidate">The SDP attribute, <c>candidate:…</c>.</param>
/// <param name="Mid">The id of the media section.</param>
/// <param name="MLineIndex">The zero-based index of the media section.</param>
/// <param name="Ufrag">The ICE username fragment of the local description.</param>
public sealed record LocalCandidate(string Candidate, string Mid, int MLineIndex, string Ufrag);
