using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Durable;

/// <summary>A sorted map from positions to small values, without an object for each entry.</summary>
internal sealed class RowIndex<T>
{
    private const int ChunkSize = 256;

    private readonly List<List<Entry>> _chunks = [];
    private long _version;

    public int Count { get; private set; }

    /// <summary>The entries in order, for fast scans. No chunk is empty.</summary>
    public IReadOnlyList<List<Entry>> Chunks => _chunks;

    /// <summary>The first entry of an index that is not empty.</summary>
    public Entry First => _chunks[0][0];

    /// <summary>The last entry of an index that is not empty.</summary>
    public Entry Last => _chunks[^1][^1];

    public void Add(RowPosition position, T value = default!)
    {
        Entry entry = new(position, value);
        (int chunk, int index) = Locate(position);
        if (chunk < _chunks.Count)
            Insert(chunk, index, entry);
        else if (_chunks is [.., { Count: < ChunkSize } last])
            last.Add(entry);
        else
            _chunks.Add([entry]);
        Count++;
        _version++;
    }

    /// <exception cref="InvalidOperationException">There is no such entry.</exception>
    public T Remove(RowPosition position)
    {
        (int chunk, int index) = Locate(position);
        if (At((chunk, index)) is not { } entry || entry.Position != position)
            throw new InvalidOperationException($"the row {position.Row} of a durable message is not in its index");
        List<Entry> entries = _chunks[chunk];
        entries.RemoveAt(index);
        if (entries.Count == 0)
            _chunks.RemoveAt(chunk);
        else if (entries.Count < entries.Capacity / 4)
            entries.TrimExcess();
        Count--;
        _version++;
        return entry.Value;
    }

    public Entry? Find(RowPosition position) => At(Locate(position)) is { } entry && entry.Position == position ? entry : null;

    /// <summary>The value at a position, which is valid until the index changes; a null reference if there is none.</summary>
    public ref T FindValue(RowPosition position)
    {
        (int chunk, int index) = Locate(position);
        if (chunk == _chunks.Count)
            return ref Unsafe.NullRef<T>();
        ref Entry entry = ref CollectionsMarshal.AsSpan(_chunks[chunk])[index];
        return ref entry.Position == position ? ref entry.Value : ref Unsafe.NullRef<T>();
    }

    /// <summary>The first entry that is not before a position.</summary>
    public Entry? FirstFrom(RowPosition position) => At(Locate(position));

    /// <summary>The later entries in order. The index may change meanwhile.</summary>
    public IEnumerable<Entry> After(RowPosition position)
    {
        (int Chunk, int Index) place = Locate(position with { Row = position.Row + 1 });
        while (At(place) is { } entry)
        {
            long version = _version;
            yield return entry;
            bool canStep = version == _version && place.Index + 1 < _chunks[place.Chunk].Count;
            place = canStep ? (place.Chunk, place.Index + 1) : Locate(entry.Position with { Row = entry.Position.Row + 1 });
        }
    }

    public RowPosition? Before(RowPosition position) => Locate(position) switch
    {
        (0, 0) => null,
        (var chunk, 0) => _chunks[chunk - 1][^1].Position,
        var (chunk, index) => _chunks[chunk][index - 1].Position,
    };

    public bool HasSequence(long sequence) => At(Locate(new RowPosition(sequence, 0)))?.Position.Sequence == sequence;

    public IEnumerable<Entry> WithSequence(long sequence) =>
        After(new RowPosition(sequence, 0)).TakeWhile(entry => entry.Position.Sequence == sequence);

    private static int LowerBound<TItem>(List<TItem> sorted, RowPosition position, Func<TItem, RowPosition> positionOf)
    {
        var low = 0;
        int high = sorted.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (positionOf(sorted[middle]) < position)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private void Insert(int chunk, int index, Entry entry)
    {
        List<Entry> entries = _chunks[chunk];
        entries.Insert(index, entry);
        if (entries.Count < 2 * ChunkSize)
            return;
        _chunks[chunk] = entries[..ChunkSize];
        _chunks.Insert(chunk + 1, entries[ChunkSize..]);
    }

    private Entry? At((int Chunk, int Index) place) => place.Chunk < _chunks.Count ? _chunks[place.Chunk][place.Index] : null;

    // Finds the first entry that is not before a position.
    private (int Chunk, int Index) Locate(RowPosition position)
    {
        // Queues change at their ends.
        if (_chunks.Count == 0 || Last.Position < position)
            return (_chunks.Count, 0);
        if (!(First.Position < position))
            return (0, 0);
        int chunk = LowerBound(_chunks, position, static entries => entries[^1].Position);
        return (chunk, LowerBound(_chunks[chunk], position, static entry => entry.Position));
    }

    public record struct Entry(RowPosition Position, T Value)
    {
        // A field, so that it can change in place.
        public T Value = Value;
    }
}
