namespace PeerPigeon.WebRtc;

/// <summary>
/// Limits the full-size probes of a path that is avoided. They are sent in short bursts when checks show that the NATs on the path are open, so
/// they need no timer of their own. Times are microseconds.
/// </summary>
/// <param name="id">Identifies its probes.</param>
internal sealed class ProbeBackoff(uint id)
{
    private const int BurstProbes = 3;
    private const long BurstDuration = 2_000_000;
    private const long FirstPause = 4_000_000;

    // Shorter than the time between the searches of a busy connection, so that each of them probes.
    private const long MaxBusyPause = 50_000_000;
    private const long MaxIdlePause = 3_600_000_000;
    private const uint BusyChunks = 32;

    private long _burstAt;
    private long _pause;
    private int _probes;
    private uint _chunks;

    public uint Id => id;

    /// <summary>Whether a probe may be sent now.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="chunks">A running count of the DATA chunks that the connection has carried.</param>
    public bool TryProbe(long now, uint chunks)
    {
        long max = chunks - _chunks >= BusyChunks ? MaxBusyPause : MaxIdlePause;
        if (now - _burstAt >= Math.Min(_pause, max))
        {
            _burstAt = now;
            _pause = Math.Clamp(2 * _pause, FirstPause, max);
            _probes = 0;
            _chunks = chunks;
        }

        return now - _burstAt < BurstDuration && ++_probes <= BurstProbes;
    }
}
