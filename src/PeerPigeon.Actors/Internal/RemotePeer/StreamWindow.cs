using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The limit on a link's unsent bytes for streams, and the size of their chunks. A message cannot overtake what the link has accepted, so both are
/// about 2 ms of its throughput. That is less than a polling interval, and so needs a link that reports its low-water mark.
/// </summary>
internal sealed class StreamWindow
{
    // One acknowledgement releases two packets.
    private const long MinBytes = 2_560, InitialBytes = 16 * 1024, MaxBytes = 2 << 20;
    private static readonly TimeSpan Queue = TimeSpan.FromMilliseconds(2), Interval = TimeSpan.FromMilliseconds(50);

    private DateTimeOffset _measuredAt;
    private long _sentBefore;

    public long Bytes { get; private set; } = InitialBytes;

    /// <summary>The unsent bytes at which to refill the link.</summary>
    public long LowWater => Math.Max(MinBytes, Bytes / 2);

    /// <summary>The largest chunk, a power of two, so that larger chunks split without a small remainder.</summary>
    public int ChunkBytes => 1 << (int)long.Log2(Math.Clamp(Bytes, StreamFrame.MinChunkBytes, StreamFrame.MaxChunkBytes));

    /// <summary>Starts a measurement when data begins to queue for the link.</summary>
    public void Begin(long sent, DateTimeOffset now) => (_sentBefore, _measuredAt) = (sent, now);

    /// <summary>The link ran out of data before it was refilled, as on a fast line or a busy machine.</summary>
    public void OnUnderrun() => Bytes = Math.Min(Bytes * 3 / 2, MaxBytes);

    /// <summary>Adjusts the window to the throughput, given the bytes that the link has <paramref name="sent"/> so far.</summary>
    public void Update(long sent, DateTimeOffset now)
    {
        TimeSpan elapsed = now - _measuredAt;
        if (elapsed < Interval)
            return;

        Bytes = Math.Clamp((long)((sent - _sentBefore) * (Queue / elapsed)), Math.Max(MinBytes, Bytes / 2), MaxBytes);
        Begin(sent, now);
    }
}
