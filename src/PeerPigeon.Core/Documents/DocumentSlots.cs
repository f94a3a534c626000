using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Locates and measures entries. The first 12 bits of a slot's hash select its leaf, in a tree of 64 branches.</summary>
internal static class DocumentSlots
{
    public const int Width = 64, Leaves = Width * Width;

    private const int LeafShift = 64 - 12;

    /// <summary>The number of a slot in the tree. Parts share their document's leaf, so synchronizing that leaf transfers both.</summary>
    public static ulong NumberOf(DocumentSlot slot)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        ThreadSha256.Hash(Encoding.UTF8.GetBytes($"{slot.Key}\n{(int)slot.Kind}\n{slot.Item}"), hash);
        ulong number = BinaryPrimitives.ReadUInt64BigEndian(hash);
        if (slot.Kind != DocumentKind.Part)
            return number;
        ulong document = NumberOf(new(slot.Key, DocumentKind.Document, ""));
        return (document >> LeafShift << LeafShift) | (number & ((1UL << LeafShift) - 1));
    }

    /// <summary>The size of an entry in bytes, including overhead.</summary>
    public static long SizeOf(DocumentEntry entry)
    {
        int names = Encoding.UTF8.GetByteCount(entry.Key.Stored) + Encoding.UTF8.GetByteCount(entry.Item);
        return entry.Value.Utf8.Length + names + StoreBounds.PerRecord;
    }

    /// <summary>The leaf of a number.</summary>
    public static int LeafOf(ulong number) => (int)(number >> LeafShift);
}
