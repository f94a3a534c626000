using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The archive of a storage without SQLite.</summary>
internal sealed class MemoryQueueArchive : IQueueArchive
{
    private const int MaxTags = 1 << 21;

    private readonly Dictionary<(NetworkName Network, long Number), ArchiveBlock> _blocks = [];
    private readonly Dictionary<(NetworkName Network, long Tag), ArchiveBlock[]> _byTag = [];

    public string? KeyShortage => _byTag.Count < MaxTags ? null : $"their index in memory has reached {MaxTags} entries; use the built-in storage";

    /// <summary>The rows of all networks.</summary>
    public IEnumerable<ArchivedRow> Rows => _blocks.Values.SelectMany(block => block.Rows);

    public long ReadLastBlockNumber(NetworkName network) => BlocksOf(network).Select(block => block.Number).DefaultIfEmpty().Max();

    public IReadOnlyList<ArchiveBlock> FindBlocks(NetworkName network, long tag) => _byTag.GetValueOrDefault((network, tag), []);

    public IReadOnlyList<ArchiveBlock> ListOldestBlocks(NetworkName network, int limit) =>
        [.. BlocksOf(network).OrderBy(block => (block.EraseAt, block.Number)).Take(limit).Select(block => block with { Rows = [] })];

    public IReadOnlyList<ArchiveBlock> ReadBlocks(NetworkName network, long after, int limit) =>
        [.. BlocksOf(network).Where(block => block.Number > after).OrderBy(block => block.Number).Take(limit)];

    /// <returns>The rows of the block that it replaces.</returns>
    public IReadOnlyList<ArchivedRow> Write(NetworkName network, ArchiveBlock block)
    {
        _blocks.Remove((network, block.Number), out ArchiveBlock? replaced);
        foreach (long tag in replaced?.Tags ?? [])
        {
            _byTag.Remove((network, tag), out ArchiveBlock[]? tagged);
            if (tagged!.Length > 1)
                _byTag[(network, tag)] = Array.FindAll(tagged, other => other.Number != block.Number);
        }

        if (block.Rows.Length > 0)
            _blocks[(network, block.Number)] = block;
        foreach (long tag in block.Tags)
            _byTag[(network, tag)] = [.. FindBlocks(network, tag), block];
        return replaced?.Rows ?? [];
    }

    public MemoryQueueArchive Copy()
    {
        MemoryQueueArchive copy = new();
        foreach (((NetworkName network, _), ArchiveBlock block) in _blocks)
            copy.Write(network, block);
        return copy;
    }

    private IEnumerable<ArchiveBlock> BlocksOf(NetworkName network) =>
        _blocks.Where(block => block.Key.Network == network).Select(block => block.Value);
}
