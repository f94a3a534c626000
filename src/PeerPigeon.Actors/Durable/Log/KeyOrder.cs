namespace PeerPigeon.Actors.Durable;

/// <summary>The order of one consumer's waiting jobs for each <see cref="CallOptions.OrderingKey"/>. It keeps 24 bytes for each job.</summary>
internal sealed class KeyOrder
{
    // The rows, sorted by the key, and then by the rank and the index.
    private readonly RowIndex<long> _rows = new();

    public void Add(long key, JobPosition position) => _rows.Add(PlaceOf(key, position), position.Row);

    public void Remove(long key, JobPosition position) => _rows.Remove(PlaceOf(key, position));

    public JobPosition? FirstOf(long key)
    {
        if (_rows.FirstFrom(new RowPosition(key, 0)) is not { Position: var place, Value: var row } || place.Sequence != key)
            return null;
        return new JobPosition(place.Row / LogSegment.MaxEntries, row, (int)(place.Row % LogSegment.MaxEntries));
    }

    private static RowPosition PlaceOf(long key, JobPosition position) => new(key, (position.Rank * LogSegment.MaxEntries) + position.Index);
}
