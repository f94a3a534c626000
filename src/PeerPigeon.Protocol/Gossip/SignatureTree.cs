using System.Buffers;
using System.Buffers.Text;
using System.Numerics;
using System.Security.Cryptography;

namespace PeerPigeon.Protocol;

/// <summary>A Merkle tree for batch signing: one signature covers the root, and each frame carries its inclusion proof.</summary>
/// <remarks>
/// <code>
/// leaf = H(0x00 GossipFrame.SignedBytes)      node = H(0x01 left right)      H = first 16 bytes of SHA-256
/// signed: "peerpigeon-frames/1" root          fields as in GossipFrame.SignedBytes
/// </code>
/// The leaves are padded to a power of two with 16 zero bytes each. Forging a frame for a leaf is as hard as breaking AES-128. Only the origin could
/// produce a collision, and it would then have signed both frames.
/// </remarks>
internal sealed class SignatureTree
{
    /// <summary>Frames that one signature can cover.</summary>
    public const int MostFrames = 256;

    internal const int NodeBytes = 16;

    // The root is node 1, and node n has the children 2n and 2n + 1.
    private readonly byte[] _nodes;
    private readonly int _leaves;

    /// <summary>The tree over these frames, in this order.</summary>
    /// <param name="frames">2 to <see cref="MostFrames"/>, unsigned.</param>
    public SignatureTree(IReadOnlyList<GossipFrame> frames)
    {
        ArgumentNullException.ThrowIfNull(frames);
        ArgumentOutOfRangeException.ThrowIfLessThan(frames.Count, 2, nameof(frames));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(frames.Count, MostFrames, nameof(frames));
        _leaves = (int)BitOperations.RoundUpToPowerOf2((uint)frames.Count);
        _nodes = new byte[2 * _leaves * NodeBytes];
        for (var leaf = 0; leaf < frames.Count; leaf++)
            HashLeaf(frames[leaf], Node(_leaves + leaf));
        for (int node = _leaves - 1; node > 0; node--)
            HashNode(Node(2 * node), Node((2 * node) + 1), Node(node));
    }

    /// <summary>The bytes that the shared signature covers.</summary>
    public byte[] SignedBytes() => SignedBytes(Node(1));

    /// <summary>Returns the inclusion proof of a frame.</summary>
    /// <param name="leaf">The frame's index in the list.</param>
    public TreePlace PlaceOf(int leaf)
    {
        var path = new byte[BitOperations.Log2((uint)_leaves) * NodeBytes];
        var length = 0;
        for (int node = _leaves + leaf; node > 1; node /= 2, length += NodeBytes)
            Node(node ^ 1).CopyTo(path.AsSpan(length));
        return new(leaf, Base64Url.EncodeToString(path));
    }

    internal static byte[] SignedBytes(ReadOnlySpan<byte> root)
    {
        var output = new ArrayBufferWriter<byte>(64);
        SignedFields.Append(output, "peerpigeon-frames/1"u8);
        SignedFields.Append(output, root);
        return output.WrittenSpan.ToArray();
    }

    internal static void HashLeaf(GossipFrame frame, Span<byte> node)
    {
        var output = new ArrayBufferWriter<byte>(GossipFrame.UsualSignedBytes);
        output.Write<byte>([0x00]);
        frame.WriteSignedBytes(output);
        Hash(output.WrittenSpan, node);
    }

    internal static void HashNode(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, Span<byte> node)
    {
        Span<byte> both = stackalloc byte[1 + (2 * NodeBytes)];
        both[0] = 0x01;
        left.CopyTo(both[1..]);
        right.CopyTo(both[(1 + NodeBytes)..]);
        Hash(both, node);
    }

    private static void Hash(ReadOnlySpan<byte> bytes, Span<byte> node)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        ThreadSha256.Hash(bytes, hash);
        hash[..NodeBytes].CopyTo(node);
    }

    private Span<byte> Node(int index) => _nodes.AsSpan(index * NodeBytes, NodeBytes);
}
