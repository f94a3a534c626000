namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Bounds the relayed bytes in flight to one other process. Akka.Remote has a single connection to it, which signalling and the cluster's
/// heartbeats share, so they wait behind one window at most.
/// </summary>
internal sealed class RelayWindow
{
    public const int Bytes = 256 * 1024;

    private const int AckEvery = Bytes / 8;
    private const int MinCost = 256;

    // Acknowledgements are lost with a broken connection. One frame per interval passes a full window and requests another.
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);

    private long _sent;
    private long _requested;
    private long _acknowledged;
    private TimeSpan _lastSentAt;

    /// <summary>Counts a frame if it may be sent now.</summary>
    /// <param name="now">A monotonic time.</param>
    /// <param name="position">The <see cref="RelayMessages.Data.Position"/> to send with it.</param>
    public bool TrySend(int length, TimeSpan now, out long position)
    {
        position = 0;
        bool isFull = _sent - _acknowledged >= Bytes;
        if (isFull && now - _lastSentAt < ProbeInterval)
            return false;
        _sent += Math.Max(length, MinCost);
        _lastSentAt = now;
        if (isFull || _sent - _requested >= AckEvery)
            position = _requested = _sent;
        return true;
    }

    public void OnAck(long position) => _acknowledged = Math.Clamp(position, _acknowledged, _sent);
}
