using PeerPigeon.Core;

namespace PeerPigeon.TestKit;

/// <summary>The set of work items that are ready to run. The next one is picked pseudo-randomly from the seed.</summary>
internal sealed class ReadyItems(ulong seed)
{
    private SeededRandom _random = new(seed);
    private object[] _ready = new object[64];
    private int _readyCount;
    private (long Number, object Item)[] _fresh = new (long, object)[16];
    private int _freshCount;

    public void Reseed(ulong other) => _random = new(other);

    /// <summary>
    /// Adds an item. Akka.NET orders children and watchers by hash codes, which differ per process, so the items added between two draws are sorted
    /// by number to keep the order repeatable.
    /// </summary>
    public void Add(object item, long number)
    {
        if (_freshCount == _fresh.Length)
            Array.Resize(ref _fresh, _freshCount * 2);
        int at = _freshCount++;
        for (; at > 0 && _fresh[at - 1].Number > number; at--)
            _fresh[at] = _fresh[at - 1];
        _fresh[at] = (number, item);
    }

    /// <summary>Takes out one item; null if none is ready.</summary>
    public object? Draw()
    {
        if (_freshCount > 0)
            TakeFresh();
        if (_readyCount == 0)
            return null;
        int index = _readyCount == 1 ? 0 : _random.Next(_readyCount);
        object item = _ready[index];
        _ready[index] = _ready[--_readyCount];
        _ready[_readyCount] = null!;
        return item;
    }

    private void TakeFresh()
    {
        if (_readyCount + _freshCount > _ready.Length)
            Array.Resize(ref _ready, (_readyCount + _freshCount) * 2);
        for (int i = 0; i < _freshCount; i++)
        {
            _ready[_readyCount++] = _fresh[i].Item;
            _fresh[i].Item = null!;
        }

        _freshCount = 0;
    }
}
