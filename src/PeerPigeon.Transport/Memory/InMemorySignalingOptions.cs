namespace PeerPigeon.Transport;

/// <summary>Latency, fault rates and limits of in-memory hub connections. Immutable; assign a new instance to change them at run time.</summary>
public sealed record InMemorySignalingOptions
{
    /// <summary>Minimum one-way latency, rounded up to whole milliseconds. Default 5 ms.</summary>
    public TimeSpan MinLatency { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Maximum one-way latency; each message's latency is uniformly distributed, and order is preserved. Default 25 ms.</summary>
    public TimeSpan MaxLatency { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>Probability that a connection is refused. Default 0.</summary>
    public double Refusal { get; init; }

    /// <summary>Probability, per message either way, that the connection breaks instead of carrying it. Default 0.</summary>
    public double Breakage { get; init; }

    /// <summary>How long a close waits for the other end before it aborts the connection. Default 2 s.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Bytes in flight per direction before a send is refused as full. Default 1 MiB.</summary>
    public long SendLimit { get; init; } = 1 << 20;

    /// <summary>Samples a latency, in milliseconds.</summary>
    internal long Latency(RandomStream random) => random.Between(MemoryClock.Milliseconds(MinLatency), MemoryClock.Milliseconds(MaxLatency));
}
