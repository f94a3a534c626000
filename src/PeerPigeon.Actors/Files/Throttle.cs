using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Files;

/// <summary>Paces reads to an average rate by scheduling each one after the previous one. Thread-safe.</summary>
/// <param name="bytesPerSecond">The average rate.</param>
internal sealed class Throttle(long bytesPerSecond)
{
    // Timers fire late. The schedule may lag this far behind the clock, so that later reads catch up.
    private static readonly TimeSpan MaxLag = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private MonotonicTime _nextAt;

    public long BytesPerSecond => bytesPerSecond;

    /// <returns>The time to wait before sending these bytes; zero or negative if there is no need to wait.</returns>
    public TimeSpan Take(int bytes, MonotonicTime now)
    {
        lock (_gate)
        {
            _nextAt = (_nextAt > now - MaxLag ? _nextAt : now - MaxLag) + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
            return _nextAt - now;
        }
    }
}
