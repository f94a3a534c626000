namespace PeerPigeon.WebRtc;

/// <summary>The local parameters that are written into every offer and answer of a connection.</summary>
/// <param name="SessionId">The session id of the <c>o=</c> line.</param>
/// <param name="Version">The version of the <c>o=</c> line, which increases with every description.</param>
/// <param name="Ice">User name fragment and password.</param>
/// <param name="Fingerprint">The fingerprint of the local certificate.</param>
/// <param name="Setup">The local DTLS role.</param>
/// <param name="MaxMessageBytes">The largest message that we take.</param>
internal sealed record LocalParameters(
    ulong SessionId, int Version, IceCredentials Ice, DtlsFingerprint Fingerprint, SdpSetup Setup, int MaxMessageBytes)
{
    /// <summary>Null for a standard description.</summary>
    public SdpExtensions? Extensions { get; init; }
}
