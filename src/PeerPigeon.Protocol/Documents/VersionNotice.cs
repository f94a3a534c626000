using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>Names a version of an entry, with enough detail for a member to decide whether to fetch it.</summary>
/// <param name="Place">The number of the entry.</param>
/// <param name="Id">The version. In a request, 0 stands for the current versions.</param>
/// <param name="Size">The bytes that it takes in a store, with its parts.</param>
/// <param name="IsExempt">Whether a full store may still accept it: it is a deletion, or belongs to a durable message.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct VersionNotice(ulong Place, ulong Id, int Size = 0, bool IsExempt = false)
{
    /// <summary>Notices in one message at most.</summary>
    public const int MaxCount = 1024;

    /// <summary>The length of one notice in base64url, rounded up.</summary>
    public const int TextBytes = 27;

    private const int Bytes = 20;

    public static string Write(ImmutableArray<VersionNotice> notices)
    {
        byte[] bytes = new byte[notices.Length * Bytes];
        for (var i = 0; i < notices.Length; i++)
        {
            Span<byte> one = bytes.AsSpan(i * Bytes);
            BinaryPrimitives.WriteUInt64BigEndian(one, notices[i].Place);
            BinaryPrimitives.WriteUInt64BigEndian(one[8..], notices[i].Id);
            BinaryPrimitives.WriteInt32BigEndian(one[16..], notices[i].Size | (notices[i].IsExempt ? int.MinValue : 0));
        }

        return Base64Url.EncodeToString(bytes);
    }

    public static bool TryRead(RawJson json, out ImmutableArray<VersionNotice> notices)
    {
        notices = [];
        if (json.IsAbsent)
            return true;
        if (!json.TryGetString(out string? text) || !Base64Url.IsValid(text, out int length) || length % Bytes != 0 || length > MaxCount * Bytes)
            return false;
        notices = [.. Base64Url.DecodeFromChars(text).Chunk(Bytes).Select(Read)];
        return true;
    }

    private static VersionNotice Read(byte[] bytes)
    {
        int size = BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(16));
        return new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(8)), size & int.MaxValue, size < 0);
    }
}
