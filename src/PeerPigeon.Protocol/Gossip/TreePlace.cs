using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Protocol;

/// <summary>A frame's Merkle inclusion proof in a <see cref="SignatureTree"/>.</summary>
/// <param name="Leaf">The leaf index, from 0.</param>
/// <param name="Path">The sibling hashes from the leaf to the root, in base64url.</param>
internal sealed record TreePlace(int Leaf, string Path)
{
    // More levels than current trees have, so that larger future trees are accepted.
    private const int MaxLevels = 16;

    /// <summary>Longest path that is read, in characters.</summary>
    internal const int MaxPathLength = (((MaxLevels * SignatureTree.NodeBytes) + 2) / 3) * 4;

    /// <summary>Computes the bytes that the signature must cover if this frame is in the tree; false if the proof is malformed.</summary>
    public bool TryGetSignedBytes(GossipFrame frame, [NotNullWhen(true)] out byte[]? covered)
    {
        ArgumentNullException.ThrowIfNull(frame);
        covered = null;
        Span<byte> path = stackalloc byte[MaxLevels * SignatureTree.NodeBytes];
        if (Base64Url.DecodeFromChars(Path, path, out _, out int length) != OperationStatus.Done)
            return false;
        (int levels, int rest) = Math.DivRem(length, SignatureTree.NodeBytes);
        if (levels == 0 || rest != 0 || Leaf < 0 || Leaf >> levels != 0)
            return false;

        Span<byte> node = stackalloc byte[SignatureTree.NodeBytes];
        SignatureTree.HashLeaf(frame, node);
        for (int at = 0, place = Leaf; at < length; at += SignatureTree.NodeBytes, place /= 2)
        {
            ReadOnlySpan<byte> beside = path.Slice(at, SignatureTree.NodeBytes);
            if (place % 2 == 0)
                SignatureTree.HashNode(node, beside, node);
            else
                SignatureTree.HashNode(beside, node, node);
        }

        covered = SignatureTree.SignedBytes(node);
        return true;
    }
}
