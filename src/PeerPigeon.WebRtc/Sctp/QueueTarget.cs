namespace PeerPigeon.WebRtc;

/// <summary>
/// The queueing delay at which the window is reduced. It is a fifth of the base delay as long as backoffs drain the queue. Delay that they do not
/// remove comes from jitter or from other flows, and yielding to it would starve this flow. So the target rises, like the threshold of Google
/// Congestion Control, up to <see cref="QueueMonitor.Limit"/>, until a probe finds the queue empty. Times are microseconds.
/// </summary>
internal sealed class QueueTarget(QueueMonitor queue)
{
    // Below these, the scheduling of the two hosts looks like a queue, or like jitter.
    private const long Least = 4_000, IgnoredJitter = 500;

    // Each probe leaves part of the line to a competitor, so those that keep failing are spaced out.
    private const long ProbeInterval = 1_000_000, LongProbeInterval = 5_000_000;
    private const int QuickProbes = 2;

    private double _raised;
    private long _probeAt;
    private int _probes;
    private bool _isDraining;

    public bool IsExceeded => queue.Standing > Value;

    /// <summary>Whether the queue is long enough to show that the line is full.</summary>
    public bool IsNear => queue.Standing > Value / 2;

    /// <summary>Whether the queue is so short that the target need not be raised.</summary>
    public bool IsDrained => queue.Standing < Normal / 2;

    /// <summary>The share of the window that keeps the line busy: what is on the wire, and a reserve for late acknowledgements.</summary>
    public double NeededShare => Math.Min(1, (queue.BaseDelay + Reserve) / Math.Max(1, queue.BaseDelay + queue.Standing));

    private double Reserve => 3 * Math.Max(0, queue.Jitter - IgnoredJitter);

    // As in TCP Vegas, each flow may queue a few packets. A slower flow thus has a higher target, and the shares converge.
    private double Normal => Math.Min(Math.Max(Math.Max(queue.BaseDelay / 5, Least) + (2 * Reserve), queue.FewPacketsDelay), QueueMonitor.Limit);

    private double Value => Math.Max(_raised, Normal);

    /// <summary>Doubles the target if the queue exceeds it again without having drained since the last backoff.</summary>
    public void EndRound()
    {
        if (_isDraining && IsExceeded)
        {
            _raised = Math.Min(2 * Value, QueueMonitor.Limit);
            _isDraining = false;
        }

        _isDraining &= IsNear;
    }

    public void OnBackoff() => _isDraining = true;

    public void Reset()
    {
        _raised = 0;
        _probes = 0;
        _isDraining = false;
    }

    /// <summary>Whether it is time to test if the target must stay raised. True once for each test.</summary>
    /// <remarks>
    /// The connections of an endpoint share its clock and probe together. Only then does their queue empty, so that one that started late
    /// learns the base delay.
    /// </remarks>
    public bool TakeProbe(long now)
    {
        if (now < _probeAt)
            return false;

        bool isOnTime = now - _probeAt < ProbeInterval / 4;
        _probeAt = ((now / ProbeInterval) + 1) * ProbeInterval;
        bool isContended = _raised > Normal || queue.FewPacketsDelay >= QueueMonitor.Limit;
        _probes = isContended ? _probes + 1 : 0;
        return isOnTime && isContended && (_probes <= QuickProbes || now % LongProbeInterval < ProbeInterval);
    }
}
