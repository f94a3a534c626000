namespace PeerPigeon.Core;

/// <summary>Estimates how long a handler takes, and from that whether a queued request can finish in time. Not thread-safe.</summary>
internal sealed class ServiceTime
{
    // The wait in a long queue is a large multiple of the mean, so the mean has to be steady.
    private const int Window = 32;

    private TimeSpan _mean, _deviation;
    private int _samples;

    /// <param name="duration">How long the handler ran.</param>
    /// <param name="wasCancelled">Whether it was cut short, so that it would have taken at least as long.</param>
    public void Add(TimeSpan duration, bool wasCancelled)
    {
        if (wasCancelled && duration < _mean)
            return;
        _samples = Math.Min(_samples + 1, Window);
        if (_samples > 1)
            _deviation += ((duration - _mean).Duration() - _deviation) / _samples;
        _mean += (duration - _mean) / _samples;
    }

    /// <summary>Whether a request will probably be finished in time.</summary>
    /// <param name="rounds">How many times each slot has to become free before it starts.</param>
    /// <param name="timeLeft">The time until its reply is due.</param>
    /// <param name="timeout">The time that it had on arrival. At most half of it is reserved for a slow run.</param>
    public bool Fits(double rounds, TimeSpan timeLeft, TimeSpan timeout)
    {
        double run = Math.Max(_mean.Ticks, Math.Min((_mean + (4 * _deviation)).Ticks, timeout.Ticks / 2));
        return (rounds * _mean.Ticks) + run <= timeLeft.Ticks;
    }
}
