using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The connection count and rate limits of one IP address. The lock of <see cref="ConnectionLimiter"/> guards it, except for the message bucket, which sessions
/// charge concurrently.
/// </summary>
internal sealed class AddressState(string address, HubLimits limits)
{
    // The minimum time between refusal events, so that a connection flood does not cause an event flood.
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _messageLock = new();
    private TokenBucket _messageBucket = new(limits.MessagesPerAddress, Burst(limits.MessagesPerAddress));
    private TokenBucket _connects = new(limits.ConnectsPerAddress, Burst(limits.ConnectsPerAddress));
    private FloodDetector _flood;
    private MonotonicTime _reportedAt;

    public string Address => address;

    public HubLimits Limits => limits;

    /// <summary>Open connections.</summary>
    public int Connections { get; set; }

    /// <summary>The burst size for a rate: ten seconds' worth.</summary>
    public static int Burst(int perSecond) => (int)Math.Min(int.MaxValue, perSecond * 10L);

    /// <summary>Charges a connection attempt.</summary>
    /// <returns>Zero if it is allowed. Otherwise how long the address has exceeded its rate, at least one tick.</returns>
    public TimeSpan Connect(MonotonicTime now)
    {
        if (_connects.TryTake(now))
            return TimeSpan.Zero;
        TimeSpan flooding = _flood.Record(now, TimeSpan.Zero);
        return flooding > TimeSpan.Zero ? flooding : TimeSpan.FromTicks(1);
    }

    /// <summary>Charges messages of one of its sessions.</summary>
    /// <returns>How long that session has to wait.</returns>
    public TimeSpan Charge(MonotonicTime now, int messages)
    {
        lock (_messageLock)
            return _messageBucket.Charge(now, messages);
    }

    /// <summary>Whether to publish an event for this refusal. True at most once a minute.</summary>
    public bool ShouldReport(MonotonicTime now)
    {
        if (now - _reportedAt < ReportInterval)
            return false;
        _reportedAt = now;
        return true;
    }

    /// <summary>Whether it has no connections and full buckets, so that it can be discarded.</summary>
    public bool IsIdle(MonotonicTime now)
    {
        lock (_messageLock)
            return Connections == 0 && _connects.IsFull(now) && _messageBucket.IsFull(now);
    }
}
