using System.IO.Compression;
using PeerPigeon.Core;

namespace PeerPigeon.Storage;

/// <summary>The content of an archive block. Its heads repeat the same ids, names and topics, so they are compressed together.</summary>
/// <remarks>
/// Deflate of: count (4 bytes), and for each row: number (8), id tag (8), key tag (8), length (4), head. Numbers are little-endian.
/// </remarks>
internal static class ArchiveCodec
{
    public static byte[] Encode(IReadOnlyList<ArchivedRow> rows)
    {
        using MemoryStream plain = new(rows.Sum(row => row.Head.Length + (4 * sizeof(long))));
        using BinaryWriter writer = new(plain);
        writer.Write(rows.Count);
        foreach (ArchivedRow row in rows)
        {
            writer.Write(row.Number);
            writer.Write(row.IdTag);
            writer.Write(row.KeyTag);
            writer.Write(row.Head.Length);
            writer.Write(row.Head.Span);
        }

        using MemoryStream packed = new();
        using (DeflateStream deflate = new(packed, CompressionLevel.Fastest))
            plain.WriteTo(deflate);
        return packed.ToArray();
    }

    /// <summary>Decodes content whose checksum is correct.</summary>
    public static ArchivedRow[] Decode(byte[] content)
    {
        using DeflateStream inflate = new(new MemoryStream(content), CompressionMode.Decompress);
        using BinaryReader reader = new(new BufferedStream(inflate));
        var rows = new ArchivedRow[reader.ReadInt32()];
        for (var i = 0; i < rows.Length; i++)
            rows[i] = new ArchivedRow(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadBytes(reader.ReadInt32()));
        return rows;
    }
}
