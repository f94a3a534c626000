using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>
/// The adaptive limit on a link's unsent bytes: large enough to keep the link busy until the next write, and small enough that an urgent frame waits
/// about one round trip.
/// </summary>
/// <remarks>Congestion control is the transport's job. This only follows the rate that it achieves.</remarks>
internal sealed class SendWindow
{
    private const long MinBytes = 4 * 1024, InitialBytes = 16 * 1024, MaxBytes = 2 << 20;

    private static readonly TimeSpan MinQueue = TimeSpan.FromMilliseconds(25), MaxQueue = TimeSpan.FromMilliseconds(100);

    private MonotonicTime _measuredAt;
    private MonotonicTime _burstStart = MonotonicTime.Start;
    private long _sentBefore, _burstBytes;
    private bool _hasCarriedBulk;

    public long Bytes { get; private set; } = InitialBytes;

    /// <summary>The limit for bulk data. On a slow line it admits one frame at a time.</summary>
    public long BulkBytes => Bytes - (MinBytes / 2);

    /// <summary>The largest frame of bulk data, a power of two.</summary>
    public int ChunkBytes => 1 << (int)long.Log2(Math.Min(Bytes / 2, StreamFrame.MaxChunkBytes));

    /// <summary>Starts again from the smallest window, because the line is shared and earlier measurements no longer hold.</summary>
    public void Restart() => Bytes = MinBytes;

    /// <summary>Bulk data does not get the initial window, which it would fill at once, and which takes half a second at 256 kbit/s.</summary>
    public void OnBulk()
    {
        if (!_hasCarriedBulk && Bytes == InitialBytes)
            Bytes = MinBytes;
        _hasCarriedBulk = true;
    }

    /// <summary>Counts data that did not have to wait. A link that never queues is not measured, but should still get large frames.</summary>
    public void OnAccepted(int bytes, MonotonicTime now)
    {
        if (now - _burstStart > MaxQueue)
        {
            _burstStart = now;
            _burstBytes = 0;
        }

        _burstBytes += bytes;
        if (_burstBytes >= 8 * Bytes && ChunkBytes < StreamFrame.MaxChunkBytes)
            Bytes *= 2;
    }

    /// <summary>Starts a measurement when data begins to queue for the link.</summary>
    public void Begin(long sent, MonotonicTime now)
    {
        _sentBefore = sent;
        _measuredAt = now;
    }

    /// <summary>Adjusts the window to the measured throughput, before queued data is written.</summary>
    /// <param name="sent">Bytes that the link has sent so far.</param>
    /// <param name="ranDry">Whether the link has nothing left to send.</param>
    /// <param name="roundTrip">The link's round-trip time, if known.</param>
    public void Update(long sent, bool ranDry, TimeSpan? roundTrip, MonotonicTime now)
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
