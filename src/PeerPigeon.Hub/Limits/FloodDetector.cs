using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Measures how long a client has exceeded a rate limit continuously, to distinguish a flood from a burst. Both are throttled, but a burst ends,
/// while a flood exceeds the limit again as soon as it may continue.
/// </summary>
internal struct FloodDetector
{
    private static readonly TimeSpan ResetAfter = TimeSpan.FromSeconds(1);

    private MonotonicTime _since;
    private MonotonicTime _until;

    /// <summary>Records that the client exceeded its limit.</summary>
    /// <param name="wait">How long it is throttled.</param>
    /// <returns>How long it has exceeded the limit without a break.</returns>
    public TimeSpan Record(MonotonicTime now, TimeSpan wait)
    {
        if (now - _until > ResetAfter)
            _since = now;
        _until = now + wait;
        return now - _since;
    }
}
