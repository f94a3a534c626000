using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>
/// The messages of a <see cref="Transfer"/> that wait here because their topic is blocked at the addressee: those that it has deferred, and the
/// later ones that could not be delivered before them. A custodian knows no topics, and has only the former.
/// </summary>
internal sealed class DeferredItems
{
    private readonly SortedSet<QueueItem> _items = new(QueueItem.InOrder);
    private readonly Dictionary<string, SortedSet<QueueItem>> _answered = new(Topics.Comparer);
    private QueueItem? _barrier;

    public QueueItem? First => _items.Min;

    public bool Contains(QueueItem item) => _items.Contains(item);

    /// <summary>The addressee has deferred a message.</summary>
    public void Add(QueueItem item)
    {
        Hold(item);
        if (item.Topic is not { } topic)
            return;
        _answered.TryAdd(topic, new SortedSet<QueueItem>(QueueItem.InOrder));
        _answered[topic].Add(item);
    }

    /// <summary>Keeps a message back if it would have to wait behind a deferred one.</summary>
    public bool TryHold(QueueItem item)
    {
        if (_items.Count == 0 || item.Topic is not { } topic)
            return false;
        bool isHeld = Follows(item, _barrier) || Follows(item, item.MayBeStrict ? First : _answered.GetValueOrDefault(topic)?.Min);
        if (isHeld)
            Hold(item);
        return isHeld;
    }

    /// <returns>Whether the others must be offered again, because the addressee knows nothing of them and would never ask.</returns>
    public bool Remove(QueueItem item)
    {
        if (!_items.Remove(item) || item.Topic is not { } topic)
            return false;
        bool wasLast = _answered.TryGetValue(topic, out SortedSet<QueueItem>? answered) && answered.Remove(item) && answered.Count == 0;
        if (wasLast)
            _answered.Remove(topic);
        return wasLast || item.Key == _barrier?.Key;
    }

    public QueueItem[] TakeAll()
    {
        QueueItem[] all = [.. _items];
        _items.Clear();
        _answered.Clear();
        _barrier = null;
        return all;
    }

    private static bool Follows(QueueItem item, QueueItem? earlier) => earlier is not null && QueueItem.InOrder.Compare(item, earlier) > 0;

    private void Hold(QueueItem item)
    {
        _items.Add(item);
        if (item.MayBeStrict && !Follows(item, _barrier))
            _barrier = item;
    }
}
