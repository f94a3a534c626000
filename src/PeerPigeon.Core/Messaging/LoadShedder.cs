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

    private TimeSpan _mean, _deviation;
    private int _samples;
    private bool _isOverloaded;

    /// <param name="duration">How long the handler ran.</param>
    /// <param name="wasCancelled">Whether it was cut short, so that it would have taken at least as long.</param>
    public void OnFinished(TimeSpan duration, bool wasCancelled)
    {
        if (wasCancelled && duration < _mean)
            return;
        _samples = Math.Min(_samples + 1, Window);
        if (_samples > 1)
            _deviation += ((duration - _mean).Duration() - _deviation) / _samples;
        _mean += (duration - _mean) / _samples;
    }

    public void OnQueueEmpty() => _isOverloaded = false;

    /// <summary>Whether a new request may join the queue.</summary>
    /// <param name="rounds">How many times each slot has to become free before it starts.</param>
    /// <param name="timeLeft">The time until its reply is due.</param>
    public bool TryQueue(double rounds, TimeSpan timeLeft)
    {
        double wait = rounds * _mean.Ticks;
        bool fits = wait + Reserve(timeLeft).Ticks <= timeLeft.Ticks;
        _isOverloaded |= !fits;
        return fits && (!_isOverloaded || rounds <= 1 || wait <= timeLeft.Ticks * OverloadedWaitShare);
    }

    /// <summary>Whether a queued request, which had <paramref name="timeout"/> on arrival, can still finish in time.</summary>
    public bool MayStart(TimeSpan timeLeft, TimeSpan timeout)
    {
        bool fits = Reserve(timeout) <= timeLeft;
        _isOverloaded |= !fits;
        return fits;
    }

    // The time for a slow run, but for the variation at most half of the timeout.
    private TimeSpan Reserve(TimeSpan timeout) => new(Math.Max(_mean.Ticks, Math.Min((_mean + (4 * _deviation)).Ticks, timeout.Ticks / 2)));
}
