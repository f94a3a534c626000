using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Latency, fault rates and limits of an in-memory network. Immutable; assign a new instance to change a running network.</summary>
public sealed record InMemoryNetworkOptions
{
    /// <summary>Minimum one-way latency, rounded up to whole milliseconds. Default 5 ms.</summary>
    public TimeSpan MinLatency { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Maximum one-way latency; each frame's latency is uniformly distributed. Default 25 ms.</summary>
    public TimeSpan MaxLatency { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>Probability that a frame on an open link is lost. Default 0.</summary>
    public double Loss { get; init; }

    /// <summary>Probability that a frame arrives twice. Default 0.</summary>
    public double Duplication { get; init; }

    /// <summary>Probability that a frame is held back and overtaken. At 0 (default) links keep their order.</summary>
    public double Reordering { get; init; }

    /// <summary>Maximum extra delay of a reordered frame. Default 50 ms.</summary>
    public TimeSpan ReorderSpan { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Probability that a handshake is lost and fails after <see cref="HandshakeTimeout"/>. Default 0.</summary>
    public double HandshakeLoss { get; init; }

    /// <summary>How long an attempt waits for the other side. Default 10 s.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long until a link across a partition, or to a crashed peer, closes. Default 15 s, like a keep-alive timeout.</summary>
    public TimeSpan DetectionTime { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How long a close waits for the other end before it aborts the link. Default 2 s.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Bytes in flight per direction of a link before a send is refused as full. Default 1 MiB.</summary>
    public long SendLimit { get; init; } = 1 << 20;

    /// <summary>Delivered and unreleased bytes per direction at which delivery pauses. Default 1 MiB.</summary>
    public long ReceiveWindow { get; init; } = 1 << 20;

    /// <summary>The largest frame, in bytes.</summary>
    public int MaxFrameBytes { get; init; } = ProtocolLimits.Default.MaxFrameBytes;

    /// <summary>Samples a latency, in milliseconds.</summary>
    internal long Latency(RandomStream random) => random.Between(MemoryClock.Milliseconds(MinLatency), MemoryClock.Milliseconds(MaxLatency));
}
