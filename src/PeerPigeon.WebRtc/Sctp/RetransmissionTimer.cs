namespace PeerPigeon.WebRtc;

/// <summary>The T3-rtx timer with a tail loss probe: without a SACK it first sends a probe, then times out. Times are microseconds.</summary>
internal sealed class RetransmissionTimer(
    SctpOptions options, AssociationContext context, SctpPath path, OutstandingData sent, SctpStatistics statistics)
{
    private const int MaxPromptAcks = 16;

    // After a loss, a fast path delivers new data, and so a sample, well within this time.
    private const long SampleTime = 500_000;

    // Associations with dead peers keep their bytes in flight, although those occupy no line.
    private const long MaxOtherDelay = 1_000_000;

    private bool _hasProbed;
    private bool _isProbePending;
    private int _timeouts;
    private int _backoff;
    private long _unmeasuredSince = WebRtc.Deadline.None;
    private int _promptAcks;

    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    // How long the peer may delay the acknowledgement of a single packet.
    private long PeerAckDelay => context.Peer.ZeroChecksum || _promptAcks == MaxPromptAcks ? 2 * options.AckDelay : options.BrowserAckDelay;

    /// <summary>
    /// Restarts the timer after a send or an acknowledgement. A probe is due after two round trips plus the peer's ack delay; after the probe, the
    /// RTO applies and doubles with each timeout.
    /// </summary>
    public void Arm(long now)
    {
        if (sent.Chunks.Count == 0)
        {
            Deadline = WebRtc.Deadline.None;
            return;
        }

        bool probe = !_hasProbed && sent.InFlight.Count > 0 && path.RoundTrip.Smoothed > 0;
        long wait = probe
            ? Math.Max(options.ProbeMin, (2 * path.RoundTrip.Smoothed) + (sent.PacketsInFlight <= 1 ? PeerAckDelay : 0))
            : Math.Min(options.DataRtoMax, path.RoundTrip.Timeout << Math.Min(10, _backoff));

        // The round trip may have been measured before the other associations filled the line.
        Deadline = now + Math.Max(wait, Math.Min(options.DataRtoMax, wait + Math.Min(MaxOtherDelay, path.Load.OtherDelay)));
    }

    /// <summary>Handles the expired timer.</summary>
    /// <returns>Whether it was a timeout: everything outstanding is lost.</returns>
    public bool OnDeadline(long now)
    {
        if (!_hasProbed && sent.InFlight.Count > 0)
        {
            _hasProbed = true;
            _isProbePending = true;
            statistics.Probes++;
            Arm(now);
            return false;
        }

        statistics.Timeouts++;
        _backoff = _backoff + 1;
        _unmeasuredSince = Math.Min(_unmeasuredSince, now);
        if (++_timeouts > options.MaxRetransmissions)
        {
            context.End($"nothing was acknowledged after {options.MaxRetransmissions} retransmission timeouts");
            return false;
        }

        // The second timeout in a row no longer relies on gap blocks.
        if (_timeouts > 1)
            sent.ForgetGapAcks();
        path.Congestion.OnTimeout(sent.BytesInFlight);
        sent.MarkAllLost();
        Arm(now);
        return true;
    }

    public void Stop() => Deadline = WebRtc.Deadline.None;

    /// <summary>Whether the next packet is a probe, which ignores the windows. True once for each probe.</summary>
    public bool TakeProbe()
    {
        bool isPending = _isProbePending;
        _isProbePending = false;
        return isPending;
    }

    /// <summary>A SACK acknowledged something, or the path has changed.</summary>
    /// <remarks>
    /// The backoff outlasts acknowledgements that yield no round trip (Karn's algorithm). Behind a queue that is longer than the timeout, every
    /// packet would otherwise be retransmitted, and none would ever be measured.
    /// </remarks>
    /// <param name="now">Microseconds.</param>
    /// <param name="isAmbiguous">Whether it acknowledged data, and does not show which transmission arrived.</param>
    public void OnProgress(long now, bool isAmbiguous)
    {
        _timeouts = 0;
        if (!isAmbiguous)
            _unmeasuredSince = WebRtc.Deadline.None;
        if (now - SampleTime < _unmeasuredSince)
        {
            _backoff = 0;
            _hasProbed = false;
        }
    }

    /// <summary>A SACK showed a live peer with a zero window, which may last indefinitely.</summary>
    public void OnZeroWindow() => _backoff = _timeouts = Math.Min(_timeouts, options.MaxRetransmissions / 2);

    /// <summary>A browser that acknowledges lone packets at once, many in a row, need not be given time to do it.</summary>
    /// <param name="roundTrip">The round trip of the only packet in flight; 0 if there were several, or it was not measured.</param>
    /// <param name="hasDuplicates">Whether the SACK reported duplicates, which shows that the acknowledgement was only delayed.</param>
    public void OnAckDelay(long roundTrip, bool hasDuplicates)
    {
        if (hasDuplicates || roundTrip - path.RoundTrip.Smoothed > options.BrowserAckDelay / 4)
            _promptAcks = 0;
        else if (roundTrip > 0)
            _promptAcks = Math.Min(MaxPromptAcks, _promptAcks + 1);
    }
}
