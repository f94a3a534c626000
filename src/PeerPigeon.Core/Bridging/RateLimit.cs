namespace PeerPigeon.Core;

/// <summary>A token bucket rate limiter that rejects instead of queuing.</summary>
/// <param name="perSecond">The refill rate, in tokens per second.</param>
/// <param name="burst">The capacity. The bucket starts full.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RateLimit(double perSecond, int burst)
{
    private double _tokens = burst;
    private DateTimeOffset _last = DateTimeOffset.MinValue;

    /// <summary>Takes one token, if there is one.</summary>
    public bool TryTake(DateTimeOffset now) => TryTake(1, now);

    /// <summary>
    /// Takes all the requested tokens or none. A request larger than the capacity succeeds on a full bucket and leaves a negative balance.
    /// </summary>
    public bool TryTake(double tokens, DateTimeOffset now)
    {
        Refill(now);
        if (_tokens < Math.Min(tokens, burst))
            return false;
        _tokens -= tokens;
        return true;
    }

    /// <summary>How long until there is a token.</summary>
    public TimeSpan Wait(DateTimeOffset now) => Wait(1, now);

    /// <summary>How long until <see cref="TryTake(double, DateTimeOffset)"/> succeeds for this many tokens.</summary>
    public TimeSpan Wait(double tokens, DateTimeOffset now)
    {
        Refill(now);
        return TimeSpan.FromSeconds(Math.Max(0, Math.Min(tokens, burst) - _tokens) / perSecond);
    }

    private void Refill(DateTimeOffset now)
    {
        if (now <= _last)
            return;
        _tokens = Math.Min(burst, _tokens + ((now - _last).TotalSeconds * perSecond));
        _last = now;
    }
}
