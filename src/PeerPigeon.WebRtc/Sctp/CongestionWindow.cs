namespace PeerPigeon.WebRtc;

/// <summary>
/// How many bytes may be in flight: CUBIC (RFC 9438) that ignores random loss and keeps the queue short unless another flow fills it.
/// It decides once a round trip, by the first rule that applies:
/// <list type="number">
/// <item>Congestion loss (<see cref="LossClassifier"/>) after slow start: × 0.7, then growth along the curve of <see cref="Cubic"/>.</item>
/// <item>Loss above <see cref="SctpOptions.LossTolerance"/>: less by the share that was lost, at least × 0.7.</item>
/// <item>A queue above its limit (<see cref="QueueMonitor"/>), which is lower while other associations fill a slow line: less by the share
/// that is queued, at least × 0.3. This rule is off in competitive mode (<see cref="CompetitionDetector"/>).</item>
/// <item>Slow start doubles the window until the delay rises.</item>
/// <item>A queue above <see cref="QueueTarget"/>: less by the share that is queued, at least × 0.5. Also off in competitive mode.</item>
/// <item>Without recent congestion or a competitor: a sixteenth more, or one packet more once the queue is near its target.</item>
/// </list>
/// </summary>
/// <remarks>
/// Radio links and crowded sockets lose packets without congestion; halving the window for that, as RFC 9260 does, leaves 0.7 MB/s at
/// 1 % and 20 ms. The window never exceeds <see cref="SctpOptions.CongestionCap"/>, nor behind a long queue
/// <see cref="CompetitionDetector.MaxWindow"/>. The queue of the peer's other associations is not a competitor (<see cref="LineLoad"/>).
/// </remarks>
internal sealed class CongestionWindow
{
    // A probe keeps this share of what the path holds in flight, for long enough to overlap with the probes of other connections.
    // A deeper one would also empty the queue of a competitor that has just reduced its window.
    private const double ProbeGain = 0.85;
    private const long ProbeTime = 200_000;

    // The probe of a raised target is more frequent, so it gives up less, and only for about two round trips.
    private const double ShortProbeGain = 0.8;

    // A backoff aims a little below what the path holds, so that the queue empties and every flow sees the base delay.
    private const double DrainGain = 0.95;
    private const int StaleTimeouts = 16;
    private const int StartupLosses = 12;
    private const double Unlimited = double.MaxValue;

    private readonly SctpOptions _options;
    private readonly LineLoad.Share _load;
    private readonly int _floor;
    private readonly int _drainFloor;
    private readonly int _initial;
    private readonly QueueMonitor _queue;
    private readonly QueueTarget _target;
    private readonly LossClassifier _losses;
    private readonly CompetitionDetector _competition;
    private readonly Cubic _cubic = new();
    private double _window;

    // Below it the window doubles each round: Unlimited in slow start, otherwise the window to return to after a timeout, pause or probe.
    private double _threshold = Unlimited;

    // Above the threshold, what each acknowledged byte adds. Growing in one step would send a burst into the buffer.
    private double _growth;
    private long _slowStartQueue;
    private int _ceiling = int.MaxValue;
    private long _probeUntil;
    private bool _probeSawEmpty;

    // Packet numbers.
    private long _roundEnd;
    private long _recoveryEnd;

    private long _roundBegan;
    private long _roundBytes;
    private bool _used;
    private bool _isFirstRound;
    private bool _isConserving;

    public CongestionWindow(SctpOptions options, LineLoad.Share load)
    {
        _options = options;
        _load = load;
        _floor = Math.Min(4 * options.MaxPacketBytes, options.CongestionCap);
        _initial = Math.Min(options.InitialWindowPackets * options.MaxPacketBytes, options.CongestionCap);

        // Two packets, since the last packet may exceed the window.
        _drainFloor = Math.Min(3 * options.MaxPacketBytes / 2, options.CongestionCap);
        _window = _initial;
        _queue = new(2 * options.MaxPacketBytes, load);
        _target = new(_queue);
        _losses = new(options);
        _competition = new(options.MaxPacketBytes);
    }

    /// <summary>Bytes that may be in flight now.</summary>
    public int Bytes => Math.Min(_ceiling, (int)_window);

    /// <summary>The minimum recent round-trip time in microseconds; 0 while unknown.</summary>
    public long LeastDelay => _queue.BaseDelay;

    private bool IsSlowStart => _threshold == Unlimited;

    private bool IsProbing => _probeUntil != 0;

    private bool CanMeetTargetByDraining => _target.IsExceeded && _queue.IsControllable && !_competition.IsCompeting;

    // The first packets into a buffer that a competitor has filled are lost at any rate. As in BBR's startup, a few losses do not end it.
    private bool IsJoiningFullBuffer => IsSlowStart && _competition.IsCompeting && _losses.RecentPackets < StartupLosses;

    public void OnRoundTrip(long rtt) => _queue.OnRoundTrip(rtt);

    /// <summary>A chunk of <paramref name="packet"/> was lost. Packets from before the last reduction do not count again.</summary>
    public void OnLost(int bytes, long packet)
    {
        if (packet >= _recoveryEnd)
            _losses.OnLost(bytes, _queue.IsDelayHigh);
    }

    /// <summary>
    /// Applies packet conservation until the round ends, so that retransmissions do not overflow a full queue again.
    /// </summary>
    public void Conserve(int inFlight)
    {
        _ceiling = Math.Max(_floor, Math.Min(_ceiling, inFlight));
        _isConserving = true;
    }

    /// <summary>An acknowledgement came.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="bytes">Newly acknowledged.</param>
    /// <param name="inFlight">Bytes in flight before it came.</param>
    /// <param name="packet">The latest packet that arrived.</param>
    /// <param name="nextPacket">The packet that will be sent next: when it has arrived, a round is over.</param>
    public void OnAcked(long now, int bytes, int inFlight, long packet, long nextPacket)
    {
        _roundBytes += bytes;
        if (packet >= _recoveryEnd)
            _losses.OnDelivered(bytes, _queue.IsDelayHigh);
        bool used = 2L * inFlight >= Bytes;
        _used |= used;
        // The end of the round would come a doubling later.
        if (IsSlowStart && used && _queue.HasDoubled && !_competition.IsCompeting)
            _threshold = _window;

        if (used && !IsProbing)
            _window = Math.Min(_options.CongestionCap, _window < _threshold ? Math.Min(_threshold, _window + bytes) : _window + (bytes * _growth));

        // The ceiling is lifted as in slow start, without a burst (RFC 6937).
        if (!_isConserving)
            _ceiling = _ceiling < _window ? _ceiling + bytes : int.MaxValue;
        if (packet >= _roundEnd)
        {
            _roundEnd = nextPacket;
            EndRound(now);
            _queue.BeginRound(inFlight - bytes);
        }

        LimitQueue(now);
        if (IsSlowStart)
            return;
        if (_competition.TakeProbe(now))
        {
            BeginProbe(now, nextPacket, ProbeGain * _queue.UnqueuedShare, ProbeTime);
            return;
        }

        bool isShortProbeDue = _target.TakeProbe(now);
        bool mayProbe = used && !_competition.IsCompeting && !IsProbing;
        if (isShortProbeDue && mayProbe)
            BeginProbe(now, nextPacket, ShortProbeGain * _target.NeededShare, LeastDelay);
    }

    public void OnTimeout(int inFlight)
    {
        // A lone message that meets a sudden queue times out too. That says nothing about the window, so slow start goes on.
        if (!IsSlowStart || inFlight > _options.MaxPacketBytes)
            _threshold = Math.Max((IsProbing ? _threshold : _window) / 2, _floor);
        _window = _floor;
        _ceiling = int.MaxValue;
        _probeUntil = 0;
        _cubic.Restart(!IsSlowStart && (_competition.IsCompeting || _cubic.IsRecent) ? _threshold : 0);
        _losses.OnReduced();
    }

    /// <summary>Sending resumes with nothing in flight, after <paramref name="timeouts"/> timeouts: the window halves with each.</summary>
    public void OnResumed(long now, long timeouts)
    {
        _roundBegan = now;
        _roundBytes = 0;
        _isFirstRound = true;
        _queue.RestartRound();

        // The initial window alone would occupy a line of 256 kbit/s for 400 ms, on each link that starts.
        if (IsSlowStart && _window <= 2 * _initial && _load.HadLongQueue(now))
            _window = Math.Min(_window, _floor);
        if (timeouts == 0)
            return;
        _threshold = Math.Max(_threshold, _window);
        _window = Math.Max(Math.Min(_initial, _window), (int)_window >> (int)Math.Min(StaleTimeouts, timeouts));

        // Nothing is known of the path any more. A threshold that a few small messages left behind would slow the next large one.
        if (timeouts >= StaleTimeouts)
            _threshold = Unlimited;
    }

    // Applies to each acknowledgement, because behind a long queue a mesh may end the link's turn before the round is over.
    private void LimitQueue(long now)
    {
        // The measured rate lags behind slow start, which may therefore go on beside a competitor until the round trip has doubled.
        bool isGaining = IsSlowStart && _queue.Latest < Math.Max(QueueMonitor.LongQueue, LeastDelay + (2 * _slowStartQueue));
        if (_competition.IsCompeting ? isGaining : _queue.Latest < QueueMonitor.LongQueue || _queue.Foreign > QueueMonitor.Limit)
            return;

        // A link that is alone has no turns, so a small window can wait for the end of the round.
        if (!_competition.IsCompeting && _load.OtherDelay == 0 && _window <= 2 * _initial)
            return;
        _window = Math.Min(_window, Math.Max(_floor, _competition.MaxWindow(_queue)));
        if (_competition.IsCompeting)
            return;
        _load.OnLongQueue(now);
        if (!IsSlowStart && !IsProbing)
            _threshold = Math.Min(_threshold, _window);
    }

    private void EndRound(long now)
    {
        long duration = Math.Max(1, now - _roundBegan);
        bool isMeasured = _queue.EndRound(now, _roundBytes / (double)duration);
        _competition.EndRound(_queue, isAfterPause: _isFirstRound && isMeasured);
        if (isMeasured && !IsProbing)
            _target.EndRound();

        _growth = 0;

        // The first packet after a pause can only have waited behind the packets of another flow.
        if (_isFirstRound && isMeasured && !_competition.IsCompeting && _queue.WasOccupied)
            Compete(now);
        else if (IsProbing)
            ContinueProbe(now, duration);
        else if (_losses.IsCongested && !IsSlowStart)
            Reduce(_losses.IsLossyPath ? Math.Clamp(_queue.UnqueuedShare, Cubic.Beta, 0.85) : Cubic.Beta, _queue.IsBusyBelowLimit);
        else if (_losses.IsExcessive && !IsJoiningFullBuffer)
            Reduce(Math.Max(Cubic.Beta, 1 - _losses.Rate), isSmallBufferFull: false);
        else if (_queue.IsFilledBySiblings && !_competition.IsCompeting)
            Drain(Math.Max(0.3, DrainGain * _queue.UnqueuedShare));
        else if (_queue.IsAboveLimit && !_competition.IsCompeting)
            BackOff(now);
        else if (IsSlowStart)
            CheckSlowStart();
        else if (_used && isMeasured && CanMeetTargetByDraining)
            Drain(Math.Max(0.5, DrainGain * _target.NeededShare));
        else if (_used && _window >= _threshold)
            _growth = Math.Clamp(Increase(duration) / _window, 0, 0.5);

        _losses.EndRound();
        _roundBegan = now;
        _roundBytes = 0;
        _used = false;
        _isConserving = false;
        _isFirstRound &= !isMeasured;
    }

    private double Increase(long duration)
    {
        double cubic = _cubic.NextRound(duration) - _window;
        if (_competition.IsCompeting)
            return cubic;
        if (_cubic.IsRecent && !_losses.IsLossyPath)
            return Math.Min(cubic, Math.Max(_options.MaxPacketBytes, _window / 16));
        return Math.Max(_options.MaxPacketBytes, _target.IsNear ? 0 : _window / 16);
    }

    private void Reduce(double factor, bool isSmallBufferFull)
    {
        double before = IsSlowStart ? _window : Math.Max(_window, _threshold);
        _threshold = Math.Max(_floor, before * factor);
        _window = Math.Min(_window, _threshold);
        _recoveryEnd = _roundEnd;
        _losses.OnReduced();

        // Otherwise a burst overflowed the buffer, as after a stall of either host. CUBIC would leave the line half empty for seconds.
        if (isSmallBufferFull || _cubic.IsRecent || _competition.IsCompeting)
            _cubic.OnCongestion(before, _threshold);
    }

    private void BackOff(long now)
    {
        if (_competition.CountBackoff(now, _window, _queue))
            Compete(now);
        else
            Drain(Math.Max(0.3, DrainGain * _queue.UnqueuedShare));
    }

    private void Drain(double share)
    {
        _threshold = _window = Math.Max(_drainFloor, _window * share);
        _target.OnBackoff();
    }

    // Slow start takes back what the backoffs gave away.
    private void Compete(long now)
    {
        _competition.Begin(now);
        _threshold = Unlimited;
        _slowStartQueue = _queue.Standing;
    }

    private void CheckSlowStart()
    {
        if (_competition.IsCompeting && _queue.WithoutSiblings < QueueMonitor.Limit / 4)
            _competition.End();

        // What the competitor has added to the queue while this flow sent little must not end slow start.
        if (!_used || _isFirstRound)
            _slowStartQueue = _queue.Standing;
        if (!_used)
            return;
        if (!_competition.IsCompeting)
        {
            if (_queue.IsVisible)
                _threshold = _window;
        }
        else if (_window >= _competition.YieldedFrom && _queue.Standing - _slowStartQueue > (LeastDelay + _slowStartQueue) / 4)
        {
            _threshold = _window;
            _cubic.Restart(_window);
        }
    }

    // Takes our own packets out of the queue, like ProbeRTT of BBR. Whatever remains there belongs to another flow.
    private void BeginProbe(long now, long nextPacket, double share, long time)
    {
        _threshold = Math.Max(_threshold, _window);
        _window = Math.Max(_drainFloor, share * _window);
        _probeUntil = now + LeastDelay + _queue.Standing + time;
        _probeSawEmpty = false;
        _roundEnd = nextPacket;
    }

    private void ContinueProbe(long now, long duration)
    {
        _cubic.NextRound(duration);
        _probeSawEmpty |= _competition.IsCompeting ? _queue.IsNearlyEmpty : _target.IsDrained;
        if (now < _probeUntil)
            return;
        _probeUntil = 0;
        if (!_probeSawEmpty)
            return;
        // One step at a time: a paced competitor also leaves the queue empty for a moment.
        if (_competition.IsCompeting)
        {
            _cubic.Reset();
            _threshold = Math.Min(_threshold, _window / ProbeGain);
        }
        else
        {
            _target.Reset();
        }

        _competition.End();
    }
}
