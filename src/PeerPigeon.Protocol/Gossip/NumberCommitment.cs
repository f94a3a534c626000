using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>Extends a frame's signature to the digits that a double does not hold (docs/internals/protocol.md, "Exact numbers").</summary>
/// <remarks>
/// Older versions verify a hash of the content in which numbers are doubles, so that hash cannot change, and a forwarder could remove a second
/// signature unnoticed. The id is signed, though: such a frame's id is a fixed prefix and a hash of those numbers.
/// </remarks>
internal static class NumberCommitment
{
    // Long enough that a random id has it once in 2^48 frames.
    private static ReadOnlySpan<byte> Prefix => [0xe8, 0xac, 0x7d, 0x19, 0x17, 0x50];

    /// <summary>The id of a frame with this content; the salt itself if a double holds every number.</summary>
    public static FrameId IdOf(RawJson content, FrameId salt)
    {
        if (ExactNumbers.BeyondDouble(content) is not { } numbers)
            return salt;
        byte[] id = [.. Prefix, .. SHA256.HashData(Encoding.ASCII.GetBytes($"{salt},{numbers}"))];
        return FrameId.FromBytes(id.AsSpan(0, FrameId.ByteLength));
    }

    /// <summary>Whether the id commits to numbers.</summary>
    public static bool IsIn(FrameId id)
    {
        Span<byte> bytes = stackalloc byte[FrameId.ByteLength];
        id.CopyTo(bytes);
        return bytes.StartsWith(Prefix);
    }
}
