using System.Collections;
using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>The place of a stored message in its queue. A restored sender may repeat a sequence number, so the row breaks ties.</summary>
internal readonly record struct RowPosition(long Sequence, long Row)
{
    public static bool operator <(RowPosition left, RowPosition right) =>
        left.Sequence < right.Sequence || (left.Sequence == right.Sequence && left.Row < right.Row);

    public static bool operator >(RowPosition left, RowPosition right) => right < left;
}

/// <summary>The messages of one queue that are <i>spilled</i>: they wait behind its window, and only their rows describe them.</summary>
/// <remarks>It keeps 24 bytes for each. That finds one by its id or its deduplication key, and expires it, without reading the others.</remarks>
/// <param name="deadlines">The clock of the expiry times.</param>
/// <param name="expire">Gets the row of a message that is due, and must remove it.</param>
internal sealed class QueueTail(Deadlines deadlines, Action<RowPosition> expire)
{
    private const int ChunkSize = 256, FilterBitsPerKey = 16;
    private const uint Never = uint.MaxValue, StrictMark = 1;

    private readonly List<List<Entry>> _chunks = [];

    // A Bloom filter, because most keys are new, and a search for one passes every entry.
    private BitArray _keyFilter = new(0);
    private int _filteredKeys, _lastFound, _strictCount;
    private RowPosition? _firstStrict;
    private Deadline? _sweep;

    public int Count { get; private set; }

    /// <summary>The number of messages with a deduplication key.</summary>
    public int Keys { get; private set; }

    public RowPosition? First => Count == 0 ? null : _chunks[0][0].Position;

    public RowPosition? Last => Count == 0 ? null : _chunks[^1][^1].Position;

    /// <summary>The first message that no later one may overtake.</summary>
    public RowPosition? FirstStrict => _strictCount == 0 ? null : _firstStrict ??= Entries.First(entry => entry.IsStrict).Position;

    private IEnumerable<Entry> Entries => _chunks.SelectMany(chunk => chunk);

    public void Add(RowPosition position, long expires, bool isStrict = false, UInt128 keyHash = default)
    {
        Entry entry = new(position, (uint)Math.Clamp((expires + 999) / 1000, 0, Never), TagOf(keyHash) | (isStrict ? StrictMark : 0));
        (int chunk, int index) = Locate(position);
        if (chunk < _chunks.Count)
            Insert(chunk, index, entry);
        else if (_chunks is [.., { Count: < ChunkSize } last])
            last.Add(entry);
        else
            _chunks.Add([entry]);
        Tally(entry, 1);
        if (isStrict && position < _firstStrict)
            _firstStrict = position;
        if (entry.KeyTag != 0)
            AddToFilter(entry.KeyTag);
        SweepAt(entry.ExpiresAt);
    }

    public void Remove(RowPosition position)
    {
        (int chunk, int index) = Locate(position);
        Tally(_chunks[chunk][index], -1);
        _chunks[chunk].RemoveAt(index);
        if (_chunks[chunk].Count == 0)
            _chunks.RemoveAt(chunk);
        if (position == _firstStrict)
            _firstStrict = null;
        if (Count > 0)
            return;
        deadlines.Cancel(_sweep);
        _sweep = null;
    }

    /// <summary>The expiry with which a message was added. It has whole seconds, so the one in its row is preferred if they agree.</summary>
    public long ExpiryOf(RowPosition position, long stored) =>
        At(Locate(position))!.Value.ExpiresAt is { } expires && Math.Abs(expires - stored) >= 1000 ? expires : stored;

    /// <summary>The later messages in order. The tail may change meanwhile.</summary>
    public IEnumerable<RowPosition> After(RowPosition position)
    {
        while (At(Locate(position with { Row = position.Row + 1 })) is { } next)
            yield return position = next.Position;
    }

    public RowPosition? Before(RowPosition position) => Locate(position) switch
    {
        (0, 0) => null,
        (var chunk, 0) => _chunks[chunk - 1][^1].Position,
        var (chunk, index) => _chunks[chunk][index - 1].Position,
    };

    public IEnumerable<RowPosition> WithSequence(long sequence) => After(new(sequence, 0)).TakeWhile(position => position.Sequence == sequence);

    /// <summary>The messages that may have this deduplication key.</summary>
    public IEnumerable<RowPosition> WithKey(UInt128 keyHash)
    {
        uint tag = TagOf(keyHash);
        if (Keys == 0 || tag == 0 || !_keyFilter[BitOf(tag, 0)] || !_keyFilter[BitOf(tag, 1)] || !_keyFilter[BitOf(tag, 2)])
            yield break;

        // An application that repeats its calls does so in order, so the search starts where the last one succeeded.
        for (int searched = 0, start = _lastFound; searched < _chunks.Count; searched++)
        {
            int chunk = (start + searched) % _chunks.Count;
            for (var index = 0; (index = IndexOf(_chunks[chunk], tag, index)) >= 0; index++)
                yield return _chunks[_lastFound = chunk][index].Position;
        }
    }

    private static int IndexOf(List<Entry> chunk, uint tag, int start)
    {
        Span<Entry> entries = CollectionsMarshal.AsSpan(chunk);
        for (int index = start; index < entries.Length; index++)
        {
            if (entries[index].KeyTag == tag)
                return index;
        }

        return -1;
    }

    private static uint TagOf(UInt128 keyHash) => keyHash == 0 ? 0 : Math.Max((uint)(keyHash & uint.MaxValue) & ~StrictMark, 2);

    private int BitOf(uint tag, uint round) => (int)(((tag >> 1) + (round * (tag * 2_654_435_761UL >> 16))) % (ulong)_keyFilter.Length);

    private void AddToFilter(uint tag)
    {
        if (++_filteredKeys <= _keyFilter.Length / FilterBitsPerKey)
        {
            Set(tag);
            return;
        }

        // Building it again also forgets the keys that have left.
        (_keyFilter, _filteredKeys) = (new((int)Math.Min(2L * Keys * FilterBitsPerKey, int.MaxValue)), Keys);
        foreach (Entry entry in Entries.Where(entry => entry.KeyTag != 0))
            Set(entry.KeyTag);

        void Set(uint key) => _keyFilter[BitOf(key, 0)] = _keyFilter[BitOf(key, 1)] = _keyFilter[BitOf(key, 2)] = true;
    }

    private void Tally(Entry entry, int sign) =>
        (Count, Keys, _strictCount) = (Count + sign, Keys + (entry.KeyTag != 0 ? sign : 0), _strictCount + (entry.IsStrict ? sign : 0));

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
        int chunk = LowerBound(_chunks, position, static entries => entries[^1].Position);
        return (chunk, chunk < _chunks.Count ? LowerBound(_chunks[chunk], position, static entry => entry.Position) : 0);
    }

    private static int LowerBound<T>(List<T> sorted, RowPosition position, Func<T, RowPosition> positionOf)
    {
        (int low, int high) = (0, sorted.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = positionOf(sorted[middle]) < position ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private void SweepAt(long? time)
    {
        if (Count == 0 || time is not { } at || _sweep?.At <= at)
            return;
        deadlines.Cancel(_sweep);
        _sweep = deadlines.Add(at, Sweep);
    }

    private void Sweep()
    {
        _sweep = null;
        long now = deadlines.Now;
        RowPosition[] due = [.. Entries.Where(entry => entry.ExpiresAt <= now).Take(ChunkSize).Select(entry => entry.Position)];

        // The removal of one message moves others into the window.
        foreach (RowPosition position in due.Where(position => At(Locate(position))?.Position == position))
            expire(position);
        SweepAt(due.Length == ChunkSize ? deadlines.Now + 1 : Entries.Min(entry => entry.ExpiresAt));
    }

    private readonly record struct Entry(RowPosition Position, uint ExpirySeconds, uint Marks)
    {
        public long? ExpiresAt => ExpirySeconds == Never ? null : ExpirySeconds * 1000L;

        public bool IsStrict => (Marks & StrictMark) != 0;

        public uint KeyTag => Marks & ~StrictMark;
    }
}
