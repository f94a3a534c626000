namespace PeerPigeon.Transport;

/// <summary>Why a WebRTC handshake failed, or why a part of it was ignored.</summary>
internal enum WebRtcRefusal
{
    /// <summary>The offer or answer is malformed, or the stack cannot use its SDP.</summary>
    BadDescription,

    /// <summary>The remote does not want the link.</summary>
    Declined,

    /// <summary>A proof was required and none was given.</summary>
    MissingProof,

    /// <summary>The signature is invalid, or its key does not match the id.</summary>
    WrongProof,

    /// <summary>The certificate of the connection is not the one that was signed for.</summary>
    WrongCertificate,

    /// <summary>The channel's label is not <c>messages</c>.</summary>
    WrongChannel,

    /// <summary>Too many handshakes were in progress.</summary>
    TooManyAttempts,

    /// <summary>The connection did not open in time.</summary>
    Timeout,

    /// <summary>The connection failed before it opened.</summary>
    Broken,

    /// <summary>A candidate belongs to another description of the remote; ignored.</summary>
    StaleCandidate,

    /// <summary>Too many candidates arrived before the answer; the excess is ignored.</summary>
    TooManyCandidates,

    /// <summary>An answer of another attempt; ignored.</summary>
    StaleAnswer,
}
