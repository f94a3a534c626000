using System.Buffers;
using System.IO.Compression;

namespace PeerPigeon.Protocol;

/// <summary>Compresses single messages with Brotli (docs/internals/protocol.md, "Compression"). No state is shared between messages.</summary>
internal static class Compression
{
    /// <summary>Smaller messages share a packet with their headers anyway.</summary>
    public const int MinBytes = 1024;

    // Bounds the memory and time that a sender can cause with each byte that it sends.
    private const int MaxRatio = 64;

    // Higher qualities cost several times the time for a few percent. The window covers the largest message.
    private const int Quality = 4, WindowBits = 20;

    private const int SampleBytes = 16 * 1024;

    /// <returns>Null unless it saves at least a tenth.</returns>
    public static byte[]? TryCompress(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < MinBytes || (bytes.Length > 4 * SampleBytes && TryCompress(bytes.Slice(bytes.Length / 2, SampleBytes)) is null))
            return null;
        int limit = bytes.Length - (bytes.Length / 10);
        var output = new ArrayBufferWriter<byte>(limit + BinaryFieldReader.MaxNumberBytes);
        output.WriteNumber(bytes.Length);
        if (!BrotliEncoder.TryCompress(bytes, output.GetSpan(limit)[..limit], out int written, Quality, WindowBits))
            return null;
        output.Advance(written);
        var padded = new byte[Math.Max(output.WrittenCount, (bytes.Length + MaxRatio - 1) / MaxRatio)];
        output.WrittenSpan.CopyTo(padded);
        return padded;
    }

    /// <returns>Null if it is malformed, or would exceed <paramref name="maxBytes"/>.</returns>
    public static byte[]? TryDecompress(ReadOnlyMemory<byte> compressed, int maxBytes)
    {
        var fields = new BinaryFieldReader(compressed);
        long length = fields.ReadNumber(Math.Min(maxBytes, (long)MaxRatio * compressed.Length));
        if (fields.HasFailed)
            return null;
        var bytes = new byte[length];
        using var decoder = default(BrotliDecoder);
        return decoder.Decompress(fields.Remaining.Span, bytes, out _, out int written) == OperationStatus.Done && written == length ? bytes : null;
    }
}
