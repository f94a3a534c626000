using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A token bucket rate limiter that rejects instead of queuing.</summary>
/// <param name="perSecond">The refill rate, in tokens per second.</param>
/// <param name="burst">The capacity. The bucket starts full.</param>
internal sealed class RateLimit(double perSecond, int burst)
{
    private readonly int _burst = burst;
    private TokenBucket _bucket = new(perSecond, burst);

    /// <summary>Takes one token, if there is one.</summary>
    public bool TryTake(MonotonicTime now) => TryTake(1, now);

    /// <summary>
    /// Takes all the requested tokens or none. A request larger than the capacity succeeds on a full bucket and leaves a negative balance.
    /// </summary>
    public bool TryTake(double tokens, MonotonicTime now) => _bucket.TryTake(now, tokens, Required(tokens));

    /// <summary>The time until one token is available.</summary>
    public TimeSpan Wait(MonotonicTime now) => Wait(1, now);

    /// <summary>The time until <see cref="TryTake(double, MonotonicTime)"/> succeeds for this number of tokens.</summary>
    public TimeSpan Wait(double tokens, MonotonicTime now) => _bucket.TimeUntil(now, Required(tokens));

    private double Required(double tokens) => Math.Min(tokens, _burst);
}
