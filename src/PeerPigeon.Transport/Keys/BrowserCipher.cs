using System.Buffers.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Encrypts direct messages as PeerPigeon 1.1.3 does, and opens those of its peers (docs/wire-protocol.md, "Cryptography").</summary>
/// <remarks>
/// It hides what is said from whoever relays it, and no more: keys are exchanged unsigned, so a peer on the way can put its own in place, and nothing
/// says who encrypted. The keys are those of the <see cref="MessageCipher"/>; the hash that makes secrets of them is another.
/// </remarks>
/// <param name="keys">This peer's keys.</param>
/// <param name="random">A source that nobody can guess.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BrowserCipher(MessageCipher keys, Random random)
{
    /// <summary>The key that others are to encrypt with.</summary>
    public string PublicKeyAt(DateTimeOffset now) => BrowserKey.Of(Base64Url.DecodeFromChars(keys.KeyAt(now).PublicKey));

    /// <summary>A key that signs, as 1.1.3 writes it.</summary>
    /// <param name="key">P-256.</param>
    public static string SigningKeyOf(IPeerKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        // The point is the end of a SubjectPublicKeyInfo.
        return BrowserKey.Of(Base64Url.DecodeFromChars(key.PublicKey).AsSpan(^CurvePoint.Bytes..));
    }

    /// <summary>Whether somebody can encrypt with this text.</summary>
    public static bool IsKey(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= ProtocolLimits.MaxKeyLength && BrowserKey.TryRead(text, out _);
    }

    /// <summary>The content of a direct message that its addressee can read.</summary>
    /// <param name="recipient">The addressee's key, as it sent it.</param>
    /// <param name="message">What is said.</param>
    /// <param name="from">The key that this peer signs with, as 1.1.3 writes it. It proves nothing.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    /// <returns>Null: <paramref name="recipient"/> is no key.</returns>
    public RawJson? Seal(string recipient, RawJson message, string from, long timestamp) =>
        BrowserEnvelope.Seal(recipient, message, from, timestamp, random);

    /// <summary>Opens the content of a direct message.</summary>
    /// <returns>False: it is not encrypted in this way, or not for this peer.</returns>
    public bool TryOpen(RawJson content, out RawJson message) => BrowserEnvelope.TryOpen(content, keys.Agree, out message);
}
