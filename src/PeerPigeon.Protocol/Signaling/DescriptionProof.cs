using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>The data that a peer signs to bind its DTLS certificate to its id in a WebRTC offer or answer.</summary>
/// <remarks>
/// DTLS proves that the other end holds the certificate named in its description; the signature proves whose certificate it is. So no man in the
/// middle, including the hub, can substitute its own. An offer signs only the offerer's fingerprint. An answer signs both and the attempt token, so
/// it matches only one offer.
/// </remarks>
/// <param name="Type"><see cref="SessionDescription.Offer"/> or <see cref="SessionDescription.Answer"/>.</param>
/// <param name="Attempt">The token of the offer.</param>
/// <param name="From">The signing peer.</param>
/// <param name="To">The recipient.</param>
/// <param name="Network">The network of the link.</param>
/// <param name="OffererFingerprint">SHA-256 of the offerer's certificate.</param>
/// <param name="AnswererFingerprint">SHA-256 of the answerer's certificate; empty in an offer.</param>
internal sealed record DescriptionProof(
    string Type,
    string Attempt,
    PeerId From,
    PeerId To,
    NetworkName Network,
    ReadOnlyMemory<byte> OffererFingerprint,
    ReadOnlyMemory<byte> AnswererFingerprint)
{
    /// <summary>The bytes that the signature covers. No part can hold a line feed, so two proofs never sign the same bytes.</summary>
    public byte[] SignedBytes() => Encoding.UTF8.GetBytes(
        $"peerpigeon-webrtc/1\n{Type}\n{Attempt}\n{From}\n{To}\n{Network.WireName}\n"
        + $"{Convert.ToHexStringLower(OffererFingerprint.Span)}\n{Convert.ToHexStringLower(AnswererFingerprint.Span)}");
}
