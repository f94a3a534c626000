using System.Collections.Immutable;

namespace PeerPigeon.Dashboard.Feed;

/// <summary>A thread-safe ring buffer that keeps the most recent items.</summary>
internal sealed class RingBuffer<T>(int capacity)
{
    private readonly Lock _gate = new();
    private readonly T[] _items = new T[capacity];
    private int _first;
    private int _count;
    private long _evicted;

    /// <summary>The number of items evicted to make room for later ones.</summary>
    public long Evicted => Interlocked.Read(ref _evicted);

    /// <summary>The number of items ever added.</summary>
    public long Added
    {
        get
        {
            lock (_gate)
                return _evicted + _count;
        }
    }

    public void Add(T item)
    {
        lock (_gate)
        {
            _items[SlotOf(_count)] = item;
            if (_count < capacity)
            {
                _count++;
                return;
            }

            _first = SlotOf(1);
            _evicted++;
        }
    }

    /// <summary>Replaces the newest matching item, or adds the item if none matches.</summary>
    public void Put(Predicate<T> matches, T item)
    {
        lock (_gate)
        {
            for (int i = _count - 1; i >= 0; i--)
            {
                if (!matches(_items[SlotOf(i)]))
                    continue;
                _items[SlotOf(i)] = item;
                return;
            }

            Add(item);
        }
    }

    /// <summary>A copy of the items, oldest first.</summary>
    public ImmutableArray<T> Snapshot()
    {
        lock (_gate)
        {
            ImmutableArray<T>.Builder all = ImmutableArray.CreateBuilder<T>(_count);
            for (var i = 0; i < _count; i++)
                all.Add(_items[SlotOf(i)]);
            return all.MoveToImmutable();
        }
    }

    private int SlotOf(int index) => (_first + index) % capacity;
}
