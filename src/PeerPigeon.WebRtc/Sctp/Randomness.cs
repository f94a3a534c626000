using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Generates random integers from a <see cref="RandomFill"/>.</summary>
internal static class Randomness
{
    public static uint Draw(this RandomFill random)
    {
        Span<byte> bytes = stackalloc byte[4];
        random(bytes);
        return BinaryPrimitives.ReadUInt32BigEndian(bytes);
    }
}
