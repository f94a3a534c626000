namespace PeerPigeon.WebRtc;

/// <summary>Estimates the queue at the bottleneck from round-trip times. Times are microseconds.</summary>
/// <param name="minWindow">Bytes that stay in flight however far the window is reduced.</param>
internal sealed class QueueMonitor(int minWindow)
{
    /// <summary>The queueing delay up to which a flow that has the line to itself lets the queue grow.</summary>
    public const long Target = 40_000;

    private const long Noise = 1_000;
    private const long LeastVisible = 5_000;
    private const long Period = 30_000_000;

    // BaseDelay and _bestRate cover this period and the one before, so a changed route is learned within two periods.
    private long _periodEnd;
    private long _periodLeast = long.MaxValue;
    private double _periodRate;
    private double _bestRate;

    private long _roundLeast = long.MaxValue;
    private long _roundPeak;
    private long _peak;
    private long _previous;
    private double _meanQueue;

    /// <summary>The least recent round-trip time; 0 while unknown.</summary>
    public long BaseDelay { get; private set; }

    /// <summary>The queueing delay that lasted for the whole last round. Bursts and late acknowledgements do not raise it.</summary>
    public long Standing { get; private set; }

    /// <summary>Whether the latest packets waited about as long as packets usually do, or longer: the buffer may have been full.</summary>
    public bool IsDelayHigh { get; private set; }

    /// <summary>
    /// Whether the line was busy for the whole last round, and the queue still never reached the target. If the buffer overflowed
    /// then, it is so small that delay cannot warn of congestion.
    /// </summary>
    public bool IsBusyBelowTarget => Standing >= Noise && _peak <= Target;

    /// <summary>Whether the standing queue shows that the line is full.</summary>
    public bool IsVisible => Standing > Math.Clamp(BaseDelay / 4, LeastVisible, Target / 2);

    public bool IsAboveTarget => Standing > Math.Max(Target, 2 * MinWindowDelay);

    public bool IsNearlyEmpty => Standing < (Target / 4) + (1.5 * MinWindowDelay);

    /// <summary>The share of the window that was on the wire in the last round, and not in the queue.</summary>
    public double UnqueuedShare => Math.Max(1, BaseDelay) / (double)Math.Max(1, BaseDelay + Standing);

    // On a very slow line even the smallest window queues for longer than the target, and that is no sign of another flow.
    private double MinWindowDelay => minWindow / _bestRate;

    public void OnRoundTrip(long rtt)
    {
        _roundLeast = Math.Min(_roundLeast, rtt);
        _periodLeast = Math.Min(_periodLeast, rtt);
        BaseDelay = BaseDelay == 0 ? rtt : Math.Min(BaseDelay, rtt);
        long queue = Math.Max(rtt, _previous) - BaseDelay;
        _previous = rtt;
        _roundPeak = Math.Max(_roundPeak, queue);
        _meanQueue += (queue - _meanQueue) / 512;
        IsDelayHigh = queue > Math.Max(Noise, 0.75 * _meanQueue);
    }

    /// <summary>Discards the samples of the current round, which are from before a pause.</summary>
    public void RestartRound() => _roundLeast = long.MaxValue;

    /// <summary>Ends a round in which <paramref name="rate"/> bytes per microsecond were delivered.</summary>
    /// <returns>False if the round had no sample, because only retransmissions arrived.</returns>
    public bool EndRound(long now, double rate)
    {
        _periodRate = Math.Max(_periodRate, rate);
        _bestRate = Math.Max(_bestRate, rate);
        if (_roundLeast == long.MaxValue)
            return false;
        if (now >= _periodEnd)
        {
            (BaseDelay, _bestRate) = (_periodLeast, _periodRate);
            (_periodLeast, _periodRate, _periodEnd) = (long.MaxValue, 0, now + Period);
        }

        (Standing, _peak) = (_roundLeast - BaseDelay, _roundPeak);
        (_roundLeast, _roundPeak) = (long.MaxValue, 0);
        return true;
    }
}
