using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// A 4-ary min-heap of scheduled work, ordered by due time. Cancelled entries are removed lazily: when they reach the root, or in a sweep when
/// the heap has doubled in size.
/// </summary>
internal sealed class TimerHeap
{
    private const int Arity = 4;
    private const int MinSweepSize = 64;

    private Entry[] _entries = new Entry[16];
    private long _sequence;
    private int _sweepAt = MinSweepSize;

    /// <summary>The number of entries, including cancelled ones that have not been removed yet.</summary>
    public int Count { get; private set; }

    /// <summary>The work that is due first, or null if there is none.</summary>
    public ScheduledWork? First
    {
        get
        {
            while (Count > 0 && !_entries[0].IsLive)
                RemoveFirst();
            return Count > 0 ? _entries[0].Work : null;
        }
    }

    /// <summary>Adds work at its due time. Work that is already in the heap is rescheduled.</summary>
    public void Add(ScheduledWork work)
    {
        if (Count >= _sweepAt)
            Sweep();
        Entry entry = NewEntry(work);
        if (Count == _entries.Length)
            Array.Resize(ref _entries, Count * 2);
        SiftUp(entry, Count++);
    }

    /// <summary>Removes the work that is due first.</summary>
    public void RemoveFirst()
    {
        _entries[0].Work.Leave(_entries[0].Sequence);
        Entry last = _entries[--Count];
        _entries[Count] = default;
        if (Count > 0)
            SiftDown(last, 0);
    }

    /// <summary>Postpones the first work item. The effect is the same as removing it and adding it again.</summary>
    public void PostponeFirst(long due)
    {
        ScheduledWork work = _entries[0].Work;
        work.Due = due;
        SiftDown(NewEntry(work), 0);
    }

    private void Sweep()
    {
        int kept = 0;
        for (int i = 0; i < Count; i++)
        {
            if (_entries[i].IsLive)
                _entries[kept++] = _entries[i];
        }

        Array.Clear(_entries, kept, Count - kept);
        Count = kept;
        for (int i = (kept - 2) / Arity; kept > 1 && i >= 0; i--)
            SiftDown(_entries[i], i);
        _sweepAt = Math.Max(MinSweepSize, kept * 2);
    }

    private Entry NewEntry(ScheduledWork work)
    {
        work.Entry = ++_sequence;
        return new(work.Due, _sequence, work);
    }

    private void SiftUp(Entry entry, int index)
    {
        while (index > 0)
        {
            int parent = (index - 1) / Arity;
            if (!entry.IsBefore(_entries[parent]))
                break;
            _entries[index] = _entries[parent];
            index = parent;
        }

        _entries[index] = entry;
    }

    private void SiftDown(Entry entry, int index)
    {
        while (true)
        {
            int child = (index * Arity) + 1;
            if (child >= Count)
                break;
            int end = Math.Min(child + Arity, Count);
            int least = child;
            for (int sibling = child + 1; sibling < end; sibling++)
            {
                if (_entries[sibling].IsBefore(_entries[least]))
                    least = sibling;
            }

            if (!_entries[least].IsBefore(entry))
                break;
            _entries[index] = _entries[least];
            index = least;
        }

        _entries[index] = entry;
    }

    /// <summary>Holds the sort key inline, so that comparisons do not dereference the work items.</summary>
    /// <param name="Due">The due time in ticks.</param>
    /// <param name="Sequence">Breaks ties in the order of scheduling.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Entry(long Due, long Sequence, ScheduledWork Work)
    {
        /// <summary>Whether the work has been neither cancelled nor rescheduled.</summary>
        public bool IsLive => Work.Entry == Sequence && !Work.IsCancelled;

        public bool IsBefore(in Entry other) => Due < other.Due || (Due == other.Due && Sequence < other.Sequence);
    }
}
