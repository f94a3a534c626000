using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>
/// A P-256 ECDSA key that reuses its OpenSSL contexts across calls. It uses SHA-256 and 64-byte (r, s) signatures. Not thread-safe.
/// </summary>
/// <remarks>
/// .NET has OpenSSL look up the algorithm and set up a context for each signature. In a process that has just woken, that takes as long as the
/// arithmetic. So the contexts are kept, where .NET uses OpenSSL 3. Elsewhere .NET does all of it.
/// </remarks>
/// <param name="key">The key, which this instance owns. Only keys from <see cref="CreateKey"/> get cached contexts.</param>
internal sealed class PreparedEcdsa(ECDsa key) : IDisposable
{
    private const DSASignatureFormat Format = DSASignatureFormat.IeeeP1363FixedFieldConcatenation;

    private OpenSslKeyContext? _signing;
    private OpenSslKeyContext? _verifying;

    /// <summary>The key, to export it.</summary>
    public ECDsa Key => key;

    /// <summary>An object to generate or import a key with.</summary>
    public static ECDsa CreateKey() => OpenSslKeyContext.IsSupported ? new ECDsaOpenSsl() : ECDsa.Create();

    public byte[] Sign(ReadOnlySpan<byte> data)
    {
        if ((_signing ??= OpenSslKeyContext.ForSigning(key)) is not { } context)
            return key.SignData(data, HashAlgorithmName.SHA256, Format);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes], der = stackalloc byte[DerSignature.MaxDerBytes];
        SHA256.HashData(data, hash);
        return DerSignature.ToFixed(der[..context.Sign(hash, der)]);
    }

    public bool Verify(ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (signature.Length != DerSignature.FixedBytes)
            return false;
        if ((_verifying ??= OpenSslKeyContext.ForVerifying(key)) is not { } context)
            return key.VerifyData(data, signature, HashAlgorithmName.SHA256, Format);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes], der = stackalloc byte[DerSignature.MaxDerBytes];
        SHA256.HashData(data, hash);
        return context.Verify(hash, der[..DerSignature.FromFixed(signature, der)]);
    }

    public void Dispose()
    {
        _signing?.Dispose();
        _verifying?.Dispose();
        key.Dispose();
    }
}
