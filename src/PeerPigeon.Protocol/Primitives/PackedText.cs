using System.Buffers;
using System.Buffers.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// A binary form of a text that contains base64url, such as JSON with keys and ciphertext (docs/internals/protocol.md, "Compression"). Unpacking
/// restores the exact bytes, so signatures stay valid.
/// </summary>
internal static class PackedText
{
    // A shorter run saves less than its two lengths cost, or is a word that compresses better as it is.
    private const int MinRun = 64;

    private static readonly SearchValues<byte> Alphabet =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"u8);

    /// <summary>Appends the packed form of a text.</summary>
    public static void Pack(ReadOnlySpan<byte> text, bool compresses, ArrayBufferWriter<byte> output)
    {
        var blocks = new ArrayBufferWriter<byte>(text.Length + 16);
        while (!text.IsEmpty)
        {
            (int start, int length) = FindRun(text);
            blocks.WriteBlock(text[..start]);
            blocks.WriteNumber(length / 4 * 3);
            blocks.Advance(Base64Url.DecodeFromUtf8(text.Slice(start, length), blocks.GetSpan(length)));
            text = text[(start + length)..];
        }

        byte[]? compressed = compresses ? Compression.TryCompress(blocks.WrittenSpan) : null;
        output.WriteFlag(compressed is not null);
        output.Write(compressed ?? blocks.WrittenSpan);
    }

    /// <returns>Null if it is malformed, or would exceed <paramref name="maxBytes"/>.</returns>
    public static byte[]? TryUnpack(ReadOnlyMemory<byte> packed, int maxBytes)
    {
        var fields = new BinaryFieldReader(packed);
        if (fields.ReadFlag())
        {
            if (Compression.TryDecompress(fields.Remaining, maxBytes + (2 * BinaryFieldReader.MaxNumberBytes)) is not { } blocks)
                return null;
            fields = new(blocks);
        }

        var text = new ArrayBufferWriter<byte>(Math.Min(maxBytes, Base64Url.GetEncodedLength(fields.Remaining.Length)) + 1);
        while (!fields.HasFailed && !fields.Remaining.IsEmpty)
        {
            ReadOnlyMemory<byte> literal = fields.ReadBlock(), run = fields.ReadBlock();
            int encoded = Base64Url.GetEncodedLength(run.Length);
            if ((long)text.WrittenCount + literal.Length + encoded > maxBytes)
                return null;
            text.Write(literal.Span);
            if (encoded > 0)
                text.Advance(Base64Url.EncodeToUtf8(run.Span, text.GetSpan(encoded)));
        }

        return fields.HasFailed ? null : text.WrittenSpan.ToArray();
    }

    // Whole groups of four characters always encode back to themselves. Without a run, the result is an empty one at the end.
    private static (int Start, int Length) FindRun(ReadOnlySpan<byte> text)
    {
        for (var start = 0; text[start..].IndexOfAny(Alphabet) is >= 0 and var skipped;)
        {
            start += skipped;
            int length = text[start..].IndexOfAnyExcept(Alphabet) is >= 0 and var end ? end : text.Length - start;
            if (length >= MinRun)
                return (start, length - (length % 4));
            start += length;
        }

        return (text.Length, 0);
    }
}
