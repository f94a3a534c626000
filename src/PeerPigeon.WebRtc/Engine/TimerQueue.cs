using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.WebRtc;

/// <summary>A priority queue of deadlines: a binary heap with one entry per item, however often its deadline changes.</summary>
/// <remarks>Postponing a deadline is free: the old entry is reinserted when it reaches the top.</remarks>
internal sealed class TimerQueue<T>
    where T : class, ITimed
{
    private readonly List<T> _heap = [];

    /// <summary>The earliest time at which something may be due; <see cref="Deadline.None"/> if nothing is.</summary>
    public long Next => _heap.Count > 0 ? _heap[0].ScheduledDue : Deadline.None;

    /// <summary>The number of scheduled items.</summary>
    public int Count => _heap.Count;

    /// <summary>Schedules the item, or moves its entry if its deadline is now earlier.</summary>
    public void Schedule(T item)
    {
        long due = item.Due;
        if (due >= item.ScheduledDue)
            return;
        item.ScheduledDue = due;
        if (item.HeapPosition == 0)
        {
            _heap.Add(item);
            item.HeapPosition = _heap.Count;
        }

        SiftUp(item);
    }

    /// <summary>Removes one item that is due.</summary>
    public bool TryTake(long now, [NotNullWhen(true)] out T? item)
    {
        while (Next is var next && next != Deadline.None && next <= now)
        {
            item = _heap[0];
            Remove(item);
            if (item.Due <= now)
                return true;
            Schedule(item);
        }

        item = null;
        return false;
    }

    /// <summary>Removes the item, if it is scheduled.</summary>
    public void Remove(T item)
    {
        if (item.HeapPosition == 0)
            return;
        int at = item.HeapPosition - 1;
        T last = _heap[^1];
        _heap.RemoveAt(_heap.Count - 1);
        item.HeapPosition = 0;
        item.ScheduledDue = Deadline.None;
        if (ReferenceEquals(last, item))
            return;
        Put(last, at);
        SiftDown(last);
        SiftUp(last);
    }

    private void SiftUp(T item)
    {
        int at = item.HeapPosition - 1;
        for (int parent; at > 0 && _heap[parent = (at - 1) / 2].ScheduledDue > item.ScheduledDue; at = parent)
            Put(_heap[parent], at);
        Put(item, at);
    }

    private void SiftDown(T item)
    {
        int at = item.HeapPosition - 1;
        for (int child; (child = (2 * at) + 1) < _heap.Count; at = child)
        {
            if (child + 1 < _heap.Count && _heap[child + 1].ScheduledDue < _heap[child].ScheduledDue)
                child++;
            if (_heap[child].ScheduledDue >= item.ScheduledDue)
                break;
            Put(_heap[child], at);
        }

        Put(item, at);
    }

    private void Put(T item, int at)
    {
        _heap[at] = item;
        item.HeapPosition = at + 1;
    }
}

/// <summary>An item of a <see cref="TimerQueue{T}"/>. The two settable properties belong to the queue.</summary>
internal interface ITimed
{
    /// <summary>Microseconds; <see cref="Deadline.None"/> if never.</summary>
    long Due { get; }

    /// <summary>The deadline by which the queue has ordered it; initially <see cref="Deadline.None"/>.</summary>
    long ScheduledDue { get; set; }

    /// <summary>Its one-based position in the heap; 0 if it is not scheduled.</summary>
    int HeapPosition { get; set; }
}
