using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>One end's key share for link encryption: an ephemeral P-256 ECDH key pair, discarded after key agreement.</summary>
internal sealed class LinkKeyShare : IDisposable
{
    private readonly ECDiffieHellman _pair;

    /// <summary>Generates a new key pair.</summary>
    public LinkKeyShare() : this(ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256))
    {
    }

    /// <summary>Takes ownership of an existing key pair.</summary>
    internal LinkKeyShare(ECDiffieHellman pair)
    {
        _pair = pair;
        Public = Base64Url.EncodeToString(CurvePoint.Of(pair));
    }

    /// <summary>The public key as a point, base64url.</summary>
    public string Public { get; }

    /// <summary>Derives the link's encryption keys.</summary>
    /// <param name="remoteShare">The other end's <see cref="Public"/>.</param>
    /// <param name="transcript">What both ends signed, the caller's part first. The keys are bound to it.</param>
    /// <param name="isCaller">Which end we are.</param>
    /// <param name="seal">Encrypts outgoing and decrypts incoming messages.</param>
    /// <returns>False if the remote share is not a point on the curve.</returns>
    public bool TryAgree(string remoteShare, ReadOnlySpan<byte> transcript, bool isCaller, [NotNullWhen(true)] out LinkCipher? seal)
    {
        seal = null;
        if (!Base64Url.IsValid(remoteShare) || !CurvePoint.TryAgree(_pair, Base64Url.DecodeFromChars(remoteShare), out byte[]? agreed))
            return false;
        byte[] secret = HKDF.Extract(HashAlgorithmName.SHA256, agreed, SHA256.HashData(transcript));
        TrafficKey caller = new(secret, "peerpigeon-seal/1 caller"u8), listener = new(secret, "peerpigeon-seal/1 listener"u8);
        seal = isCaller ? new(caller, listener) : new(listener, caller);
        return true;
    }

    public void Dispose() => _pair.Dispose();
}
