using System.Security.Cryptography;

namespace PeerPigeon.Actors.Durable;

/// <summary>AES-256-GCM with a nonce of zeros, for keys that encrypt only one content. It is thread-safe.</summary>
internal static class OneTimeGcm
{
    public const int KeyBytes = 32, NonceBytes = 12, TagBytes = 16;

    public static void Encrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> content, Span<byte> encrypted, Span<byte> tag)
    {
        using AesGcm aes = new(key, TagBytes);
        aes.Encrypt(stackalloc byte[NonceBytes], content, encrypted, tag);
    }

    /// <returns>False if the tag is wrong. <paramref name="content"/> then has only zeros.</returns>
    public static bool TryDecrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> tag, Span<byte> content)
    {
        using AesGcm aes = new(key, TagBytes);
        try
        {
            aes.Decrypt(stackalloc byte[NonceBytes], encrypted, tag, content);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }
}
