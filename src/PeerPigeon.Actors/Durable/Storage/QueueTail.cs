using System.Collections;
using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Durable;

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
/// <param name="expire">Gets the row of a message whose time has come, and must remove it.</param>
internal sealed class QueueTail(Deadlines deadlines, Action<RowPosition> expire)
{
    private const int ExpiredPerSweep = 256, FilterBitsPerKey = 16;
    private const uint Never = uint.MaxValue, StrictMark = 1;

    private readonly RowIndex<Entry> _index = new();

    // A Bloom filter, because most keys are new, and a search for one passes every entry.
    private BitArray _keyFilter = new(0);
    private int _filteredKeys, _lastFound, _strictCount;
    private RowPosition? _firstStrict;
    private Deadline? _sweep;

    public int Count => _index.Count;

    /// <summary>The number of messages with a deduplication key.</summary>
    public int Keys { get; private set; }

    public RowPosition? First => Count == 0 ? null : _index.Chunks[0][0].Position;

    public RowPosition? Last => Count == 0 ? null : _index.Chunks[^1][^1].Position;

    /// <summary>The first message that no later one may overtake.</summary>
    public RowPosition? FirstStrict => _strictCount == 0 ? null : _firstStrict ??= Entries.First(entry => entry.Value.IsStrict).Position;

    private IEnumerable<RowIndex<Entry>.Entry> Entries => _index.Chunks.SelectMany(chunk => chunk);

    public void Add(RowPosition position, long expires, bool isStrict = false, UInt128 keyHash = default)
    {
        Entry entry = new((uint)Math.Clamp((expires + 999) / 1000, 0, Never), TagOf(keyHash) | (isStrict ? StrictMark : 0));
        _index.Add(position, entry);
        Tally(entry, 1);
        if (isStrict && position < _firstStrict)
            _firstStrict = position;
        if (entry.KeyTag != 0)
            AddToFilter(entry.KeyTag);
        SweepAt(entry.ExpiresAt);
    }

    public void Remove(RowPosition position)
    {
        Tally(_index.Remove(position), -1);
        if (position == _firstStrict)
            _firstStrict = null;
        if (Count > 0)
            return;
        deadlines.Cancel(_sweep);
        _sweep = null;
    }

    public bool Contains(RowPosition position) => _index.Find(position) is not null;

    /// <summary>The expiry with which a message was added. It has whole seconds, so the one in its row is preferred if they agree.</summary>
    public long ExpiryOf(RowPosition position, long stored) =>
        _index.Find(position)?.Value.ExpiresAt is { } expires && Math.Abs(expires - stored) >= 1000 ? expires : stored;

    /// <summary>The later messages in order. The tail may change meanwhile.</summary>
    public IEnumerable<RowPosition> After(RowPosition position) => _index.After(position).Select(entry => entry.Position);

    public RowPosition? Before(RowPosition position) => _index.Before(position);

    public IEnumerable<RowPosition> WithSequence(long sequence) => _index.WithSequence(sequence).Select(entry => entry.Position);

    /// <summary>The messages that may have this deduplication key.</summary>
    public IEnumerable<RowPosition> WithKey(UInt128 keyHash)
    {
        uint tag = TagOf(keyHash);
        if (Keys == 0 || tag == 0 || !MayContain(tag))
            yield break;

        // An application that repeats its calls does so in order, so the search starts where the last one succeeded.
        for (int searched = 0, start = _lastFound; searched < _index.Chunks.Count; searched++)
        {
            int chunk = (start + searched) % _index.Chunks.Count;
            int index = IndexOf(_index.Chunks[chunk], tag, 0);
            while (index >= 0)
            {
                _lastFound = chunk;
                yield return _index.Chunks[chunk][index].Position;
                index = IndexOf(_index.Chunks[chunk], tag, index + 1);
            }
        }
    }

    private bool MayContain(uint tag) => _keyFilter[BitOf(tag, 0)] && _keyFilter[BitOf(tag, 1)] && _keyFilter[BitOf(tag, 2)];

    private static int IndexOf(List<RowIndex<Entry>.Entry> chunk, uint tag, int start)
    {
        Span<RowIndex<Entry>.Entry> entries = CollectionsMarshal.AsSpan(chunk);
        for (int index = start; index < entries.Length; index++)
        {
            if (entries[index].Value.KeyTag == tag)
                return index;
        }

        return -1;
    }

    private static uint TagOf(UInt128 keyHash) => keyHash == 0 ? 0 : Math.Max((uint)(keyHash & uint.MaxValue) & ~StrictMark, 2);

    private int BitOf(uint tag, uint round) => (int)(((tag >> 1) + (round * (tag * 2_654_435_761UL >> 16))) % (ulong)_keyFilter.Length);

    private void AddToFilter(uint tag)
    {
        _filteredKeys++;
        if (_filteredKeys <= _keyFilter.Length / FilterBitsPerKey)
        {
            Set(tag);
            return;
        }

        // Building it again also forgets the keys that have left.
        _keyFilter = new((int)Math.Min(2L * Keys * FilterBitsPerKey, int.MaxValue));
        _filteredKeys = Keys;
        foreach ((_, Entry entry) in Entries.Where(entry => entry.Value.KeyTag != 0))
            Set(entry.KeyTag);

        void Set(uint key) => _keyFilter[BitOf(key, 0)] = _keyFilter[BitOf(key, 1)] = _keyFilter[BitOf(key, 2)] = true;
    }

    private void Tally(Entry entry, int sign)
    {
        Keys += entry.KeyTag != 0 ? sign : 0;
        _strictCount += entry.IsStrict ? sign : 0;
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
        List<RowPosition> due = FindDue(deadlines.Now / 1000, out uint nextSecond);

        // The removal of one message moves others into the window.
        foreach (RowPosition position in due.Where(Contains))
            expire(position);
        SweepAt(due.Count == ExpiredPerSweep ? deadlines.Now + 1 : new Entry(nextSecond, Marks: 0).ExpiresAt);
    }

    // It passes every entry, up to once a second, so it uses no enumerator.
    private List<RowPosition> FindDue(long second, out uint nextSecond)
    {
        List<RowPosition> due = [];
        nextSecond = Never;
        for (var chunk = 0; chunk < _index.Chunks.Count; chunk++)
        {
            foreach (ref readonly RowIndex<Entry>.Entry entry in CollectionsMarshal.AsSpan(_index.Chunks[chunk]))
            {
                uint expiry = entry.Value.ExpirySeconds;
                if (expiry > second || expiry == Never)
                    nextSecond = Math.Min(nextSecond, expiry);
                else if (due.Count < ExpiredPerSweep)
                    due.Add(entry.Position);
                else
                    return due;
            }
        }

        return due;
    }

    private readonly record struct Entry(uint ExpirySeconds, uint Marks)
    {
        public long? ExpiresAt => ExpirySeconds == Never ? null : ExpirySeconds * 1000L;

        public bool IsStrict => (Marks & StrictMark) != 0;

        public uint KeyTag => Marks & ~StrictMark;
    }
}
