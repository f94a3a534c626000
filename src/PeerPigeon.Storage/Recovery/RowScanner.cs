using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using static PeerPigeon.Storage.SqliteFileOpener;

namespace PeerPigeon.Storage;

/// <summary>Decodes the rows in every page of a database, by SQLite's file format (https://www.sqlite.org/fileformat2.html).</summary>
/// <remarks>
/// A query stops at the first damaged page, and cannot reach the rows below a damaged interior page or schema. This scan needs neither. It does not
/// know which table a row belongs to, and may return garbage, so the caller verifies each row.
/// </remarks>
internal sealed class RowScanner(DatabasePages pages)
{
    /// <summary>The largest rows without an overflow page, in a table without rowids and in one with them.</summary>
    public const int MaxIndexLocal = ((PageBytes - 12) * 64 / 255) - 23, MaxTableLocal = PageBytes - 35;

    private const byte IndexInterior = 2, IndexLeaf = 10, TableLeaf = 13;
    private const int MaxRowBytes = 64 << 20, MaxColumns = 16, OverflowBytes = PageBytes - sizeof(uint);
    private const int MinLocal = ((PageBytes - 12) * 32 / 255) - 23;

    /// <summary>The rows, the most recently written first. A value is null, a long, a string or a byte array.</summary>
    public IEnumerable<(bool HasRowid, object?[] Values)> Scan()
    {
        FreePages free = new(pages);
        foreach ((uint number, byte[] page) in pages.NewestFirst())
        {
            // A table without rowids is stored like an index, which also has rows in its interior pages.
            if (page[0] is not (IndexInterior or IndexLeaf or TableLeaf) || free.Contains(number))
                continue;
            int first = page[0] == IndexInterior ? 12 : 8, end = Math.Min(first + (2 * ShortAt(page, 3)), PageBytes);
            for (int pointer = first; pointer < end; pointer += 2)
            {
                if (ShortAt(page, pointer) is var cell and < PageBytes && Decode(ReadPayload(page[0], page.AsSpan(cell))) is { } values)
                    yield return (page[0] == TableLeaf, values);
            }
        }
    }

    private static int ShortAt(byte[] page, int position) => BinaryPrimitives.ReadUInt16BigEndian(page.AsSpan(position));

    private static bool TryReadNumber(ref ReadOnlySpan<byte> bytes, out long number)
    {
        number = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            number = i == 8 ? (number << 8) | bytes[i] : (number << 7) | (bytes[i] & 0x7fL);
            if (i == 8 || bytes[i] < 0x80)
            {
                bytes = bytes[(i + 1)..];
                return true;
            }
        }

        return false;
    }

    private static object?[]? Decode(ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> types = payload;
        if (!TryReadNumber(ref types, out long headerBytes) || headerBytes < payload.Length - types.Length || headerBytes > payload.Length)
            return null;
        ReadOnlySpan<byte> rest = payload[(int)headerBytes..];
        List<object?> values = [];
        for (types = types[..^rest.Length]; !types.IsEmpty;)
        {
            if (!TryReadNumber(ref types, out long type) || type is < 0 or 7 or 10 or 11 || values.Count == MaxColumns)
                return null;
            long length = type switch { <= 4 => type, 5 => 6, 6 => 8, 8 or 9 => 0, _ => (type - 12) / 2 };
            if (length > rest.Length)
                return null;
            values.Add(ValueOf(type, rest[..(int)length]));
            rest = rest[(int)length..];
        }

        return [.. values];
    }

    private static object? ValueOf(long type, ReadOnlySpan<byte> bytes) => type switch
    {
        0 => null,
        <= 6 => IntegerOf(bytes),
        8 or 9 => type - 8,
        _ => type % 2 == 0 ? bytes.ToArray() : Encoding.UTF8.GetString(bytes),
    };

    private static long IntegerOf(ReadOnlySpan<byte> bytes)
    {
        long value = (sbyte)bytes[0];
        foreach (byte next in bytes[1..])
            value = (value << 8) | next;
        return value;
    }

    // Returns an empty span if the cell or one of its overflow pages is unusable.
    private ReadOnlySpan<byte> ReadPayload(byte pageType, ReadOnlySpan<byte> cell)
    {
        cell = cell[Math.Min(pageType == IndexInterior ? sizeof(uint) : 0, cell.Length)..];
        if (!TryReadNumber(ref cell, out long total) || total is < 0 or > MaxRowBytes || (pageType == TableLeaf && !TryReadNumber(ref cell, out _)))
            return [];
        int length = (int)total, maxLocal = pageType == TableLeaf ? MaxTableLocal : MaxIndexLocal;
        if (length <= maxLocal)
            return length <= cell.Length ? cell[..length] : [];
        int local = MinLocal + ((length - MinLocal) % OverflowBytes) is var fitting && fitting <= maxLocal ? fitting : MinLocal;
        if (local + sizeof(uint) > cell.Length)
            return [];

        var payload = new ArrayBufferWriter<byte>();
        payload.Write(cell[..local]);
        for (uint next = BinaryPrimitives.ReadUInt32BigEndian(cell[local..]); payload.WrittenCount < length;)
        {
            if (next == 0 || next > pages.Count)
                return [];
            byte[] overflow = pages.ReadOrZeros(next);
            payload.Write(overflow.AsSpan(sizeof(uint), Math.Min(OverflowBytes, length - payload.WrittenCount)));
            next = BinaryPrimitives.ReadUInt32BigEndian(overflow);
        }

        return payload.WrittenSpan;
    }
}
