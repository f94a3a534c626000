using System.Buffers.Binary;
using System.Numerics;
using PeerPigeon.Core;

namespace PeerPigeon.Storage;

/// <summary>A row of a <see cref="SegmentTable"/>.</summary>
/// <param name="Number">That of its last entry.</param>
/// <param name="Entries">Null if the row is damaged, and empty if it is large and was not read.</param>
internal sealed record SegmentRow(long Number, RowEntry[]? Entries)
{
    public bool IsSegment => Entries?.Length > 1;

    public long First => IsSegment ? Entries![0].Number : Number;

    /// <summary>The kind of checksum that matches tells a segment from a single entry.</summary>
    public static SegmentRow Decode(long number, long checksum, byte[] content)
    {
        if (checksum is >= 0 and <= uint.MaxValue && checksum == ChecksumOfSegment(number, content))
            return new SegmentRow(number, RowSegment.Unpack(content));

        return new SegmentRow(number, checksum == DocumentLayout.ChecksumOf(number, content) ? [new RowEntry(number, content)] : null);
    }

    /// <summary>CRC-32C of the number, in little-endian order, and the content. Segments are rewritten often, and SHA-256 is far slower.</summary>
    public static long ChecksumOfSegment(long number, ReadOnlySpan<byte> content)
    {
        uint crc = BitOperations.Crc32C(uint.MaxValue, unchecked((ulong)number));
        for (; content.Length >= sizeof(ulong); content = content[sizeof(ulong)..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(content));
        foreach (byte last in content)
            crc = BitOperations.Crc32C(crc, last);
        return ~crc;
    }
}
