namespace PeerPigeon.Simulation;

/// <summary>Reads the links of one peer in turn, at a limited total rate. The links' receive windows bound what is unread.</summary>
/// <param name="bytesPerSecond">The rate; 0: the peer has stopped reading.</param>
internal sealed class ThrottledReader(SimulatedWorld world, long bytesPerSecond)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<TappedLink, Queue<(int Bytes, Action Read)>> _unread = [];
    private readonly Queue<TappedLink> _turns = [];
    private double _credit;
    private bool _isScheduled;

    /// <summary>Queues a frame, or the end of a link, behind everything that arrived on that link before.</summary>
    public void Add(TappedLink link, int bytes, Action read)
    {
        bool wasIdle = _unread.TryAdd(link, []);
        if (wasIdle)
            _turns.Enqueue(link);
        _unread[link].Enqueue((bytes, read));
        Schedule();
    }

    /// <summary>Reads everything that waits.</summary>
    public void Flush()
    {
        while (_turns.Count > 0)
            ReadOne();
    }

    private void Schedule()
    {
        if (_isScheduled || bytesPerSecond == 0 || _turns.Count == 0)
            return;
        _isScheduled = true;
        world.After(Tick, OnTick);
    }

    private void OnTick()
    {
        _isScheduled = false;
        _credit = Math.Min(_credit, 0) + (bytesPerSecond * Tick.TotalSeconds);
        while (_credit > 0 && _turns.Count > 0)
            _credit -= ReadOne();
        Schedule();
    }

    private int ReadOne()
    {
        TappedLink link = _turns.Dequeue();
        (int bytes, Action read) = _unread[link].Dequeue();
        if (_unread[link].Count > 0)
            _turns.Enqueue(link);
        else
            _unread.Remove(link);
        read();
        return bytes;
    }
}
