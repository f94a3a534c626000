using System.Buffers.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Encrypts and decrypts direct messages in the format of PeerPigeon 1.1.3.</summary>
/// <remarks>
/// It only protects against passive forwarders: keys are exchanged unsigned, so an on-path peer can substitute its own, and the sender is not
/// authenticated. It uses the keys of the <see cref="MessageCipher"/> with a different key derivation hash.
/// </remarks>
/// <param name="keys">This peer's keys.</param>
/// <param name="random">A cryptographically secure random source.</param>
internal sealed class BrowserCipher(MessageCipher keys, Random random)
{
    /// <summary>The key that others are to encrypt with.</summary>
    public string PublicKeyAt(DateTimeOffset now) => LegacyKeyFormat.Of(Base64Url.DecodeFromChars(keys.KeyAt(now).PublicKey));

    /// <summary>Formats a public signing key as 1.1.3 does.</summary>
    /// <param name="key">P-256.</param>
    public static string SigningKeyOf(IPeerKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        // The point is the end of a SubjectPublicKeyInfo.
        return LegacyKeyFormat.Of(Base64Url.DecodeFromChars(key.PublicKey).AsSpan(^CurvePoint.Bytes..));
    }

    /// <summary>Whether the text is a valid encryption key.</summary>
    public static bool IsKey(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= ProtocolLimits.MaxKeyLength && LegacyKeyFormat.TryRead(text, out _);
    }

    /// <summary>Encrypts a direct message for its recipient.</summary>
    /// <param name="recipient">The recipient's public key, as it was received.</param>
    /// <param name="message">The plaintext.</param>
    /// <param name="from">This peer's public signing key in the 1.1.3 format. It is not authenticated.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    /// <returns>Null if <paramref name="recipient"/> is not a valid key.</returns>
    public RawJson? Seal(string recipient, RawJson message, string from, long timestamp) =>
        LegacyEnvelope.Seal(recipient, message, from, timestamp, random);

    /// <summary>Decrypts the content of a direct message.</summary>
    /// <returns>False: it is not encrypted in this way, or not for this peer.</returns>
    public bool TryOpen(RawJson content, out RawJson message) => LegacyEnvelope.TryOpen(content, keys.Agree, out message);
}
