using System.Globalization;
using System.Text;

namespace PeerPigeon.Hocon;

/// <summary>
/// Reads a text file as UTF-8, or in the encoding of its byte-order mark. Other encodings are rejected, because decoding them would silently change
/// names and secrets.
/// </summary>
internal static class TextFile
{
    /// <summary>The maximum file size: enough for the longest text that the parser accepts.</summary>
    public const int MaxBytes = HoconLimits.MaxTextLength * 4;

    private static readonly Encoding[] BomEncodings =
    [
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true),
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),     // before UTF-16, whose mark it begins with
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <summary>Returns the whole text, without the byte-order mark.</summary>
    /// <exception cref="HoconParserException">The file is in another encoding, or too long; the message names line and encoding.</exception>
    public static string Read(string path)
    {
        using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using MemoryStream bytes = new();
        var chunk = new byte[64 * 1024];
        for (int count; (count = file.Read(chunk)) > 0;)       // a pipe does not say how long it is
        {
            bytes.Write(chunk, 0, count);
            if (bytes.Length > MaxBytes)
                throw new HoconParserException(new(1, 1), HoconParser.Limit("the file is longer than", MaxBytes, "bytes; split it"));
        }

        return Decode(bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
    }

    /// <summary>The encoding whose byte-order mark begins the bytes, or null. It throws on invalid input.</summary>
    public static Encoding? EncodingOfMark(ReadOnlySpan<byte> bytes)
    {
        foreach (var encoding in BomEncodings)
        {
            if (bytes.StartsWith(encoding.Preamble))
                return encoding;
        }

        return null;
    }

    internal static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (EncodingOfMark(bytes) is { } encoding)
            return Decode(encoding, bytes[encoding.Preamble.Length..]);

        // ASCII characters in UTF-16 contain a zero byte, which is valid UTF-8 but does not occur in real text.
        var zero = bytes.IndexOf((byte)0);
        return zero < 0
            ? Decode(BomEncodings[0], bytes)
            : throw Fault(bytes, zero, "the file seems to be in UTF-16 without a byte-order mark; save it as UTF-8");
    }

    private static string Decode(Encoding encoding, ReadOnlySpan<byte> bytes)
    {
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            if (encoding is not UTF8Encoding)
                throw new HoconParserException(new(1, 1), $"the file has a {encoding.WebName} byte-order mark but is not valid in that encoding; save it as UTF-8");
            var at = ValidUtf8Length(bytes);
            throw Fault(
                bytes, at, string.Create(
                    CultureInfo.InvariantCulture,
                    $"byte 0x{bytes[at]:X2} is not valid UTF-8; the file seems to be in Windows-1252 (\"ANSI\") or a code page like it; save it as UTF-8"));
        }
    }

    private static int ValidUtf8Length(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        while (Rune.DecodeFromUtf8(bytes[at..], out _, out var length) == System.Buffers.OperationStatus.Done)
            at += length;
        return at;
    }

    private static HoconParserException Fault(ReadOnlySpan<byte> bytes, int at, string fault) =>
        new(HoconPosition.Of(Encoding.UTF8.GetString(bytes[..at]), int.MaxValue), fault);
}
