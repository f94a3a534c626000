namespace PeerPigeon.WebRtc;

/// <summary>
/// Detects a flow that fills the buffer whatever the delay, as most TCP does. As in Copa, the sign is a queue that our backoffs do not
/// empty. Times are microseconds, windows bytes.
/// </summary>
internal sealed class CompetitionDetector(int packetBytes)
{
    // Rounds in a row above the limit, for long enough that other delay-sensitive flows have backed off too.
    private const int FutileRounds = 4;
    private const long FutileTime = 500_000;

    // Returns above the limit without an empty queue in between. A backoff from a smaller window is too coarse to tell.
    private const int FutileCycles = 3;
    private const int LeastCyclePackets = 10;

    private const long ProbeInterval = 10_000_000;

    // The queue may grow to this many times the round trip without our packets, so that a small share can grow.
    private const double Gain = 2;

    private double _foreignQueue;
    private int _rounds;
    private int _cycles;
    private long _cycleBegan;
    private long _probeAt;

    /// <summary>Whether another flow keeps the queue, so that only loss may reduce the window.</summary>
    public bool IsCompeting { get; private set; }

    /// <summary>The largest window at a backoff since the queue was last nearly empty.</summary>
    public double YieldedFrom { get; private set; }

    /// <summary>The largest window behind a long queue. As in BBR, it is in proportion to the round trip without our packets.</summary>
    /// <remarks>
    /// A pause of either host looks like a competitor too. Loss would limit the window only when the buffer is full, and never on a path over TCP.
    /// </remarks>
    public double MaxWindow(QueueMonitor queue) =>
        queue.BestRate * (queue.BaseDelay + Math.Max(QueueMonitor.LongQueue, Gain * (queue.BaseDelay + _foreignQueue)));

    public void EndRound(QueueMonitor queue, bool isAfterPause)
    {
        // Only a probe or a pause shows all of the other flows' queue. Other rounds give a lower bound.
        _foreignQueue = Math.Max(IsCompeting && !isAfterPause ? _foreignQueue : 0, queue.Foreign);
        if (queue.IsNearlyEmpty)
        {
            YieldedFrom = 0;
            _cycles = 0;
        }

        if (!queue.IsAboveLimit || queue.WithoutSiblings <= QueueMonitor.Limit)
            _rounds = 0;
    }

    /// <summary>Counts a round with the queue above its target.</summary>
    /// <returns>Whether backing off is futile: the queue stays, or the other flow takes whatever is given up.</returns>
    public bool CountBackoff(long now, double window, QueueMonitor queue)
    {
        if (++_rounds > 1)
            return _rounds >= FutileRounds && now - _cycleBegan > FutileTime;
        _cycleBegan = now;

        // What exceeded the limit, as at the end of slow start, was not ours to keep.
        YieldedFrom = Math.Max(YieldedFrom, window * (queue.BaseDelay + QueueMonitor.Limit) / (queue.BaseDelay + queue.Standing));
        return ++_cycles >= FutileCycles && YieldedFrom > LeastCyclePackets * packetBytes;
    }

    public void Begin(long now)
    {
        IsCompeting = true;
        ScheduleProbe(now);
    }

    public void End()
    {
        IsCompeting = false;
        YieldedFrom = 0;
        _rounds = 0;
        _cycles = 0;
    }

    /// <summary>Whether it is time to test if the other flow is still there. True once for each test.</summary>
    public bool TakeProbe(long now)
    {
        if (!IsCompeting || now < _probeAt)
            return false;
        ScheduleProbe(now);
        _foreignQueue = 0;
        return true;
    }

    // The connections of an endpoint share its clock. They probe together, or each would take the others for competitors for ever.
    private void ScheduleProbe(long now) => _probeAt = ((now / ProbeInterval) + 1) * ProbeInterval;
}
