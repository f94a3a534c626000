using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A P-256 key pair; the peer id is the first 20 bytes of SHA-256 of its SubjectPublicKeyInfo.</summary>
public sealed class EcdsaPeerKey : IPeerKey, IDisposable
{
    private const int CachedSecrets = 1024;

    // OpenSSL's key object is not to be shared between threads while it signs; signing is rare enough for a lock.
    private readonly Lock _gate = new();
    private readonly ECDsa _key;
    private readonly TwoGenerationDictionary<string, byte[]> _secrets = new(CachedSecrets);
    private bool _isDisposed;

    private EcdsaPeerKey(ECDsa key)
    {
        _key = key;
        byte[] info = key.ExportSubjectPublicKeyInfo();
        Id = PeerId.FromPublicKey(info);
        PublicKey = Base64Url.EncodeToString(info);
    }

    /// <inheritdoc />
    public PeerId Id { get; }

    /// <inheritdoc />
    public string PublicKey { get; }

    /// <summary>A new key from the operating system's random source.</summary>
    public static EcdsaPeerKey Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Reads an unencrypted PKCS#8 PrivateKeyInfo.</summary>
    /// <exception cref="CryptographicException">The bytes are not such a key, or it is not on P-256.</exception>
    /// <exception cref="IOException">The system cannot import any key.</exception>
    public static EcdsaPeerKey Import(ReadOnlySpan<byte> pkcs8) => new(PrivateKeyImport.FromPkcs8(pkcs8, ECDsa.Create));

    /// <summary>The private key as unencrypted PKCS#8. Keep it secret: it allows impersonating this peer.</summary>
    public byte[] Export()
    {
        lock (_gate)
            return _key.ExportPkcs8PrivateKey();
    }

    /// <inheritdoc />
    public byte[] Sign(ReadOnlySpan<byte> data)
    {
        lock (_gate)
            return _key.SignData(data, HashAlgorithmName.SHA256);
    }

    /// <inheritdoc />
    /// <remarks>
    /// Recent secrets are cached, and each caller gets its own copy. The cache reveals nothing that this key could not compute again. Links and
    /// sessions, which need forward secrecy, use other keys.
    /// </remarks>
    public bool TryAgree(string publicKey, [NotNullWhen(true)] out byte[]? secret)
    {
        secret = FindSecret(publicKey);
        if (secret is not null)
            return true;
        if (!TryComputeSecret(publicKey, out secret))
            return false;
        CacheSecret(publicKey, secret);
        return true;
    }

    /// <summary>Wipes the private key and the cached secrets.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Wipe(_secrets.Young);
            Wipe(_secrets.Old);
            _key.Dispose();
        }
    }

    private static void Wipe(Dictionary<string, byte[]> secrets)
    {
        foreach (byte[] secret in secrets.Values)
            CryptographicOperations.ZeroMemory(secret);
        secrets.Clear();
    }

    private byte[]? FindSecret(string? publicKey)
    {
        lock (_gate)
            return publicKey is not null && _secrets.TryPromote(publicKey, out byte[]? cached) ? [.. cached] : null;
    }

    private void CacheSecret(string publicKey, byte[] secret)
    {
        lock (_gate)
        {
            // Base64 may contain any amount of white space, and such spellings would make the size of the cache unbounded.
            if (!_isDisposed && publicKey.Length <= PublicKey.Length)
                _secrets.Set(publicKey, [.. secret]);
        }
    }

    private bool TryComputeSecret(string publicKey, [NotNullWhen(true)] out byte[]? secret)
    {
        secret = null;
        if (!CurvePoint.TryReadKey(publicKey, out byte[]? remoteKey))
            return false;
        // By its parameters: Windows marks an exported PKCS#8 as a signing key, and refuses it for key agreement.
        ECParameters own;
        lock (_gate)
            own = _key.ExportParameters(includePrivateParameters: true);
        using var localKey = ECDiffieHellman.Create(own);
        CryptographicOperations.ZeroMemory(own.D);
        return CurvePoint.TryAgree(localKey, remoteKey.AsSpan(^CurvePoint.Bytes..), out secret);
    }
}
