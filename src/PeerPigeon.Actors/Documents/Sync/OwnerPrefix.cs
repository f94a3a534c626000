using System.Buffers.Binary;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The first eight bytes of a peer id, which represent an owner in lists such as <see cref="DocumentMessage.Without"/>.</summary>
internal static class OwnerPrefix
{
    public static ulong Of(PeerId owner)
    {
        Span<byte> bytes = stackalloc byte[PeerId.ByteLength];
        owner.CopyTo(bytes);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes);
    }

    /// <summary>Whether the owner of a version is in a sorted list of prefixes.</summary>
    public static bool IsListed(EntryHead head, ImmutableArray<ulong> owners) =>
        !owners.IsEmpty && head.Owner is { } owner && owners.BinarySearch(Of(owner)) >= 0;
}
