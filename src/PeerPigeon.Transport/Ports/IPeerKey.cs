using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The private key behind a peer's id. Safe for use from any thread; the holder keeps it, links only borrow it.</summary>
public interface IPeerKey
{
    /// <summary>The id that this key proves.</summary>
    PeerId Id { get; }

    /// <summary>SubjectPublicKeyInfo, base64url without padding.</summary>
    string PublicKey { get; }

    /// <summary>Signs SHA-256 of <paramref name="data"/>.</summary>
    /// <returns>64 bytes: r, then s (IEEE P1363).</returns>
    byte[] Sign(ReadOnlySpan<byte> data);

    /// <summary>Computes a shared secret with another key (key agreement).</summary>
    /// <param name="publicKey">The other key, in the format of <see cref="PublicKey"/>. Passing this key's own gives a secret that only this peer
    /// knows.</param>
    /// <param name="secret">At least 32 bytes of raw key material; derive keys from it with HKDF.</param>
    /// <returns>False if this key does not support key agreement, or the other key is invalid.</returns>
    bool TryAgree(string publicKey, [NotNullWhen(true)] out byte[]? secret)
    {
        secret = null;
        return false;
    }
}

/// <summary>Verifies signatures made by an <see cref="IPeerKey"/>. Thread-safe; never throws on untrusted input.</summary>
internal interface ISignatureVerifier
{
    /// <summary>Whether <paramref name="signature"/> (r, then s) over <paramref name="data"/> was made with the key.</summary>
    /// <param name="publicKey">SubjectPublicKeyInfo, base64url without padding; anything else is false.</param>
    /// <param name="data">What was signed.</param>
    /// <param name="signature">64 bytes; any other length is false.</param>
    bool Verify(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature);

    /// <summary>Whether <paramref name="signature"/>, which the frame carries, was made with the key over the frame.</summary>
    /// <remarks>Costs a hash and a curve operation. A verifier shared by peers that receive the same frame may cache the result.</remarks>
    /// <param name="frame">What was signed.</param>
    /// <param name="publicKey">The key that the frame's signature names, as <see cref="Verify"/> takes it.</param>
    /// <param name="signature">The frame's signature, decoded.</param>
    bool VerifyFrame(GossipFrame frame, string publicKey, ReadOnlySpan<byte> signature) => Verify(publicKey, frame.SignedBytes(), signature);

    /// <summary>Like <see cref="Verify"/>, for a signature that several frames share and that is therefore checked repeatedly.</summary>
    /// <remarks>A verifier may cache successful results.</remarks>
    /// <inheritdoc cref="Verify" path="/param" />
    bool VerifyShared(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) => Verify(publicKey, data, signature);

    /// <summary>The id that a public key proves.</summary>
    /// <returns>False when the text is not base64url of a key of this kind.</returns>
    bool TryGetId([NotNullWhen(true)] string? publicKey, out PeerId id);
}
