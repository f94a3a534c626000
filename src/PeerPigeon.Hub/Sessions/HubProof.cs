using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Computes and verifies the <c>hubProof</c> field of announce data, with which a client registers as a hub and is listed at <c>/hubs</c>.
/// This hub only verifies proofs: it never sends one, and shares no clients with a registered hub.
/// </summary>
internal static class HubProof
{
    /// <summary>HMAC-SHA256 over <c>peerpigeon-hub:{epoch}:{peerId}</c>, base64url without padding.</summary>
    /// <param name="secret">The setting <c>peerpigeon.hub.secret</c>, whose UTF-8 bytes are the HMAC key.</param>
    /// <param name="epoch">The receiving hub's epoch, from its <c>connected</c> message. A restart therefore invalidates old proofs.</param>
    /// <param name="peer">The id under which the hub connects.</param>
    public static string Compute(string secret, string epoch, PeerId peer) =>
        Base64Url.EncodeToString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes($"peerpigeon-hub:{epoch}:{peer}")));

    /// <summary>Verifies a proof in constant time. Always false if the secret is empty.</summary>
    public static bool Holds(string? proof, string secret, string epoch, PeerId peer)
    {
        ArgumentNullException.ThrowIfNull(secret);
        return secret.Length > 0 && proof is not null
            && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(proof), Encoding.UTF8.GetBytes(Compute(secret, epoch, peer)));
    }
}
