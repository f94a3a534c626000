namespace PeerPigeon.WebRtc;

/// <summary>Accepts only the certificate whose fingerprint is in the other side's session description (RFC 8122 §6.2).</summary>
internal sealed class FingerprintVerifier(DtlsFingerprint expected)
{
    /// <summary>The fingerprint of the certificate that the other side presented; null before it arrives.</summary>
    public DtlsFingerprint? Presented { get; private set; }

    /// <summary>The error text if another certificate was presented, otherwise null.</summary>
    public string? Mismatch => Presented is null || Presented.Equals(expected)
        ? null
        : $"DTLS handshake refused: the other side's certificate is {Presented}, but its description specifies {expected}";

    public bool Accepts(ReadOnlySpan<byte> certificate)
    {
        Presented = expected.OfSameKind(certificate);
        return Presented.Equals(expected);
    }
}
