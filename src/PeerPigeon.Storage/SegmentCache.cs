using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The rows of a <see cref="SegmentTable"/> that were used last. A message usually ends soon after its insertion.</summary>
internal sealed class SegmentCache
{
    private const int MaxRows = 64;

    private readonly List<(long First, long Last, SegmentRow Row)> _rows = [];      // the oldest first
    private NetworkName? _network;

    /// <summary>No row has this number or a higher one.</summary>
    public long End { get; set; } = long.MaxValue;

    /// <summary>Call it before any other member. The cache holds one network at a time.</summary>
    public void Select(NetworkName network)
    {
        if (_network != network)
            Clear();
        _network = network;
    }

    public SegmentRow? Find(long number)
    {
        foreach ((long first, long last, SegmentRow row) in _rows)
        {
            if (first <= number && number <= last)
                return row;
        }

        return null;
    }

    /// <summary>Adds an intact row, in place of any with its number.</summary>
    public void Add(SegmentRow row)
    {
        Remove(row.Number);
        if (_rows.Count == MaxRows)
            _rows.RemoveAt(0);
        if (row.Entries is [{ Content.Length: <= SqliteFileOpener.PageBytes }, ..])
            _rows.Add((row.First, row.Number, row));
        End = Math.Max(End, row.Number + 1);
    }

    public void Remove(long number) => _rows.RemoveAll(cached => cached.Last == number);

    public void Clear()
    {
        _rows.Clear();
        End = long.MaxValue;
    }
}
