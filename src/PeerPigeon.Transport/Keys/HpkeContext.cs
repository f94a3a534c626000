using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>
/// An HPKE encryption context (RFC 9180, base mode: DHKEM(P-256, HKDF-SHA256), HKDF-SHA256, AES-128-GCM) with explicit sequence numbers.
/// </summary>
/// <remarks>The sender must never reuse a sequence number. The recipient may decrypt in any order. Not thread-safe.</remarks>
internal sealed class HpkeContext : IDisposable
{
    /// <summary>The size of the authentication tag that encryption adds.</summary>
    public const int TagBytes = 16;

    private const int KeyBytes = 16, NonceBytes = 12, SecretBytes = 32;

    private readonly AesGcm _cipher;
    private readonly byte[] _baseNonce;

    private HpkeContext(byte[] shared, ReadOnlySpan<byte> info)
    {
        byte[] schedule = [0, .. Extract([], Suite, "psk_id_hash"u8, []), .. Extract([], Suite, "info_hash"u8, info)];
        byte[] secret = Extract(shared, Suite, "secret"u8, []);
        _cipher = new(Expand(secret, Suite, "key"u8, schedule, KeyBytes), TagBytes);
        _baseNonce = Expand(secret, Suite, "base_nonce"u8, schedule, NonceBytes);
    }

    // The suite ids, made of the algorithm identifiers in the RFC's registries.
    private static ReadOnlySpan<byte> Kem => "KEM\x00\x10"u8;

    private static ReadOnlySpan<byte> Suite => "HPKE\x00\x10\x00\x01\x00\x01"u8;

    /// <summary>Creates a sender context (SetupBaseS).</summary>
    /// <param name="recipient">The recipient's public key: <see cref="CurvePoint"/>.</param>
    /// <param name="info">Application context that the keys are bound to; both sides must use the same value.</param>
    /// <param name="encapsulated">What the recipient needs to open the messages. Not secret.</param>
    /// <param name="context">Encrypts.</param>
    /// <param name="ephemeral">A single-use key pair; null generates one.</param>
    /// <returns>False if the recipient's key is invalid.</returns>
    public static bool TryCreateSender(
        ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> info, [NotNullWhen(true)] out byte[]? encapsulated,
        [NotNullWhen(true)] out HpkeContext? context, ECDiffieHellman? ephemeral = null)
    {
        using ECDiffieHellman pair = ephemeral ?? ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        encapsulated = null;
        context = null;
        if (!CurvePoint.TryAgree(pair, recipient, out byte[]? agreed))
            return false;
        encapsulated = CurvePoint.Of(pair);
        context = new(ExtractAndExpand(agreed, encapsulated, recipient), info);
        return true;
    }

    /// <summary>Creates a recipient context (SetupBaseR).</summary>
    /// <returns>False if <paramref name="encapsulated"/> is not a valid key.</returns>
    public static bool TryCreateRecipient(
        ECDiffieHellman recipient, ReadOnlySpan<byte> encapsulated, ReadOnlySpan<byte> info, [NotNullWhen(true)] out HpkeContext? context)
    {
        context = CurvePoint.TryAgree(recipient, encapsulated, out byte[]? agreed)
            ? new(ExtractAndExpand(agreed, encapsulated, CurvePoint.Of(recipient)), info)
            : null;
        return context is not null;
    }

    /// <summary>Encrypts a message.</summary>
    /// <param name="number">The sequence number; it must not be reused.</param>
    /// <param name="message">The plaintext.</param>
    /// <param name="associatedData">Associated data: authenticated but not encrypted.</param>
    /// <returns>The encrypted message with its tag.</returns>
    public byte[] Seal(ulong number, ReadOnlySpan<byte> message, ReadOnlySpan<byte> associatedData)
    {
        byte[] result = new byte[message.Length + TagBytes];
        _cipher.Encrypt(Nonce(number), message, result.AsSpan(..^TagBytes), result.AsSpan(^TagBytes..), associatedData);
        return result;
    }

    /// <summary>Decrypts a message.</summary>
    /// <returns>False: it was made with another key, number, info or <paramref name="associatedData"/>, or changed.</returns>
    public bool TryOpen(ulong number, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> associatedData, [NotNullWhen(true)] out byte[]? message)
    {
        message = null;
        if (encrypted.Length < TagBytes)
            return false;
        byte[] opened = new byte[encrypted.Length - TagBytes];
        try
        {
            _cipher.Decrypt(Nonce(number), encrypted[..^TagBytes], encrypted[^TagBytes..], opened, associatedData);
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }

        message = opened;
        return true;
    }

    public void Dispose() => _cipher.Dispose();

    private static byte[] ExtractAndExpand(byte[] agreed, ReadOnlySpan<byte> encapsulated, ReadOnlySpan<byte> recipient) =>
        Expand(Extract([], Kem, "eae_prk"u8, agreed), Kem, "shared_secret"u8, [.. encapsulated, .. recipient], SecretBytes);

    private static byte[] Extract(byte[] salt, ReadOnlySpan<byte> suite, ReadOnlySpan<byte> label, ReadOnlySpan<byte> input) =>
        HKDF.Extract(HashAlgorithmName.SHA256, [.. "HPKE-v1"u8, .. suite, .. label, .. input], salt);

    private static byte[] Expand(byte[] secret, ReadOnlySpan<byte> suite, ReadOnlySpan<byte> label, ReadOnlySpan<byte> info, int length) =>
        HKDF.Expand(HashAlgorithmName.SHA256, secret, length, [0, (byte)length, .. "HPKE-v1"u8, .. suite, .. label, .. info]);

    private byte[] Nonce(ulong number)
    {
        byte[] nonce = [.. _baseNonce];
        Span<byte> low = nonce.AsSpan(NonceBytes - sizeof(ulong));
        BinaryPrimitives.WriteUInt64BigEndian(low, BinaryPrimitives.ReadUInt64BigEndian(low) ^ number);
        return nonce;
    }
}
