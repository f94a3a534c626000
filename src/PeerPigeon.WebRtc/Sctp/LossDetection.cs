namespace PeerPigeon.WebRtc;

/// <summary>
/// Finds loss by time (RACK, RFC 8985): a chunk is lost when one sent later has arrived and it is overdue by a reordering window, or,
/// until reordering was ever seen, when three later packets passed it (fast retransmit).
/// </summary>
internal sealed class LossDetection(OutstandingData sent, SctpPath path)
{
    private const int FastRetransmitPackets = 3;
    private const int MaxReorderSteps = 20;

    private long _latestDelay;
    private bool _reorderingSeen;
    private int _reorderSteps = 1;

    /// <summary>When a chunk that has been passed is overdue.</summary>
    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    /// <summary>The number of the latest packet that was acknowledged.</summary>
    public long LatestArrived { get; private set; }

    /// <summary>A chunk is acknowledged for the first time.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="chunk">As it was sent last.</param>
    /// <param name="wasLost">Whether it was declared lost.</param>
    /// <param name="result">The result of the SACK that is being processed.</param>
    public void OnArrived(long now, in SentChunk chunk, bool wasLost, ref SackResult result)
    {
        long delay = now - chunk.SentAt;
        bool once = chunk.Transmissions == 1;
        _reorderingSeen |= wasLost || (once && chunk.Packet < result.LatestBefore);
        if (chunk.Packet <= LatestArrived || (!once && delay < path.Congestion.LeastDelay))
            return;
        LatestArrived = chunk.Packet;
        _latestDelay = delay;
        if (once)
            result.RoundTrip = Math.Max(1, delay);
    }

    /// <summary>The peer reported duplicate TSNs, so widen the reordering window.</summary>
    public void OnDuplicates() => _reorderSteps = Math.Min(MaxReorderSteps, _reorderSteps + 1);

    /// <summary>Looks for lost chunks.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="arrived">Bytes that have just left the path, and may be replaced.</param>
    public void Detect(long now, int arrived)
    {
        Deadline = WebRtc.Deadline.None;
        long tolerance = Math.Min(_reorderSteps * path.Congestion.LeastDelay / 4, path.RoundTrip.Smoothed);
        while (sent.InFlight.Count > 0)
        {
            uint tsn = sent.InFlight.Head;
            ref SentChunk chunk = ref sent.Chunks[tsn];
            if (chunk.Packet >= LatestArrived)
                return;
            long due = chunk.SentAt + _latestDelay + tolerance;
            bool passed = !_reorderingSeen && LatestArrived - chunk.Packet >= FastRetransmitPackets;
            if (!passed && due > now)
            {
                Deadline = due;
                return;
            }

            path.Congestion.OnLost(chunk.Cost, chunk.Packet);
            sent.MarkLost(tsn, ref chunk);
            path.Congestion.Conserve(sent.BytesInFlight + arrived);
        }
    }

    public void Stop() => Deadline = WebRtc.Deadline.None;
}
