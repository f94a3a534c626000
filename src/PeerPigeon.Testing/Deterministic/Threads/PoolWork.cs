using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>Runs what the code of a world queues to the thread pool, in the order of queuing, and before any other step.</summary>
/// <remarks>
/// The order takes nothing from the seed, because libraries also queue housekeeping at moments of real time. The driving thread runs the items
/// of its <see cref="PrivateQueue"/>. Those of the global queue are out of its reach, so each gets a <see cref="WorkerTurn"/>.
/// </remarks>
internal sealed class PoolWork(DeterministicRuntime runtime)
{
    private readonly PrivateQueue _local = new();
    private readonly Queue<Item> _items = [];
    private readonly Queue<object> _taken = [];

    // The last item, until it is known which queue it has gone to.
    private Item? _unplaced;

    public bool HasItems => _items.Count > 0;

    /// <inheritdoc cref="PrivateQueue.Install" />
    public object? Install() => _local.Install();

    /// <summary>Call it before the item is in a queue.</summary>
    public void OnQueued(long id)
    {
        Place();
        Item item = new(id, runtime.CurrentProcess, new WorkerTurn(id, runtime.Thread));
        _items.Enqueue(item);
        if (runtime.Thread.IsLending)
            return;
        _local.Mark();
        _unplaced = item;
    }

    public void RunNext()
    {
        Place();
        while (_local.Take() is { } taken)
            _taken.Enqueue(taken);
        Item item = _items.Dequeue();
        if (!item.IsLocal)
            item.Process.Enter(runtime, item.Turn.Run);
        else if (_taken.TryPeek(out object? next) && next.GetHashCode() == item.Id)      // unless Task.Wait has run it
            item.Process.RunPoolItem(_taken.Dequeue());
    }

    /// <summary>Frees the workers that wait, when a failure has ended the driving.</summary>
    public void Abandon()
    {
        Place();
        for (int left = _items.Count; left > 0; left--)
        {
            Item item = _items.Dequeue();
            item.Turn.Abandon();
            if (item.IsLocal)
                _items.Enqueue(item);
        }
    }

    private void Place()
    {
        if (_unplaced is { } item && _local.Unmark())
        {
            item.IsLocal = true;
            item.Turn.Abandon();
        }

        _unplaced = null;
    }

    private sealed record Item(long Id, RuntimeTaskScheduler Process, WorkerTurn Turn)
    {
        public bool IsLocal { get; set; }
    }
}
