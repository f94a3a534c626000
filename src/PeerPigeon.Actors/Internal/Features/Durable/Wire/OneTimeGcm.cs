using System.Security.Cryptography;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>AES-256-GCM with a nonce of zeros, for keys that encrypt only one content. It is thread-safe.</summary>
/// <remarks>
/// An <see cref="AesGcm"/> cannot change its key, and creating one costs several times as much as encrypting a small message. Each thread
/// therefore keeps an <see cref="OpenSslGcmContext"/> where that is possible. Both produce the same bytes.
/// </remarks>
internal static class OneTimeGcm
{
    public const int KeyBytes = 32, NonceBytes = 12, TagBytes = 16;

    private static readonly ThreadLocal<OpenSslGcmContext?> Contexts = new(OpenSslGcmContext.TryCreate);

    public static void Encrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> content, Span<byte> encrypted, Span<byte> tag) =>
        Encrypt(Contexts.Value, key, content, encrypted, tag);

    /// <returns>False if the tag is wrong. <paramref name="content"/> then has only zeros.</returns>
    public static bool TryDecrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> tag, Span<byte> content) =>
        TryDecrypt(Contexts.Value, key, encrypted, tag, content);

    /// <param name="context">Null selects <see cref="AesGcm"/>.</param>
    public static void Encrypt(OpenSslGcmContext? context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> content, Span<byte> encrypted, Span<byte> tag)
    {
        if (context is not null)
        {
            context.Encrypt(key, content, encrypted, tag);
            return;
        }

        using AesGcm aes = new(key, TagBytes);
        aes.Encrypt(stackalloc byte[NonceBytes], content, encrypted, tag);
    }

    /// <param name="context">Null selects <see cref="AesGcm"/>.</param>
    public static bool TryDecrypt(
        OpenSslGcmContext? context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> tag, Span<byte> content)
    {
        if (context is not null)
            return context.TryDecrypt(key, encrypted, tag, content);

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
