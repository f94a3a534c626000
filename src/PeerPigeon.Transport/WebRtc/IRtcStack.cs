using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The WebRTC implementation that links use. Shared by all links of a process; thread-safe.</summary>
public interface IRtcStack : IAsyncDisposable
{
    /// <summary>Creates a connection, which is idle until <see cref="IRtcConnection.Offer"/> or <see cref="IRtcConnection.Answer"/>.</summary>
    /// <param name="observer">Receives its events. Calls are sequential, never from within a member of the connection, and must not block.</param>
    /// <param name="local">The local peer; each one has its own UDP socket.</param>
    /// <param name="remote">The remote peer; two connections to the same peer must not share a socket.</param>
    IRtcConnection Create(IRtcObserver observer, PeerId local, PeerId remote);
}

/// <summary>One peer connection with one ordered, reliable data channel. Members may be called from any thread and never block.</summary>
public interface IRtcConnection : IDisposable
{
    /// <summary>Bytes accepted and not yet acknowledged by the other side.</summary>
    long BufferedBytes { get; }

    /// <summary>The SHA-256 fingerprint of the local DTLS certificate, 32 bytes.</summary>
    ReadOnlyMemory<byte> LocalFingerprint { get; }

    /// <summary>The SHA-256 fingerprint of the verified remote DTLS certificate; empty before the channel is open.</summary>
    ReadOnlyMemory<byte> RemoteFingerprint { get; }

    /// <summary>Creates the data channel and an offer, which is passed to the observer.</summary>
    /// <param name="label">The data channel's label.</param>
    void Offer(string label);

    /// <summary>Applies a remote offer and passes the answer to the observer. On an open connection this is a renegotiation.</summary>
    /// <returns>Null on success, or a description of the SDP error, in which case nothing changes.</returns>
    string? Answer(string sdp);

    /// <summary>Applies the remote answer to the local offer.</summary>
    /// <returns>Null on success, or a description of the SDP error, in which case nothing changes.</returns>
    string? SetAnswer(string sdp);

    /// <summary>Adds a remote ICE candidate. One that is unusable or has another <c>ufrag</c> is ignored.</summary>
    /// <param name="candidate">As in SDP, <c>candidate:…</c>.</param>
    /// <param name="ufrag">The candidate's ICE username fragment, if the remote peer sent one.</param>
    void AddCandidate(string candidate, string? ufrag);

    /// <summary>Queues a message.</summary>
    /// <returns><see cref="SendOutcome.Full"/> if the message would exceed the connection's send limit.</returns>
    SendOutcome TrySend(ReadOnlyMemory<byte> message, bool isBinary);

    /// <summary>Returns bytes to the receive window after a message of this length has been processed.</summary>
    void Release(int bytes);

    /// <summary>Closes the connection gracefully: queued messages are sent first, within a time limit, and the remote peer is notified.</summary>
    void Close();

    // Dispose aborts the connection: nothing more is sent or received.
}

/// <summary>Receives the events of one peer connection.</summary>
public interface IRtcObserver
{
    /// <summary>The local offer or answer, to be sent to the remote peer.</summary>
    /// <param name="isOffer">False for an answer.</param>
    /// <param name="sdp">The session description.</param>
    void OnDescription(bool isOffer, string sdp);

    /// <summary>A local ICE candidate, to be sent to the remote peer after the description.</summary>
    void OnCandidate(RtcCandidate candidate);

    /// <summary>The channel is open both ways.</summary>
    /// <param name="label">The label that the offerer chose.</param>
    /// <param name="maxMessageBytes">The largest message that the remote peer accepts.</param>
    void OnOpen(string label, int maxMessageBytes);

    /// <summary>
    /// A message arrived. Its bytes are never modified again, and count against the receive window until <see cref="IRtcConnection.Release"/>.
    /// </summary>
    void OnMessage(ReadOnlyMemory<byte> message, bool isBinary);

    /// <summary>The connection closed or failed to open. Called exactly once, last.</summary>
    void OnClosed(string reason);
}

/// <summary>A local ICE candidate in the form of RTCIceCandidateInit.</summary>
/// <param name="Candidate">As in SDP, <c>candidate:…</c>; empty for the end of candidates.</param>
/// <param name="Mid">The id of the media section.</param>
/// <param name="MLineIndex">The zero-based index of the media section.</param>
/// <param name="Ufrag">The ICE username fragment of the local description.</param>
public sealed record RtcCandidate(string Candidate, string Mid, int MLineIndex, string Ufrag);
