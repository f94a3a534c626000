using System.Buffers.Binary;
using System.Security.Cryptography;

namespace PeerPigeon.Core;

/// <summary>A two-level Merkle tree with which two peers find the leaves whose entries differ. Hashes are computed lazily.</summary>
/// <param name="inLeaf">The numbers and versions in a leaf, in the same order at every peer.</param>
internal sealed class HashTree(Func<int, IReadOnlyList<(ulong Number, ulong Version)>> inLeaf)
{
    public const int Width = 64, Leaves = Width * Width;

    private readonly ulong[] _leafHashes = new ulong[Leaves];
    private readonly ulong[] _branchHashes = new ulong[Width];

    // For each branch, a bit for each leaf whose hash is current.
    private readonly ulong[] _current = new ulong[Width];

    /// <summary>The content of a leaf has changed.</summary>
    public void Invalidate(int leaf) => _current[leaf / Width] &= ~(1UL << (leaf % Width));

    public IReadOnlyList<ulong> Branches()
    {
        for (var branch = 0; branch < Width; branch++)
            Update(branch);
        return [.. _branchHashes];
    }

    public IReadOnlyList<ulong> LeavesOf(int branch)
    {
        Update(branch);
        return _leafHashes[(branch * Width)..((branch + 1) * Width)];
    }

    private void Update(int branch)
    {
        if (_current[branch] == ulong.MaxValue)
            return;
        Span<ulong> leaves = _leafHashes.AsSpan(branch * Width, Width);
        for (var i = 0; i < Width; i++)
        {
            if ((_current[branch] & (1UL << i)) == 0)
                leaves[i] = inLeaf((branch * Width) + i) is { Count: > 0 } held ? HashOf([.. held.SelectMany(Both)]) : 0;
        }

        _branchHashes[branch] = leaves.ContainsAnyExcept(0UL) ? HashOf(leaves) : 0;
        _current[branch] = ulong.MaxValue;

        static ulong[] Both((ulong Number, ulong Version) entry) => [entry.Number, entry.Version];
    }

    private static ulong HashOf(ReadOnlySpan<ulong> numbers)
    {
        byte[] bytes = new byte[numbers.Length * sizeof(ulong)];
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), numbers[i]);
        return BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(bytes));
    }
}
