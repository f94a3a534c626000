using System.Buffers.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Makes and checks the proof in an offer or answer: a signature that binds the peer's key to its DTLS certificate.</summary>
internal static class LinkProof
{
    /// <summary>Adds the local proof, if the local id is derived from a key and the description has an attempt id, as between native peers.</summary>
    public static SessionDescription Sign(
        SessionDescription description, LinkHandshake handshake, ReadOnlyMemory<byte> localFingerprint, ReadOnlyMemory<byte> remoteFingerprint)
    {
        if (handshake.Key is not { } key || key.Id != handshake.Local || description.Attempt is not { } attempt)
            return description;
        bool isOffer = description.Type == SessionDescription.Offer;
        var proof = new DescriptionProof(
            description.Type, attempt, handshake.Local, handshake.Remote, handshake.Network, isOffer ? localFingerprint : remoteFingerprint,
            isOffer ? default : localFingerprint);
        return description with { Key = key.PublicKey, Proof = Base64Url.EncodeToString(key.Sign(proof.SignedBytes())) };
    }

    /// <summary>Verifies that a description was signed by the remote peer.</summary>
    /// <param name="handshake">The expected peers and network.</param>
    /// <param name="remoteFingerprint">The fingerprint that the description names.</param>
    /// <param name="localFingerprint">The local fingerprint, if the description is an answer.</param>
    /// <param name="attempt">The attempt id.</param>
    /// <param name="isProven">Whether the proof is valid. It is also false, without a refusal, if an optional proof is absent.</param>
    /// <returns>Null on success, or the reason for failing the handshake.</returns>
    public static WebRtcRefusal? Check(
        SessionDescription description,
        LinkHandshake handshake,
        ReadOnlyMemory<byte> remoteFingerprint,
        ReadOnlyMemory<byte> localFingerprint,
        string? attempt,
        ISignatureVerifier verifier,
        out bool isProven)
    {
        isProven = false;
        if (description.Key is null && description.Proof is null)
            return handshake.RequireProof ? WebRtcRefusal.MissingProof : null;
        bool isOffer = description.Type == SessionDescription.Offer;
        isProven = attempt is not null
            && !remoteFingerprint.IsEmpty
            && verifier.TryGetId(description.Key, out PeerId id)
            && id == handshake.Remote
            && description.Proof is { } text
            && Base64Url.IsValid(text)
            && verifier.Verify(
                description.Key,
                new DescriptionProof(
                    description.Type, attempt, handshake.Remote, handshake.Local, handshake.Network, isOffer ? remoteFingerprint : localFingerprint,
                    isOffer ? default : remoteFingerprint).SignedBytes(),
                Base64Url.DecodeFromChars(text));
        return isProven ? null : WebRtcRefusal.WrongProof;
    }
}
