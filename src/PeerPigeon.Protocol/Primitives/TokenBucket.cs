using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>A token bucket that starts full and can go into debt. It is a mutable struct, so keep it in a field that is not readonly.</summary>
/// <param name="perSecond">Tokens added per second.</param>
/// <param name="burst">The capacity of the bucket.</param>
[StructLayout(LayoutKind.Auto)]
internal struct TokenBucket(double perSecond, int burst)
{
    private double _tokens = burst;
    private MonotonicTime _refilledAt;

    /// <summary>Takes the tokens even if that leaves a debt. For callers that delay work instead of rejecting it.</summary>
    /// <returns>The time until the debt is repaid, or zero if there is none.</returns>
    public TimeSpan Charge(MonotonicTime now, double cost)
    {
        Refill(now);
        _tokens -= cost;
        return _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / perSecond);
    }

    /// <summary>Takes the tokens only if the bucket holds that many.</summary>
    public bool TryTake(MonotonicTime now, double cost = 1) => TryTake(now, cost, required: cost);

    /// <summary>Takes <paramref name="cost"/> tokens only if the bucket holds <paramref name="required"/>. Any shortfall becomes a debt.</summary>
    public bool TryTake(MonotonicTime now, double cost, double required)
    {
        Refill(now);
        if (_tokens < required)
            return false;
        _tokens -= cost;
        return true;
    }

    /// <summary>The time until the bucket holds <paramref name="required"/> tokens, which must not exceed its capacity.</summary>
    public TimeSpan TimeUntil(MonotonicTime now, double required)
    {
        Refill(now);
        return TimeSpan.FromSeconds(Math.Max(0, required - _tokens) / perSecond);
    }

    public bool IsFull(MonotonicTime now)
    {
        Refill(now);
        return _tokens >= burst;
    }

    private void Refill(MonotonicTime now)
    {
        if (now <= _refilledAt)
            return;
        _tokens = Math.Min(burst, _tokens + ((now - _refilledAt).TotalSeconds * perSecond));
        _refilledAt = now;
    }
}
