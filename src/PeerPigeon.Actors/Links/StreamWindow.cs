using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>
/// The limit on a link's unsent bytes for bulk data, and the size of its chunks. A message cannot overtake what the link has accepted, so both are
/// about 2 ms of a slow line. That is less than a polling interval, and so needs a link that reports its low-water mark.
/// </summary>
internal sealed class StreamWindow
{
    // One acknowledgement releases two packets.
    private const long MinBytes = 2_560, InitialBytes = 16 * 1024, MaxBytes = 2 << 20;
    private static readonly TimeSpan Queue = TimeSpan.FromMilliseconds(2), Interval = TimeSpan.FromMilliseconds(50);

    // At the speed of a LAN the hosts limit the throughput, and the queue must outlast their pauses.
    private const long FastBytesPerSecond = 8_000_000;
    private static readonly TimeSpan FastQueue = TimeSpan.FromMilliseconds(25);

    private MonotonicTime _measuredAt;
    private long _sentBefore;

    public long Bytes { get; private set; } = InitialBytes;

    /// <summary>The unsent bytes at which to refill the link.</summary>
    public long LowWater => Math.Max(MinBytes, Bytes / 2);

    /// <summary>The largest chunk, a power of two, so that larger chunks split without a small remainder.</summary>
    public int ChunkBytes => 1 << (int)long.Log2(Math.Clamp(Bytes, StreamFrame.MinChunkBytes, StreamFrame.MaxChunkBytes));

    /// <summary>Starts a measurement when data begins to queue for the link.</summary>
    public void Begin(long sent, MonotonicTime now)
    {
        _sentBefore = sent;
        _measuredAt = now;
    }

    /// <inheritdoc cref="SendWindow.Restart" />
    public void Restart() => Bytes = MinBytes;

    /// <summary>The link ran out of data before it was refilled, as on a fast line or a busy machine.</summary>
    public void OnUnderrun() => Bytes = Math.Min(Bytes * 3 / 2, MaxBytes);

    /// <summary>Adjusts the window to the throughput, given the bytes that the link has <paramref name="sent"/> so far.</summary>
    public void Update(long sent, MonotonicTime now)
    {
        TimeSpan elapsed = now - _measuredAt;
        if (elapsed < Interval)
            return;

        double rate = (sent - _sentBefore) / elapsed.TotalSeconds;
        Bytes = Math.Clamp((long)(rate * (rate < FastBytesPerSecond ? Queue : FastQueue).TotalSeconds), Math.Max(MinBytes, Bytes / 2), MaxBytes);
        Begin(sent, now);
    }
}
