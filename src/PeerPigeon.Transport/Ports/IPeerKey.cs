using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The private key behind a peer's id. Safe for use from any thread; the holder keeps it, links only borrow it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerKey
{
    /// <summary>The id that this key proves.</summary>
    PeerId Id { get; }

    /// <summary>SubjectPublicKeyInfo, base64url without padding.</summary>
    string PublicKey { get; }

    /// <summary>Signs SHA-256 of <paramref name="data"/>.</summary>
    /// <returns>64 bytes: r, then s (IEEE P1363).</returns>
    byte[] Sign(ReadOnlySpan<byte> data);

    /// <summary>A secret that the holders of two keys share: each finds it with the other's public key.</summary>
    /// <param name="publicKey">The other's, as <see cref="PublicKey"/> has it; one's own gives a secret that nobody else knows.</param>
    /// <param name="secret">At least 32 bytes; not a key yet (HKDF makes one).</param>
    /// <returns>False: this key agrees on nothing, or the other is none.</returns>
    bool TryAgree(string publicKey, [NotNullWhen(true)] out byte[]? secret)
    {
        secret = null;
        return false;
    }
}

/// <summary>Checks what an <see cref="IPeerKey"/> signed. Safe for use from any thread; never throws on what a stranger sent.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISignatureVerifier
{
    /// <summary>Whether <paramref name="signature"/> (r, then s) over <paramref name="data"/> was made with the key.</summary>
    /// <param name="publicKey">SubjectPublicKeyInfo, base64url without padding; anything else is false.</param>
    /// <param name="data">What was signed.</param>
    /// <param name="signature">64 bytes; any other length is false.</param>
    bool Verify(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature);

    /// <summary>Whether <paramref name="signature"/>, which the frame carries, was made with the key over the frame.</summary>
    /// <remarks>Costs hashing the frame, and a curve operation; a verifier of many that get copies of one frame may know it from the first.</remarks>
    /// <param name="frame">What was signed.</param>
    /// <param name="publicKey">The key that the frame's signature names, as <see cref="Verify"/> takes it.</param>
    /// <param name="signature">The frame's signature, decoded.</param>
    bool VerifyFrame(GossipFrame frame, string publicKey, ReadOnlySpan<byte> signature) => Verify(publicKey, frame.SignedBytes(), signature);

    /// <summary>As <see cref="Verify"/>, for what is asked again and again, since several frames share the signature.</summary>
    /// <remarks>A verifier may remember what it found true.</remarks>
    /// <inheritdoc cref="Verify" path="/param" />
    bool VerifyShared(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) => Verify(publicKey, data, signature);

    /// <summary>The id that a public key proves.</summary>
    /// <returns>False when the text is not base64url of a key of this kind.</returns>
    bool TryGetId([NotNullWhen(true)] string? publicKey, out PeerId id);
}
