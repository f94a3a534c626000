using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The head or the body of a <see cref="QueueRow"/>. In a change, empty content deletes it.</summary>
internal readonly record struct RowEntry(long Number, byte[] Content);

/// <summary>Encodes a stored segment: each entry is the distance from the previous number, and its <see cref="DeltaEncoding"/>.</summary>
internal static class RowSegment
{
    /// <summary>Packs as many of the first entries as may share a segment.</summary>
    /// <param name="entries">At least one, in the order of their numbers.</param>
    /// <param name="maxBytes">The size limit of a segment.</param>
    /// <param name="buffer">Is overwritten.</param>
    /// <param name="content">The segment, or the plain content if there is only one entry.</param>
    /// <returns>The number of entries.</returns>
    public static int Pack(ReadOnlySpan<RowEntry> entries, int maxBytes, ArrayBufferWriter<byte> buffer, out byte[] content)
    {
        buffer.ResetWrittenCount();
        RowEntry previous = new(0, []);
        var count = 0;
        var length = 0;
        foreach (RowEntry entry in entries[..Math.Min(entries.Length, DeltaEncoding.MaxEntries)])
        {
            // The first byte of a head is its kind. Damage to messages must not take the outcomes of thousands of others with it.
            if (entry.Content.Length > maxBytes || entry.Content[0] != entries[0].Content[0])
                break;

            buffer.WriteNumber(entry.Number - previous.Number);
            buffer.WriteDelta(entry.Content, previous.Content);
            if (buffer.WrittenCount > maxBytes)
                break;

            previous = entry;
            length = buffer.WrittenCount;
            count++;
        }

        content = count > 1 ? buffer.WrittenSpan[..length].ToArray() : entries[0].Content;
        return Math.Max(count, 1);
    }

    /// <returns>Null if it is malformed.</returns>
    public static RowEntry[]? Unpack(ReadOnlyMemory<byte> segment)
    {
        List<RowEntry> entries = new(DeltaEncoding.MaxEntries / 2);
        RowEntry previous = new(0, []);
        for (var fields = new BinaryFieldReader(segment); !fields.Remaining.IsEmpty;)
        {
            long number = previous.Number + fields.ReadNumber();
            if (fields.ReadDelta(previous.Content) is not { } content)
                return null;

            previous = new RowEntry(number, content);
            entries.Add(previous);
        }

        return [.. entries];
    }
}
