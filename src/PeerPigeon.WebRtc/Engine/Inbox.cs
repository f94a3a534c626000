using System.Collections.Concurrent;

namespace PeerPigeon.WebRtc;

/// <summary>The ordered work queue of the engine thread. Multiple producers, one consumer.</summary>
internal sealed class Inbox(Action wake)
{
    private readonly ConcurrentQueue<Item> _items = new();
    private int _asleep;

    /// <summary>Whether no item has arrived since <see cref="MaySleep"/> returned true.</summary>
    public bool IsAsleep => Volatile.Read(ref _asleep) == 1;

    /// <summary>Queues an action, which receives the current time.</summary>
    public void Post(Action<long> action) => Add(new(action, default, IsBinary: false));

    /// <summary>Queues a message to send.</summary>
    public void Post(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) => Add(new(channel, message, isBinary));

    /// <summary>The next item.</summary>
    public bool TryTake(out Item item) => _items.TryDequeue(out item);

    /// <summary>Marks the consumer as sleeping, so that the next item wakes it.</summary>
    /// <returns>False if an item arrived and it must not sleep.</returns>
    public bool MaySleep()
    {
        Volatile.Write(ref _asleep, 1);
        Interlocked.MemoryBarrier();
        if (_items.IsEmpty)
            return true;
        Volatile.Write(ref _asleep, 0);
        return false;
    }

    /// <summary>Marks the consumer as awake.</summary>
    public void Awake() => Volatile.Write(ref _asleep, 0);

    private void Add(Item item)
    {
        _items.Enqueue(item);
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _asleep) == 1 && Interlocked.Exchange(ref _asleep, 0) == 1)
            wake();
    }

    /// <summary>A work item: an <see cref="Action{T}"/> that takes the time, or a <see cref="DataChannel"/> with a message to send.</summary>
    internal readonly record struct Item(object Target, ReadOnlyMemory<byte> Message, bool IsBinary);
}
