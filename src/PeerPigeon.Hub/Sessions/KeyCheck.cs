using System.Buffers.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>Verifies that the response to a challenge is signed with the key behind a peer id.</summary>
internal static class KeyCheck
{
    public static bool Verify(ISignatureVerifier verifier, RawJson data, string nonce, PeerId peer) =>
        KeyProof.TryRead(data, out KeyProof? proof, out _)
        && verifier.TryGetId(proof.Key, out PeerId id) && id.SameBytes(peer)
        && Base64Url.IsValid(proof.Signature)      // decoding throws otherwise
        && verifier.Verify(proof.Key, KeyProof.SignedBytes(nonce, peer), Base64Url.DecodeFromChars(proof.Signature));
}
