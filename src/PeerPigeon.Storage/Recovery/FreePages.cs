using System.Buffers.Binary;
using static PeerPigeon.Storage.SqliteFileOpener;

namespace PeerPigeon.Storage;

/// <summary>Finds the free pages of a damaged database. They still contain rows that were deleted, which a salvage must not bring back.</summary>
/// <remarks>The free list names them, and in a file that can shrink, so does the pointer map. Either may be what is damaged.</remarks>
internal sealed class FreePages
{
    private const int FirstTrunkAt = 32, FreeCountAt = 36, MaxPerTrunk = (PageBytes / sizeof(uint)) - 2;
    private const int MapEntryBytes = 5, MapInterval = (PageBytes / MapEntryBytes) + 1;
    private const byte RootPage = 1, FreePage = 2, TreePage = 5;

    private readonly DatabasePages _pages;
    private readonly HashSet<uint> _listed = [];
    private readonly bool _isListComplete, _hasMap;
    private (uint Number, byte[] Content) _map;

    public FreePages(DatabasePages pages)
    {
        _pages = pages;
        _map = (2, pages.ReadOrZeros(2));
        byte[] header = pages.ReadOrZeros(1);
        bool hasHeader = header.AsSpan().StartsWith("SQLite format 3\0"u8);
        _hasMap = hasHeader && NumberAt(header, 52) != 0 || _map.Content is [RootPage, 0, 0, 0, 0, ..];
        for (uint next = hasHeader ? NumberAt(header, FirstTrunkAt) : 0; next > 0 && next <= pages.Count && !_listed.Contains(next);)
        {
            byte[] trunk = pages.ReadOrZeros(next);
            if (NumberAt(trunk, 0) > pages.Count || NumberAt(trunk, 4) > MaxPerTrunk)
                break;
            _listed.Add(next);
            _listed.UnionWith(Enumerable.Range(2, (int)NumberAt(trunk, 4)).Select(index => NumberAt(trunk, index * sizeof(uint))));
            next = NumberAt(trunk, 0);
        }

        _isListComplete = hasHeader && _listed.Count == NumberAt(header, FreeCountAt);
    }

    /// <summary>If the two sources disagree, the page counts as used.</summary>
    public bool Contains(uint page) => MapEntryOf(page) switch
    {
        [FreePage, 0, 0, 0, 0] => !_isListComplete || _listed.Contains(page),
        [RootPage or TreePage, ..] => false,
        _ => _listed.Contains(page),
    };

    private static uint NumberAt(byte[] page, int position) => BinaryPrimitives.ReadUInt32BigEndian(page.AsSpan(position));

    private ReadOnlySpan<byte> MapEntryOf(uint page)
    {
        if (!_hasMap || page < 2 || (page - 2) % MapInterval == 0)
            return [];
        uint number = page - ((page - 2) % MapInterval);
        if (_map.Number != number)
            _map = (number, _pages.ReadOrZeros(number));
        return _map.Content.AsSpan((int)(page - number - 1) * MapEntryBytes, MapEntryBytes);
    }
}
