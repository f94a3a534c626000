namespace PeerPigeon.WebRtc;

/// <summary>
/// The queueing delay at which the window is reduced. It is a fifth of the base delay as long as backoffs empty the queue. Delay that they do not
/// remove comes from jitter or from other flows, and yielding to it would starve this flow. So the target adapts, like the threshold of Google
/// Congestion Control, up to <see cref="QueueMonitor.Limit"/>. Times are microseconds.
/// </summary>
internal sealed class QueueTarget(QueueMonitor queue)
{
    // Below this, the scheduling of the two hosts looks like a queue.
    private const long Least = 4_000;
    private const long IgnoredJitter = 500;
    private const double Raise = 2, Decay = 0.7;

    // A target that is above the size of the buffer is never tested by a backoff.
    private const long DecayInterval = 5_000_000;

    private double _raised;
    private long _decayAt;
    private bool _isDraining;

    public bool IsExceeded => queue.Standing > Value;

    /// <summary>Whether the queue is long enough to show that the line is full.</summary>
    public bool IsNear => queue.Standing > Value / 2;

    /// <summary>The share of the window that keeps the line busy: what is on the wire, and a reserve for late acknowledgements.</summary>
    public double NeededShare => Math.Min(1, (queue.BaseDelay + Reserve) / Math.Max(1, queue.BaseDelay + queue.Standing));

    private double Reserve => 2 * Math.Max(0, queue.Jitter - IgnoredJitter);

    private double Value
    {
        get
        {
            double alone = Math.Max(queue.BaseDelay / 5, Least) + (2 * Reserve);
            // As in TCP Vegas, each flow may queue a few packets. A slower flow thus has a higher target, and the shares converge.
            return Math.Min(Math.Max(Math.Max(alone, _raised), queue.FewPacketsDelay), QueueMonitor.Limit);
        }
    }

    /// <summary>Lowers the target after a backoff has drained the queue, and raises it if the queue is back without that.</summary>
    public void EndRound(long now)
    {
        if (_isDraining && IsExceeded)
            Adapt(now, Math.Min(Raise * Value, QueueMonitor.Limit));
        else if (_isDraining ? !IsNear : now >= _decayAt)
            Adapt(now, Decay * _raised);
    }

    public void OnBackoff() => _isDraining = true;

    private void Adapt(long now, double raised) => (_raised, _decayAt, _isDraining) = (raised, now + DecayInterval, false);
}
