using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Generates random integers from a <see cref="RandomFill"/>.</summary>
internal static class RandomFillExtensions
{
    public static uint NextUInt32(this RandomFill random)
    {
        Span<byte> bytes = stackalloc byte[4];
        random(bytes);
        return BinaryPrimitives.ReadUInt32BigEndian(bytes);
    }
}
