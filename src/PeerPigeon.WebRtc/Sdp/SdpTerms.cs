namespace PeerPigeon.WebRtc;

/// <summary>The local parameters that are written into every offer and answer of a connection.</summary>
/// <param name="SessionId">Of the <c>o=</c> line; digits.</param>
/// <param name="Version">Of the <c>o=</c> line; grows with every description.</param>
/// <param name="Ice">User name fragment and password.</param>
/// <param name="Fingerprint">Of our certificate.</param>
/// <param name="Setup">The local DTLS role.</param>
/// <param name="MaxMessageBytes">The largest message that we take.</param>
internal sealed record SdpTerms(ulong SessionId, int Version, IceCredentials Ice, DtlsFingerprint Fingerprint, SdpSetup Setup, int MaxMessageBytes)
{
    /// <summary>Null for a standard description.</summary>
    public SdpExtensions? Extensions { get; init; }
}
