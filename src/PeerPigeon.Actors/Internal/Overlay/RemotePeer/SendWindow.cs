namespace PeerPigeon.Actors;

/// <summary>
/// The adaptive limit on a link's unsent bytes: large enough to keep the link busy until the next write, and small enough that an urgent frame waits
/// about one round trip.
/// </summary>
/// <remarks>Congestion control is the transport's job. This only follows the rate that it achieves.</remarks>
internal sealed class SendWindow
{
    private const long MinBytes = 4 * 1024, InitialBytes = 16 * 1024, MaxBytes = 2 << 20;

    private static readonly TimeSpan MinQueue = TimeSpan.FromMilliseconds(25), MaxQueue = TimeSpan.FromMilliseconds(100);

    private DateTimeOffset _measuredAt;
    private long _sentBefore;

    public long Bytes { get; private set; } = InitialBytes;

    /// <summary>Starts a measurement when data begins to queue for the link.</summary>
    public void Begin(long sent, DateTimeOffset now) => (_sentBefore, _measuredAt) = (sent, now);

    /// <summary>Adjusts the window to the measured throughput, before queued data is written.</summary>
    /// <param name="sent">Bytes that it has sent so far.</param>
    /// <param name="ranDry">Whether it has nothing left to send.</param>
    /// <param name="roundTrip">Its round-trip time, if known.</param>
    /// <param name="now">The time.</param>
    public void Update(long sent, bool ranDry, TimeSpan? roundTrip, DateTimeOffset now)
    {
        TimeSpan elapsed = now - _measuredAt;
        if (ranDry)
        {
            Bytes = Math.Min(2 * Bytes, MaxBytes);
        }
        else if (elapsed >= MaxQueue)
        {
            var queue = TimeSpan.FromTicks(Math.Clamp(roundTrip?.Ticks ?? 0, MinQueue.Ticks, MaxQueue.Ticks));
            Bytes = Math.Clamp((long)((sent - _sentBefore) * (queue / elapsed)), Math.Max(MinBytes, Bytes / 2), MaxBytes);
        }
        else
        {
            return;
        }

        Begin(sent, now);
    }
}
