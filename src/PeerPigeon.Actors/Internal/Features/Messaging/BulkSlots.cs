namespace PeerPigeon.Actors;

/// <summary>Limits how many sessions send bulk data at once, to as many as this peer's line has been seen to carry.</summary>
/// <remarks>
/// Every session keeps a minimum window in flight. Dozens of them queue a slow line for so long that links and membership time out. Members that are
/// slow themselves add to the measured rate, so a fast line serves any number of them in parallel.
/// </remarks>
/// <param name="onGranted">Called for a waiting session that has got a slot.</param>
internal sealed class BulkSlots<T>(Action<T> onGranted)
    where T : class
{
    private const int MinSlots = 2, WindowBytes = 16 * 1024;
    private const double QueueSeconds = 2;

    private readonly List<T> _active = [], _waiting = [];
    private double _bytesPerSecond;

    public IReadOnlyList<T> Active => _active;

    public bool HasWaiting => _waiting.Count > 0;

    private bool HasRoom => _active.Count < MinSlots + (int)(_bytesPerSecond * QueueSeconds / WindowBytes);

    /// <returns>False if the session has to wait for its turn.</returns>
    public bool TryTake(T session)
    {
        if (_active.Contains(session))
            return true;
        bool isFree = HasRoom && !HasWaiting;
        if (isFree || !_waiting.Contains(session))
            (isFree ? _active : _waiting).Add(session);
        return isFree;
    }

    /// <summary>Gives up a slot, or a place in the queue.</summary>
    public void Release(T session)
    {
        if (_active.Remove(session) || _waiting.Remove(session))
            Grant();
    }

    /// <summary>Records the bytes that all sessions together got acknowledged in the last second.</summary>
    public void Measure(long bytes)
    {
        _bytesPerSecond += (bytes - _bytesPerSecond) / 2;
        Grant();
    }

    private void Grant()
    {
        while (HasRoom && _waiting is [var next, ..])
        {
            _waiting.RemoveAt(0);
            _active.Add(next);
            onGranted(next);
        }
    }
}
