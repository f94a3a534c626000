using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Writes an entry of a segment as its difference from the previous entry.</summary>
/// <remarks>
/// An entry is its length, followed by pairs until that is reached: the number of bytes that equal the previous entry's at the same offset, and a
/// block of other bytes. Consecutive messages differ in little but their ids and their ciphertext, so nothing more elaborate pays.
/// </remarks>
internal static class DeltaEncoding
{
    /// <summary>The bounds of a segment. Damage and slow lines act on it as a whole.</summary>
    public const int MaxEntries = 64, MaxBytes = 4096;

    // A shorter match saves nothing, and a longer difference is ciphertext.
    private const int MinMatch = 4, MaxSearch = 24;

    public static void WriteDelta(this ArrayBufferWriter<byte> output, ReadOnlySpan<byte> entry, ReadOnlySpan<byte> previous)
    {
        output.WriteNumber(entry.Length);
        while (!entry.IsEmpty)
        {
            int equal = entry.CommonPrefixLength(previous);
            int end = equal + CountDifferent(entry[equal..], previous[equal..]);
            output.WriteNumber(equal);
            output.WriteBlock(entry[equal..end]);
            entry = entry[end..];
            previous = previous[Math.Min(end, previous.Length)..];
        }
    }

    /// <returns>Null if it is malformed.</returns>
    public static byte[]? ReadDelta(this ref BinaryFieldReader fields, ReadOnlySpan<byte> previous)
    {
        var entry = new byte[fields.ReadNumber(MaxBytes)];
        for (Span<byte> rest = entry; !rest.IsEmpty && !fields.HasFailed;)
        {
            var equal = (int)fields.ReadNumber(Math.Min(rest.Length, previous.Length));
            ReadOnlySpan<byte> different = fields.ReadBytes(fields.ReadNumber(rest.Length - equal)).Span;
            previous[..equal].CopyTo(rest);
            different.CopyTo(rest[equal..]);

            int end = equal + different.Length;
            rest = rest[end..];
            previous = previous[Math.Min(end, previous.Length)..];
        }

        return fields.HasFailed ? null : entry;
    }

    private static int CountDifferent(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> previous)
    {
        int last = Math.Min(MaxSearch, Math.Min(entry.Length, previous.Length) - MinMatch);
        for (var at = 1; at <= last; at++)
        {
            if (entry[at] == previous[at] && entry.Slice(at, MinMatch).SequenceEqual(previous.Slice(at, MinMatch)))
                return at;
        }

        return entry.Length;
    }
}
