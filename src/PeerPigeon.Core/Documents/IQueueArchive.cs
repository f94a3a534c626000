using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Reads the heads that are kept only for their deduplication keys. They are not loaded at startup, but found by their tags.</summary>
/// <remarks>Every method waits for a commit that is under way, and throws an <see cref="IOException"/> if it cannot read or meets damage.</remarks>
internal interface IQueueArchive
{
    /// <summary>Why new keys must be refused, and the remedy; null while there is room. Keys must not displace all other data.</summary>
    string? KeyShortage { get; }

    /// <summary>The highest number of a block; 0 if there is none.</summary>
    long ReadLastBlockNumber(NetworkName network);

    /// <summary>The blocks that may have a row with this tag.</summary>
    IReadOnlyList<ArchiveBlock> FindBlocks(NetworkName network, long tag);

    /// <summary>The blocks that end first, in that order and without their rows.</summary>
    IReadOnlyList<ArchiveBlock> ListOldestBlocks(NetworkName network, int limit);

    /// <summary>The blocks above a number, in the order of their numbers. A damaged one has no rows.</summary>
    IReadOnlyList<ArchiveBlock> ReadBlocks(NetworkName network, long after, int limit);
}

/// <summary>Rows that are stored and erased together. Writing a block replaces the one with its number.</summary>
/// <param name="Number">Identifies it in its network. No row in it has a higher number.</param>
/// <param name="EraseAt">When its last key ends, in milliseconds since 1970.</param>
/// <param name="Rows">Empty to delete the block.</param>
internal sealed record ArchiveBlock(long Number, long EraseAt, ArchivedRow[] Rows)
{
    public IEnumerable<long> Tags => Rows.Select(row => row.IdTag).Concat(Rows.Select(row => row.KeyTag)).Distinct();
}

/// <summary>The number and the head of a former <see cref="QueueRow"/>, and the two tags that find it. Tags need not be unique.</summary>
internal readonly record struct ArchivedRow(long Number, long IdTag, long KeyTag, ReadOnlyMemory<byte> Head);
