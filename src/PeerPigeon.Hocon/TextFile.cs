using System.Text;

namespace PeerPigeon.Hocon;

/// <summary>
/// Reads text as UTF-8, or in the encoding of its byte-order mark. Anything else is refused, because decoding it would silently change names and
/// secrets.
/// </summary>
internal static class TextFile
{
    /// <summary>Follows the place of a character that <see cref="IndexOfInvalid"/> has found.</summary>
    public const string Invalid = "is not UTF-8 text; save it as UTF-8";

    // An invalid byte becomes a noncharacter, so that the error can name its line.
    private static readonly Encoding Utf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback("\uffff"));

    public static StreamReader OpenReader(Stream bytes) =>
        new(bytes, Utf8, detectEncodingFromByteOrderMarks: true, bufferSize: 64 * 1024, leaveOpen: true);

    public static int IndexOfInvalid(ReadOnlySpan<char> text) => text.IndexOfAny('\uffff', '\0');

    /// <summary>Returns the whole text, without the byte-order mark.</summary>
    /// <exception cref="HoconParserException">The file is not text, or is too long.</exception>
    public static string Read(string path)
    {
        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return Read(file, HoconLimits.MaxTextLength);
    }

    /// <inheritdoc cref="Read(string)" />
    public static string Read(Stream bytes, int maxLength)
    {
        using StreamReader reader = OpenReader(bytes);
        StringBuilder whole = new();
        Span<char> chunk = new char[16 * 1024];
        while (reader.Read(chunk) is > 0 and var count)       // a pipe does not say how long it is
        {
            if (whole.Append(chunk[..count]).Length > maxLength)
                throw new HoconParserException(new(1, 1), HoconParser.Limit("the file is longer than", maxLength, "characters; split it"));
        }

        string text = whole.ToString();
        int invalid = IndexOfInvalid(text);
        return invalid < 0 ? text : throw new HoconParserException(HoconPosition.Of(text[..invalid], int.MaxValue), $"the file {Invalid}");
    }
}
