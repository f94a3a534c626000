namespace PeerPigeon.Simulation;

/// <summary>Tracks the mesh API calls that have not completed yet.</summary>
internal sealed class CallLog
{
    private readonly List<(Task Call, DateTimeOffset Since)> _open = [];
    private int _pruneAt = 64;

    public void Add(Task call, DateTimeOffset now)
    {
        if (_open.Count >= _pruneAt)
        {
            Forget();
            _pruneAt = Math.Max(64, _open.Count * 2);
        }

        _open.Add((call, now));
    }

    /// <summary>The number of incomplete calls that started at or before the given time.</summary>
    public int OpenSince(DateTimeOffset then)
    {
        Forget();
        return _open.Count(call => call.Since <= then);
    }

    private void Forget() => _open.RemoveAll(static call => call.Call.IsCompleted);
}
