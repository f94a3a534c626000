using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Publications that wait for a link of their network, oldest first, bounded in number and age.</summary>
/// <typeparam name="T">The type of the items.</typeparam>
internal sealed class Outbox<T>
{
    private readonly LinkedList<(T Item, MonotonicTime Until)> _waiting = [];
    private readonly int _capacity;
    private readonly TimeSpan _age;

    /// <summary>An empty outbox.</summary>
    /// <param name="capacity">The maximum number of items, at least 1.</param>
    /// <param name="age">How long an item may wait.</param>
    public Outbox(int capacity, TimeSpan age)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        _capacity = capacity;
        _age = age;
    }

    /// <summary>Items that wait.</summary>
    public int Count => _waiting.Count;

    /// <summary>Adds an item; false if the outbox is full.</summary>
    /// <param name="item">The item.</param>
    /// <param name="now">When it begins to wait here.</param>
    /// <param name="until">Its expiry time, if it already waited in another outbox. Items are ordered by expiry time.</param>
    public bool TryAdd(T item, MonotonicTime now, MonotonicTime? until = null)
    {
        if (_waiting.Count >= _capacity)
            return false;
        MonotonicTime end = until ?? now + _age;
        LinkedListNode<(T Item, MonotonicTime Until)>? before = _waiting.Last;
        while (before is not null && before.Value.Until > end)
            before = before.Previous;
        if (before is null)
            _waiting.AddFirst((item, end));
        else
            _waiting.AddAfter(before, (item, end));
        return true;
    }

    /// <summary>Takes the oldest item.</summary>
    public bool TryTake(out T? item)
    {
        item = default;
        if (_waiting.First is not { } first)
            return false;
        item = first.Value.Item;
        _waiting.RemoveFirst();
        return true;
    }

    /// <summary>Removes and returns the matching items with their expiry times, oldest first. The others are unchanged.</summary>
    public IReadOnlyList<(T Item, MonotonicTime Until)> TakeWhere(Func<T, bool> fits)
    {
        ArgumentNullException.ThrowIfNull(fits);
        List<(T Item, MonotonicTime Until)> taken = [];
        for (LinkedListNode<(T Item, MonotonicTime Until)>? node = _waiting.First; node is not null;)
        {
            LinkedListNode<(T Item, MonotonicTime Until)>? next = node.Next;
            if (fits(node.Value.Item))
            {
                taken.Add(node.Value);
                _waiting.Remove(node);
            }

            node = next;
        }

        return taken;
    }

    /// <summary>Takes the oldest item if it has waited for too long.</summary>
    public bool TryTakeExpired(MonotonicTime now, out T? item)
    {
        item = default;
        return _waiting.First is { } first && first.Value.Until <= now && TryTake(out item);
    }
}
