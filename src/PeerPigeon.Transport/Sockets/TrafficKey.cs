using System.Buffers.Binary;
using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>
/// The AES-128-GCM key of one direction of a link. The nonce is a message counter, so dropped, replayed or reordered messages are detected.
/// </summary>
/// <remarks>
/// After <see cref="MessagesPerKey"/> messages both ends ratchet to the next key. That keeps each key within its safe usage limit, and a key that
/// leaks later does not decrypt earlier messages.
/// </remarks>
internal sealed class TrafficKey : IDisposable
{
    public const int TagBytes = 16;
    public const int MessagesPerKey = 65_536;

    private const int KeyBytes = 16;

    private byte[] _secret;
    private readonly byte[] _nonce = new byte[12];
    private AesGcm _cipher;
    private int _count;

    /// <summary>The first key of a direction.</summary>
    /// <param name="secret">The shared secret; 32 bytes.</param>
    /// <param name="direction">Distinguishes the two directions.</param>
    public TrafficKey(byte[] secret, ReadOnlySpan<byte> direction)
    {
        _secret = new byte[secret.Length];
        HKDF.Expand(HashAlgorithmName.SHA256, secret, _secret, direction);
        _cipher = Cipher();
    }

    public void Encrypt(ReadOnlySpan<byte> message, Span<byte> into, Span<byte> tag, ReadOnlySpan<byte> associatedData)
    {
        _cipher.Encrypt(_nonce, message, into, tag, associatedData);
        Advance();
    }

    /// <exception cref="AuthenticationTagMismatchException">This is not the next message of the other end.</exception>
    public void Decrypt(ReadOnlySpan<byte> message, ReadOnlySpan<byte> tag, Span<byte> into, ReadOnlySpan<byte> associatedData)
    {
        _cipher.Decrypt(_nonce, message, tag, into, associatedData);
        Advance();
    }

    public void Dispose() => _cipher.Dispose();

    private void Advance()
    {
        if (++_count == MessagesPerKey)
        {
            _count = 0;
            _cipher.Dispose();
            _secret = HKDF.Expand(HashAlgorithmName.SHA256, _secret, _secret.Length, "next"u8.ToArray());
            _cipher = Cipher();
        }

        BinaryPrimitives.WriteInt32BigEndian(_nonce.AsSpan(8), _count);
    }

    private AesGcm Cipher()
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        HKDF.Expand(HashAlgorithmName.SHA256, _secret, key, "key"u8);
        return new(key, TagBytes);
    }
}
