namespace PeerPigeon.Hub;

/// <summary>
/// A token bucket rate limiter that can go into debt. <see cref="Charge"/> always succeeds and returns how long to wait before reading the next
/// message, so a burst is throttled and nothing is lost.
/// </summary>
internal struct TokenBucket(int perSecond, int burst)
{
    private double _tokens = burst;
    private long _last = long.MinValue;

    /// <summary>Charges <paramref name="cost"/> messages at <paramref name="now"/>.</summary>
    /// <returns>Zero, or the time after which the debt is repaid.</returns>
    public TimeSpan Charge(DateTimeOffset now, int cost)
    {
        Refill(now);
        _tokens -= cost;
        return _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / perSecond);
    }

    /// <summary>Charges <paramref name="cost"/> only if enough tokens are left. For requests that are refused instead of delayed.</summary>
    public bool TryTake(DateTimeOffset now, int cost = 1)
    {
        Refill(now);
        if (_tokens < cost)
            return false;
        _tokens -= cost;
        return true;
    }

    /// <summary>Whether the bucket has refilled completely.</summary>
    public bool IsFull(DateTimeOffset now)
    {
        Refill(now);
        return _tokens >= burst;
    }

    private void Refill(DateTimeOffset now)
    {
        if (_last != long.MinValue && now.Ticks > _last)
            _tokens = Math.Min(burst, _tokens + ((now.Ticks - _last) * (double)perSecond / TimeSpan.TicksPerSecond));
        _last = Math.Max(_last, now.Ticks);
    }
}
