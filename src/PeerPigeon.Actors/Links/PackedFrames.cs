using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>The binary form of a text frame that carries documents (docs/internals/protocol.md, "Compression").</summary>
internal static class PackedFrames
{
    // Neither JSON, nor a session packet, nor a fragment begins with it.
    private const byte Marker = 17;

    public static bool IsPacked(ReadOnlySpan<byte> frame) => frame is [Marker, ..];

    /// <returns>The text itself if it is small, or does not get smaller.</returns>
    public static ReadOnlyMemory<byte> Pack(ReadOnlyMemory<byte> utf8, bool compresses)
    {
        if (utf8.Length < Compression.MinBytes || FramePurpose.OfSent(utf8.Span) != TrafficPurpose.Own)
            return utf8;
        var output = new ArrayBufferWriter<byte>();
        output.Write([Marker]);
        PackedText.Pack(utf8.Span, compresses, output);
        return output.WrittenCount < utf8.Length ? output.WrittenMemory : utf8;
    }

    /// <inheritdoc cref="PackedText.TryUnpack" />
    public static byte[]? TryUnpack(ReadOnlyMemory<byte> frame, int maxBytes) => PackedText.TryUnpack(frame[1..], maxBytes);
}
