namespace PeerPigeon.Actors;

/// <summary>Spaces reads so that they average a rate. Any thread may use it.</summary>
/// <param name="bytesPerSecond">The rate.</param>
internal sealed class Throttle(long bytesPerSecond)
{
    // Timers come late; this much of the lost time is made up.
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private DateTimeOffset _nextAt;

    public long BytesPerSecond => bytesPerSecond;

    /// <returns>How long to wait before sending so many bytes.</returns>
    public TimeSpan Take(int bytes, DateTimeOffset now)
    {
        lock (_gate)
        {
            _nextAt = (_nextAt > now - Burst ? _nextAt : now - Burst) + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
            return _nextAt - now;
        }
    }
}
