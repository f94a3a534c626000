using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>Public keys for ECDH on P-256, as uncompressed points (SEC 1): 4, then both coordinates.</summary>
internal static class CurvePoint
{
    public const int Bytes = 1 + (2 * CoordinateBytes);

    private const int CoordinateBytes = 32;
    private const byte Uncompressed = 4;

    // The field prime and the coefficient b of P-256 (FIPS 186-4, D.1.2.3).
    private static readonly BigInteger Prime = Number(Convert.FromHexString("FFFFFFFF00000001000000000000000000000000FFFFFFFFFFFFFFFFFFFFFFFF"));
    private static readonly BigInteger B = Number(Convert.FromHexString("5AC635D8AA3A93E7B3EBBD55769886BC651D06B0CC53B0F63BCE3C3E27D2604B"));

    // The DER of a SubjectPublicKeyInfo up to its point: ecPublicKey, prime256v1.
    private static readonly byte[] KeyInfoHeader = Convert.FromHexString("3059301306072A8648CE3D020106082A8648CE3D030107034200");

    /// <summary>Whether the bytes are a point of the curve.</summary>
    /// <remarks>Checked here, before any import: each operating system refuses other keys with exceptions of its own.</remarks>
    public static bool IsValid(ReadOnlySpan<byte> point)
    {
        if (point.Length != Bytes || point[0] != Uncompressed)
            return false;
        BigInteger x = Number(point.Slice(1, CoordinateBytes)), y = Number(point[(1 + CoordinateBytes)..]);
        return x < Prime && y < Prime && (((x * x * x) - (3 * x) + B - (y * y)) % Prime).IsZero;
    }

    /// <summary>Reads the point of a P-256 key in base64url.</summary>
    /// <param name="publicKey">As peers write it.</param>
    /// <param name="keyInfo">Its SubjectPublicKeyInfo, whose last <see cref="Bytes"/> bytes are the point.</param>
    public static bool TryReadKey(string publicKey, [NotNullWhen(true)] out byte[]? keyInfo)
    {
        keyInfo = Base64Url.IsValid(publicKey, out int length) && length == KeyInfoHeader.Length + Bytes
            ? Base64Url.DecodeFromChars(publicKey)
            : null;
        return keyInfo is not null && keyInfo.AsSpan().StartsWith(KeyInfoHeader) && IsValid(keyInfo.AsSpan(KeyInfoHeader.Length));
    }

    public static byte[] Of(ECDiffieHellman key)
    {
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        return [Uncompressed, .. point.X!, .. point.Y!];
    }

    /// <summary>Computes the ECDH shared secret: the x coordinate of the common point.</summary>
    /// <returns>False if <paramref name="remotePoint"/> is not a point on the curve.</returns>
    public static bool TryAgree(ECDiffieHellman localKey, ReadOnlySpan<byte> remotePoint, [NotNullWhen(true)] out byte[]? secret)
    {
        secret = null;
        if (!IsValid(remotePoint))
            return false;
        using var other = ECDiffieHellman.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = CoordinatesOf(remotePoint) });
        using ECDiffieHellmanPublicKey publicKey = other.PublicKey;
        secret = localKey.DeriveRawSecretAgreement(publicKey);
        return true;
    }

    public static ECPoint CoordinatesOf(ReadOnlySpan<byte> point) =>
        new() { X = point.Slice(1, CoordinateBytes).ToArray(), Y = point[(1 + CoordinateBytes)..].ToArray() };

    private static BigInteger Number(ReadOnlySpan<byte> bytes) => new(bytes, isUnsigned: true, isBigEndian: true);
}
