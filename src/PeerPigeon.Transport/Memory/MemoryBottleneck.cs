namespace PeerPigeon.Transport;

/// <summary>Simulates the bandwidth limit of one direction of a peer's access link. All of the peer's in-memory links share it.</summary>
/// <param name="bufferBytes">What its router queues. Links are reliable, so the rest waits at the sender, as TCP's unsent data does.</param>
internal sealed class MemoryBottleneck(long bytesPerSecond, long bufferBytes)
{
    private readonly Lock _gate = new();
    private double _freeAt;

    /// <summary>Queues a frame. All times are in milliseconds.</summary>
    /// <returns>When it leaves the sender, and when it has passed the line.</returns>
    public (long SentAt, long PassedAt) Transmit(long now, long bytes)
    {
        lock (_gate)
        {
            _freeAt = Math.Max(_freeAt, now) + (1000.0 * bytes / bytesPerSecond);
            return ((long)(_freeAt - (1000.0 * bufferBytes / bytesPerSecond)), (long)Math.Ceiling(_freeAt));
        }
    }
}
