using System.Buffers.Text;

namespace PeerPigeon.Protocol;

/// <summary>Encodes a gossip frame for forwarding: updates <c>ttl</c>, appends an id to <c>path</c>, and copies all other bytes.</summary>
internal static class ForwardedFrame
{
    /// <param name="source">The frame as received.</param>
    /// <param name="ttl">The location of its <c>ttl</c>.</param>
    /// <param name="hopsLeft">The new <c>ttl</c>.</param>
    /// <param name="path">The location of its <c>path</c>.</param>
    /// <param name="isPathEmpty">Whether the path is empty.</param>
    /// <param name="self">The forwarding peer.</param>
    public static byte[] Encode(ReadOnlySpan<byte> source, JsonSlice ttl, int hopsLeft, JsonSlice path, bool isPathEmpty, PeerId self)
    {
        // There are two edits: the TTL, and an insertion before the path's closing bracket. They are applied in the order of their positions.
        int ttlLength = hopsLeft < 10 ? 1 : hopsLeft < 100 ? 2 : CountDigits(hopsLeft);
        int insertLength = PeerId.TextLength + (isPathEmpty ? 2 : 3), insertAt = path.End - 1;
        byte[] output = GC.AllocateUninitializedArray<byte>(source.Length - ttl.Length + ttlLength + insertLength);
        if (ttl.Start < insertAt)
        {
            int written = Copy(source[..ttl.Start], output, 0);
            written = WriteTtl(hopsLeft, output, written);
            written = Copy(source[ttl.End..insertAt], output, written);
            written = WriteSelf(self, isPathEmpty, output, written);
            Copy(source[insertAt..], output, written);
        }
        else
        {
            int written = Copy(source[..insertAt], output, 0);
            written = WriteSelf(self, isPathEmpty, output, written);
            written = Copy(source[insertAt..ttl.Start], output, written);
            written = WriteTtl(hopsLeft, output, written);
            Copy(source[ttl.End..], output, written);
        }

        return output;
    }

    private static int Copy(ReadOnlySpan<byte> part, byte[] output, int at)
    {
        part.CopyTo(output.AsSpan(at));
        return at + part.Length;
    }

    private static int WriteTtl(int hopsLeft, byte[] output, int at)
    {
        Utf8Formatter.TryFormat(hopsLeft, output.AsSpan(at), out int length);
        return at + length;
    }

    private static int WriteSelf(PeerId self, bool isPathEmpty, byte[] output, int at)
    {
        if (!isPathEmpty)
            output[at++] = (byte)',';
        output[at++] = (byte)'"';
        self.Format(output.AsSpan(at, PeerId.TextLength));
        at += PeerId.TextLength;
        output[at++] = (byte)'"';
        return at;
    }

    private static int CountDigits(int value)
    {
        var digits = 1;
        for (; value >= 10; value /= 10)
            digits++;
        return digits;
    }
}
