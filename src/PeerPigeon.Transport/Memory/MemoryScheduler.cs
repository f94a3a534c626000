namespace PeerPigeon.Transport;

/// <summary>Runs the in-memory network's timed actions one at a time: handshakes, timeouts and failure detection.</summary>
internal sealed class MemoryScheduler : IDeliveryTarget<Action>
{
    private readonly DeliveryQueue<Action> _queue;

    public MemoryScheduler(MemoryClock clock)
    {
        Clock = clock;
        _queue = new(clock, this);
    }

    public MemoryClock Clock { get; }

    bool IDeliveryTarget<Action>.CanTake => true;

    public void Post(Action action) => _queue.Enqueue(action, Clock.Now);

    public void After(long milliseconds, Action action) => _queue.Enqueue(action, Clock.Now + milliseconds);

    public void After(TimeSpan delay, Action action) => After(MemoryClock.Milliseconds(delay), action);

    void IDeliveryTarget<Action>.Take(Action item) => item();
}
