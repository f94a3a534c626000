namespace PeerPigeon.Core;

/// <summary>Decides from a handler's recent run times which requests may wait for it. Not thread-safe.</summary>
/// <remarks>
/// A burst may fill the queue up to its deadlines. Under lasting overload such a queue would never shrink, and every request would start too late to
/// survive a slow run. So after the first refusal the queue is kept short, until it has been empty.
/// </remarks>
internal sealed class LoadShedder
{
    // The wait in a long queue is a large multiple of the mean, so the mean has to be steady.
    private const int Window = 32;
    private const double OverloadedWaitShare = 0.25;

    private readonly Queue<TimeSpan> _runs = [];
    private bool _isOverloaded;

    /// <param name="duration">How long the handler ran.</param>
    /// <param name="wasCancelled">Whether it was cut short, so that it would have taken at least as long.</param>
    public void OnFinished(TimeSpan duration, bool wasCancelled)
    {
        if (wasCancelled && duration < Estimate(TimeSpan.MaxValue).Mean)
            return;
        if (_runs.Count == Window)
            _runs.Dequeue();
        _runs.Enqueue(duration);
    }

    public void OnQueueEmpty() => _isOverloaded = false;

    /// <summary>Whether a new request may join the queue.</summary>
    /// <param name="rounds">How many times each slot has to become free before it starts.</param>
    /// <param name="timeLeft">The time until its reply is due.</param>
    public bool TryQueue(double rounds, TimeSpan timeLeft)
    {
        (TimeSpan mean, TimeSpan slowRun) = Estimate(timeLeft);
        double wait = rounds * mean.Ticks;
        bool fits = wait + slowRun.Ticks <= timeLeft.Ticks;
        _isOverloaded |= !fits;
        return fits && (!_isOverloaded || rounds <= 1 || wait <= timeLeft.Ticks * OverloadedWaitShare);
    }

    /// <summary>Whether a queued request, which had <paramref name="timeout"/> on arrival, can still finish in time.</summary>
    public bool MayStart(TimeSpan timeLeft, TimeSpan timeout)
    {
        bool fits = Estimate(timeout).SlowRun <= timeLeft;
        _isOverloaded |= !fits;
        return fits;
    }

    // A run counts at most with the request's own timeout, so that one patient caller does not make the handler look slow to all others.
    private (TimeSpan Mean, TimeSpan SlowRun) Estimate(TimeSpan timeout)
    {
        long sum = 0, deviations = 0, count = Math.Max(_runs.Count, 1), limit = Math.Max(timeout.Ticks, 0);
        foreach (TimeSpan run in _runs)
            sum += Math.Min(run.Ticks, limit);
        long mean = sum / count;
        foreach (TimeSpan run in _runs)
            deviations += Math.Abs(Math.Min(run.Ticks, limit) - mean);
        return (new(mean), new(Math.Max(mean, Math.Min(mean + (4 * deviations / count), limit / 2))));
    }
}
