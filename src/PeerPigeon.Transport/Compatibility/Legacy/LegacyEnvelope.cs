using System.Buffers.Text;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The encrypted message format of PeerPigeon 1.1.3: ECDH with an ephemeral key pair, then AES-256-GCM.</summary>
internal static class LegacyEnvelope
{
    private const int NonceBytes = 12, TagBytes = 16;

    /// <summary>Encrypts a message.</summary>
    /// <param name="recipient">The recipient's public key: <see cref="LegacyKeyFormat"/>.</param>
    /// <param name="message">The plaintext.</param>
    /// <param name="from">The sender's public signing key. It is not authenticated.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    /// <param name="random">A cryptographically secure random source.</param>
    /// <param name="group">The group that it is for; null: one peer.</param>
    /// <returns>Null if <paramref name="recipient"/> is not a valid key.</returns>
    public static RawJson? Seal(string recipient, RawJson message, string from, long timestamp, Random random, string? group = null)
    {
        using ECDiffieHellman pair = EncryptionKey.NewPair(random);
        if (!LegacyKeyFormat.TryRead(recipient, out byte[]? point) || !CurvePoint.TryAgree(pair, point, out byte[]? agreed))
            return null;
        byte[] nonce = new byte[NonceBytes], number = new byte[8], encrypted = new byte[message.Utf8.Length + TagBytes];
        random.NextBytes(nonce);
        random.NextBytes(number);
        using AesGcm cipher = new(SHA256.HashData(agreed), TagBytes);
        cipher.Encrypt(nonce, message.Utf8.Span, encrypted.AsSpan(..^TagBytes), encrypted.AsSpan(^TagBytes..));
        JObject envelope = new() { ["encrypted"] = true };
        if (group is not null)
        {
            envelope["group"] = true;
            envelope["groupId"] = group;
        }

        envelope["data"] = new JObject
        {
            ["ciphertext"] = Base64Url.EncodeToString(encrypted),
            ["iv"] = Base64Url.EncodeToString(nonce),
            ["sender"] = LegacyKeyFormat.Of(CurvePoint.Of(pair)),
            ["timestamp"] = timestamp,
        };
        envelope["from"] = from;
        envelope["nonce"] = Convert.ToHexStringLower(number);
        envelope["timestamp"] = timestamp;
        return RawJson.From(envelope);
    }

    /// <summary>Decrypts a message.</summary>
    /// <param name="content">The received envelope.</param>
    /// <param name="agree">Returns the ECDH shared secret of each local key with the sender's point.</param>
    /// <param name="message">The plaintext.</param>
    /// <returns>False: it has another form, or is not for these keys.</returns>
    public static bool TryOpen(RawJson content, Func<byte[], IEnumerable<byte[]>> agree, out RawJson message)
    {
        message = default;
        if (!content.TryGetMember("encrypted", out RawJson encrypted) || encrypted.Kind != RawJsonKind.True
            || !content.TryGetMember("data", out RawJson data)
            || data.StringField("sender") is not { } sender || !LegacyKeyFormat.TryRead(sender, out byte[]? point)
            || data.Base64UrlField("iv") is not { Length: NonceBytes } nonce
            || data.Base64UrlField("ciphertext") is not { Length: >= TagBytes } sealedBytes)
            return false;
        foreach (byte[] secret in agree(point))
        {
            byte[] opened = new byte[sealedBytes.Length - TagBytes];
            using AesGcm cipher = new(SHA256.HashData(secret), TagBytes);
            try
            {
                cipher.Decrypt(nonce, sealedBytes.AsSpan(..^TagBytes), sealedBytes.AsSpan(^TagBytes..), opened);
                return RawJson.TryParse(opened, ProtocolLimits.Default, out message, out _);
            }
            catch (AuthenticationTagMismatchException)
            {
                // It was encrypted for an older local key, or for another peer.
            }
        }

        return false;
    }
}
