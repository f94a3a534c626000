using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The sending half of a session: a sliding window with go-back-N retransmission, and the timer of RFC 6298.</summary>
/// <remarks>
/// Links are reliable, so segments are lost only with a link or a route. On a route, the window therefore follows the queuing delay instead of
/// loss. A link has its own congestion control, so there only the number of segments is limited. All times are monotonic.
/// </remarks>
internal sealed class SegmentSender
{
    public const int MaxSegments = 128, MaxSegmentBytes = 32 * 1024;

    private const int MinSegmentBytes = 2 * 1024, MinWindow = 16 * 1024, MaxWindow = 1024 * 1024;
    private static readonly TimeSpan TargetDelay = TimeSpan.FromMilliseconds(100), BaselineLifetime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongRoundTrip = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1), MaxBackoff = TimeSpan.FromSeconds(8);

    private readonly List<OutgoingSegment> _unacknowledged = [];
    private int _transmitted;       // how many of them are in flight
    private int _bytesInFlight;
    private int _window = MinWindow;
    private RoundTripEstimator _roundTrip = new();
    private TimeSpan _baseline;
    private MonotonicTime _baselineUntil;
    private MonotonicTime? _timerStart;
    private (int Transmitted, MonotonicTime At) _firstTimeout;

    /// <summary>The number of the last acknowledged segment.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The number that the next new segment gets.</summary>
    public long NextNumber => Acknowledged + _unacknowledged.Count + 1;

    /// <summary>The number of timeouts since the last progress.</summary>
    public int Timeouts { get; private set; }

    /// <summary>When <see cref="OnTimeout"/> is due; null if everything is acknowledged.</summary>
    public MonotonicTime? Deadline => _timerStart + TimeoutAfter(Timeouts);

    /// <summary>Whether another segment may be transmitted. After a timeout, a single segment probes the path.</summary>
    public bool HasRoom => (LinkSegmentBytes is not null || _bytesInFlight < _window) && _transmitted < (Timeouts > 0 ? 1 : MaxSegments);

    /// <summary>The size to which a new segment should be filled.</summary>
    /// <remarks>On a link, segments start small and grow with the data in flight, so that their number does not limit a long line.</remarks>
    public int SegmentBytes => Math.Min(
        LinkSegmentBytes is { } size ? Math.Max(Math.Min(size, MinSegmentBytes + _bytesInFlight), _bytesInFlight / 32) : _window / 4,
        MaxSegmentBytes);

    /// <summary>The segment size that the link asks for, if a link paces this sender. Null on a route.</summary>
    public int? LinkSegmentBytes { get; set; }

    /// <summary>Whether a segment exists that is not in flight.</summary>
    public bool HasUntransmitted => _transmitted < _unacknowledged.Count;

    public int BufferedBytes { get; private set; }

    public TimeSpan LastRoundTrip { get; private set; }

    /// <summary>Whether the last round trip showed a queue on the path.</summary>
    public bool IsDelayed { get; private set; }

    /// <summary>The round trip that other senders on the path have measured. The timeout allows at least for that.</summary>
    public TimeSpan SharedRoundTrip { get; set; }

    /// <summary>The wait after this many timeouts.</summary>
    public TimeSpan TimeoutAfter(int timeouts) =>
        Backoff(timeouts) + (_roundTrip.UpperBound > SharedRoundTrip ? _roundTrip.UpperBound : SharedRoundTrip);

    public void Add(byte[] data, MonotonicTime now)
    {
        _unacknowledged.Add(new(NextNumber, data, now));
        BufferedBytes += data.Length;
    }

    /// <summary>Takes the next segment that is not in flight, if there is one.</summary>
    public OutgoingSegment? Transmit(MonotonicTime now)
    {
        if (_transmitted == _unacknowledged.Count)
            return null;
        OutgoingSegment segment = _unacknowledged[_transmitted++];
        _bytesInFlight += segment.Data.Length;
        _timerStart ??= now;
        return segment;
    }

    public void OnAck(long ack, TimeSpan roundTrip, MonotonicTime now)
    {
        if (ack <= Acknowledged || ack >= NextNumber)
            return;
        // The acknowledgement echoes a packet from before the timeout, so the segments were only late and are still in flight (RFC 3522).
        while (Timeouts > 0 && roundTrip > now - _firstTimeout.At + TargetDelay && _transmitted < _firstTimeout.Transmitted)
            Transmit(now);
        bool wasWindowUsed = _bytesInFlight >= _window / 2;
        int count = (int)(ack - Acknowledged), bytes = 0;
        for (var i = 0; i < count; i++)
            bytes += _unacknowledged[i].Data.Length;
        _unacknowledged.RemoveRange(0, count);
        _transmitted = Math.Max(0, _transmitted - count);
        _bytesInFlight = Math.Max(0, _bytesInFlight - bytes);
        BufferedBytes = BufferedBytes - bytes;
        Timeouts = 0;
        Acknowledged = ack;
        Measure(roundTrip, now);
        int growth = IsDelayed ? -bytes / 2 : wasWindowUsed ? bytes : 0;
        _window = LinkSegmentBytes is null ? Math.Clamp(_window + growth, MinWindow, MaxWindow) : MinWindow;
        _timerStart = _unacknowledged.Count == 0 ? null : now;
    }

    public void OnTimeout(MonotonicTime now)
    {
        if (Timeouts++ == 0)
            _firstTimeout = (_transmitted, now);
        GoBack();
        _timerStart = now;
    }

    /// <summary>Restarts the timer without retransmitting, because the segments still wait in a local queue.</summary>
    public void Postpone(MonotonicTime now) => _timerStart = now;

    /// <summary>Forgets the measurements of the former path.</summary>
    /// <param name="resends">Whether the segments in flight are lost or overdue, and should be sent again at once.</param>
    public void OnPathChanged(bool resends)
    {
        _roundTrip = new();
        _baselineUntil = MonotonicTime.MinValue;
        if (!resends)
            return;
        Timeouts = 0;
        _timerStart = null;
        GoBack();
    }

    public void Measure(TimeSpan roundTrip, MonotonicTime now)
    {
        LastRoundTrip = roundTrip = TimeSpan.FromTicks(Math.Clamp(roundTrip.Ticks, 0, BaselineLifetime.Ticks));
        bool isFirst = !_roundTrip.HasSamples;
        _roundTrip.Add(roundTrip);
        // The route may have become longer. The window is drained too, or the session's own queue would become part of the baseline.
        if (now >= _baselineUntil)
            _window = MinWindow;
        if (now >= _baselineUntil || roundTrip <= _baseline)
        {
            _baselineUntil = now + BaselineLifetime;
            _baseline = roundTrip;
        }

        IsDelayed = roundTrip > (isFirst ? LongRoundTrip : _baseline + TargetDelay);
    }

    private static TimeSpan Backoff(int attempts) => TimeSpan.FromTicks(Math.Min(MinTimeout.Ticks << Math.Min(attempts, 8), MaxBackoff.Ticks));

    private void GoBack()
    {
        _window = MinWindow;
        _bytesInFlight = 0;
        _transmitted = 0;
    }
}

/// <summary>A segment that is kept until it is acknowledged.</summary>
internal readonly record struct OutgoingSegment(long Number, byte[] Data, MonotonicTime CreatedAt);
