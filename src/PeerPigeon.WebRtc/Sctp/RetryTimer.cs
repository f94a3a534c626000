namespace PeerPigeon.WebRtc;

/// <summary>The retransmission timer for handshake and shutdown chunks: T1 and T2 of RFC 9260. Times are microseconds.</summary>
internal sealed class RetryTimer(SctpOptions options, AssociationContext context)
{
    private int _tries;
    private long _sentAt;

    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    /// <summary>Something went out; the wait doubles with each repetition.</summary>
    public void Arm(long now)
    {
        _sentAt = now;
        Deadline = now + Math.Min(options.RtoInitial << Math.Min(8, _tries), options.RtoMax);
    }

    /// <summary>Starts the timer for a new chunk, resetting the backoff.</summary>
    public void Restart(long now)
    {
        _tries = 0;
        Arm(now);
    }

    public void Stop()
    {
        _tries = 0;
        Deadline = WebRtc.Deadline.None;
    }

    /// <summary>Time to send it again.</summary>
    /// <returns>False if the retry limit is exceeded, which ends the association.</returns>
    public bool Retry(long now)
    {
        if (++_tries > options.MaxHandshakeTries)
        {
            context.End($"no answer to {options.MaxHandshakeTries} attempts in state {context.State}");
            return false;
        }

        Arm(now);
        return true;
    }

    /// <summary>The round trip to a response that arrives now, in microseconds; null after a retransmission (Karn's rule).</summary>
    public long? RoundTrip(long now) => _tries == 0 ? now - _sentAt : null;
}
