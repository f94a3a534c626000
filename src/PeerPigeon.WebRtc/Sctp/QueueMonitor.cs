namespace PeerPigeon.WebRtc;

/// <summary>Estimates the queue at the bottleneck from round-trip times. Times are microseconds.</summary>
/// <param name="minWindow">Bytes that stay in flight however far the window is reduced.</param>
/// <param name="load">Shows what the peer's other associations add to the queue.</param>
internal sealed class QueueMonitor(int minWindow, LineLoad.Share load)
{
    /// <summary>The longest queueing delay that a flow accepts unless it competes with one that fills the buffer.</summary>
    public const long Limit = 40_000;

    /// <summary>A queueing delay that only a slow line or a deep buffer shows.</summary>
    public const long LongQueue = 200_000;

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
    private long _roundJump;
    private long _ownBytesAhead;
    private long _otherDelay;
    private int _doubledSamples;
    private double _rate;
    private long _peak;
    private long _previous;
    private double _meanQueue;

    /// <summary>The least recent round-trip time; 0 while unknown.</summary>
    public long BaseDelay { get; private set; }

    /// <summary>The queueing delay that lasted for the whole last round. Bursts and late acknowledgements do not raise it.</summary>
    public long Standing { get; private set; }

    /// <summary>The part of <see cref="Standing"/> that the packets of this peer do not explain.</summary>
    public double Foreign { get; private set; }

    /// <summary>The part of <see cref="Standing"/> that the peer's other associations do not explain.</summary>
    public double WithoutSiblings { get; private set; }

    /// <summary>The highest recent delivery rate, in bytes per microsecond.</summary>
    /// <remarks>On a slow line a round has so few packets that a token bucket passes all of them at once, so its rate cannot be trusted.</remarks>
    public double BestRate => load.IsRateMeasured && minWindow / load.PeakRate > Limit ? Math.Min(_bestRate, load.PeakRate) : _bestRate;

    /// <summary>The mean of each round's largest rise between two samples. A flow that is clocked by acknowledgements causes no such jumps.</summary>
    public double Jitter { get; private set; }

    /// <summary>Whether the latest packets waited about as long as packets usually do, or longer: the buffer may have been full.</summary>
    public bool IsDelayHigh { get; private set; }

    /// <summary>
    /// Whether the line was busy for the whole last round, and the queue still never reached the limit. If the buffer overflowed
    /// then, it is so small that delay cannot warn of congestion.
    /// </summary>
    public bool IsBusyBelowLimit => Standing >= Noise && _peak <= Limit;

    /// <summary>Whether the standing queue shows that the line is full.</summary>
    public bool IsVisible => Standing > Math.Clamp(BaseDelay / 4, LeastVisible, Limit / 2);

    /// <summary>The queueing delay of the latest packet.</summary>
    public long Latest => _previous - BaseDelay;

    public bool IsAboveLimit => Standing > Limit && IsControllable;

    /// <summary>Whether a packet that was sent after a pause has waited behind another flow, and not merely for a slow line.</summary>
    public bool WasOccupied => WithoutSiblings > Math.Max(1.5 * Limit, load.IsRateMeasured ? load.DelayOf(2L * minWindow) : 0);

    /// <summary>Whether the peer's other associations keep a slow line busy, so that this one needs only its smallest window.</summary>
    public bool IsFilledBySiblings => Standing > Limit && _otherDelay > BaseDelay && load.DelayOf(2L * minWindow) > Limit && !WasOccupied;

    /// <summary>Whether the queue is longer than what a window of whole packets needs to keep the line busy.</summary>
    public bool IsControllable => Standing > 2 * MinWindowDelay;

    /// <summary>Whether the latest round trips all took twice the base delay. The bursts of slow start do that only once the line is full.</summary>
    public bool HasDoubled => _doubledSamples >= 4;

    /// <summary>The time that four packets take at this flow's current rate.</summary>
    public double FewPacketsDelay => 2 * minWindow / _rate;

    public bool IsNearlyEmpty => WithoutSiblings < (Limit / 4) + (1.5 * MinWindowDelay);

    /// <summary>The share of the window that was on the wire in the last round, and not in the queue.</summary>
    public double UnqueuedShare => Math.Max(1, BaseDelay) / (double)Math.Max(1, BaseDelay + Standing);

    // On a very slow line even the smallest window queues for longer than the limit, and that is no sign of another flow.
    private double MinWindowDelay => minWindow / BestRate;

    public void OnRoundTrip(long rtt)
    {
        _roundLeast = Math.Min(_roundLeast, rtt);
        _periodLeast = Math.Min(_periodLeast, rtt);
        BaseDelay = BaseDelay == 0 ? rtt : Math.Min(BaseDelay, rtt);
        long queue = Math.Max(rtt, _previous) - BaseDelay;
        _roundJump = Math.Max(_roundJump, _previous == 0 ? 0 : rtt - _previous);
        _previous = rtt;
        _doubledSamples = rtt - BaseDelay > Math.Max(BaseDelay, Limit / 4) ? _doubledSamples + 1 : 0;
        _roundPeak = Math.Max(_roundPeak, queue);
        _meanQueue += (queue - _meanQueue) / 512;
        IsDelayHigh = queue > Math.Max(Noise, 0.75 * _meanQueue);
    }

    /// <summary>Discards the samples of the current round, which are from before a pause.</summary>
    public void RestartRound()
    {
        _roundLeast = long.MaxValue;
        BeginRound(inFlight: 0);
    }

    /// <summary>Notes what is ahead of the packet whose acknowledgement will end the round.</summary>
    public void BeginRound(int inFlight)
    {
        _ownBytesAhead = inFlight;
        _otherDelay = load.OtherDelay;
    }

    /// <summary>Ends a round in which <paramref name="rate"/> bytes per microsecond were delivered.</summary>
    /// <returns>False if the round had no sample, because only retransmissions arrived.</returns>
    public bool EndRound(long now, double rate)
    {
        _periodRate = Math.Max(_periodRate, rate);
        _bestRate = Math.Max(_bestRate, rate);
        _rate += (rate - _rate) / 2;
        if (_roundLeast == long.MaxValue)
            return false;
        if (now >= _periodEnd)
        {
            BaseDelay = _periodLeast;
            _bestRate = _periodRate;
            _periodEnd = now + Period;
            _periodRate = 0;
            _periodLeast = long.MaxValue;
        }

        Standing = _roundLeast - BaseDelay;
        _peak = _roundPeak;
        WithoutSiblings = Standing - _otherDelay;
        Foreign = WithoutSiblings - Math.Max(0, (_ownBytesAhead / BestRate) - BaseDelay);
        Jitter += (Math.Clamp(_roundJump - MinWindowDelay, 0, Limit) - Jitter) / 16;
        _roundLeast = long.MaxValue;
        _roundPeak = 0;
        _roundJump = 0;
        return true;
    }
}
