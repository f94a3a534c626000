using System.Buffers.Text;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A P-256 key pair for end-to-end encryption of messages to a peer. It is separate from the signing key and is rotated regularly.</summary>
internal sealed class EncryptionKey : IDisposable
{
    private EncryptionKey(ECDiffieHellman pair, DateTimeOffset created)
    {
        Pair = pair;
        Created = created;
        byte[] point = CurvePoint.Of(pair);
        PublicKey = Base64Url.EncodeToString(point);
        Name = NameOf(point);
    }

    /// <summary>The public key as an uncompressed point, base64url.</summary>
    public string PublicKey { get; }

    /// <summary>The key id that encrypted messages refer to.</summary>
    public string Name { get; }

    /// <summary>When it was made.</summary>
    public DateTimeOffset Created { get; }

    /// <summary>For how long the peer has run while its clock showed this key as two weeks old; null while it is younger.</summary>
    internal TimeSpan? OldFor { get; set; }

    internal ECDiffieHellman Pair { get; }

    /// <summary>A new key.</summary>
    /// <param name="created">Now.</param>
    /// <param name="random">The random source; null for the operating system's. Simulations pass a seeded one.</param>
    public static EncryptionKey Create(DateTimeOffset created, Random? random = null) => new(NewPair(random), created);

    /// <summary>Reads what <see cref="Export"/> wrote.</summary>
    /// <exception cref="CryptographicException">The bytes are not a valid private key.</exception>
    /// <exception cref="IOException">The system cannot import any key.</exception>
    public static EncryptionKey Import(ReadOnlySpan<byte> pkcs8, DateTimeOffset created) =>
        new(PrivateKeyImport.FromPkcs8(pkcs8, ECDiffieHellman.Create), created);

    /// <summary>The private key as unencrypted PKCS#8.</summary>
    public byte[] Export() => Pair.ExportPkcs8PrivateKey();

    /// <inheritdoc />
    public void Dispose() => Pair.Dispose();

    internal static string NameOf(ReadOnlySpan<byte> point) => Base64Url.EncodeToString(SHA256.HashData(point))[..SealedContent.NameLength];

    internal static ECDiffieHellman NewPair(Random? random)
    {
        if (random is null)
            return ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        byte[] secret = new byte[32];
        random.NextBytes(secret);
        secret[0] = 1;      // keeps the scalar in the curve's valid range
        return ECDiffieHellman.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = secret });
    }
}
