using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The rule of version 1.1.3, which neither delivers nor forwards a chat whose content is not text.</summary>
internal static class ChatContent
{
    public static bool IsValid(RawJson content) => BeginsWithVisibleAscii(content) || IsText(content) || IsLegacyCiphertext(content);

    // The usual case, which needs no decoding.
    private static bool BeginsWithVisibleAscii(RawJson content) =>
        content.Utf8.Span is [(byte)'"', > (byte)' ' and < 0x7F and not ((byte)'"' or (byte)'\\'), ..];

    private static bool IsText(RawJson content) => content.TryGetString(out string? text) && !string.IsNullOrWhiteSpace(text);

    private static bool IsLegacyCiphertext(RawJson content) =>
        content.TryGetMember("encrypted", out RawJson encrypted) && encrypted.Kind == RawJsonKind.True;
}
