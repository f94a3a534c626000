using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Encrypts the segments of one session with AES-256-GCM: packet number (8 bytes), ciphertext, tag (16 bytes).</summary>
/// <remarks>The keys depend on a nonce of the server, so a recorded session cannot be replayed to it.</remarks>
internal sealed class SessionCipher(byte[] secret, byte[] serverNonce, bool isClient) : IDisposable
{
    public const int SecretBytes = 32, ServerNonceBytes = 16, WelcomeBytes = ServerNonceBytes + sizeof(long);

    private const int NumberBytes = 8, NonceBytes = 12, TagBytes = 16;

    /// <summary>
    /// The end of the secret of a client that reads binary frames and compressed messages. Earlier versions take it for random bytes, as with the
    /// downgrade signal of TLS 1.3. A server that reads them too adds a byte to its welcome, so both ends know before their first message.
    /// </summary>
    public static ReadOnlySpan<byte> BinaryMark => "binary/1"u8;

    private readonly AesGcm _sending = Derive(secret, serverNonce, isClient), _receiving = Derive(secret, serverNonce, !isClient);
    private long _number;

    /// <summary>The HPKE info with which the client encrypts the secret.</summary>
    public static string Info(PeerId client, PeerId server, NetworkName network) => $"peerpigeon-session/1\n{client}\n{server}\n{network.WireName}";

    /// <returns>It is in the scratch buffer, and valid until the next use of that.</returns>
    public ReadOnlyMemory<byte> Encrypt(ReadOnlySpan<byte> plaintext, ReadOnlySpan<byte> associatedData, ArrayBufferWriter<byte> scratch)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        BinaryPrimitives.WriteInt64BigEndian(nonce, _number++);
        int length = NumberBytes + plaintext.Length + TagBytes;
        Memory<byte> body = scratch.GetMemory(length)[..length];
        nonce[..NumberBytes].CopyTo(body.Span);
        _sending.Encrypt(nonce, plaintext, body.Span[NumberBytes..^TagBytes], body.Span[^TagBytes..], associatedData);
        return body;
    }

    /// <returns>Null if the packet is not authentic.</returns>
    public byte[]? Decrypt(ReadOnlySpan<byte> body, ReadOnlySpan<byte> associatedData = default)
    {
        if (body.Length < NumberBytes + TagBytes)
            return null;
        Span<byte> nonce = stackalloc byte[NonceBytes];
        body[..NumberBytes].CopyTo(nonce);
        var plaintext = new byte[body.Length - NumberBytes - TagBytes];
        try
        {
            _receiving.Decrypt(nonce, body[NumberBytes..^TagBytes], body[^TagBytes..], plaintext, associatedData);
            return plaintext;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _sending.Dispose();
        _receiving.Dispose();
    }

    private static AesGcm Derive(byte[] secret, byte[] serverNonce, bool fromClient) =>
        new(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, SecretBytes, serverNonce, [.. fromClient ? "client"u8 : "server"u8]), TagBytes);
}
