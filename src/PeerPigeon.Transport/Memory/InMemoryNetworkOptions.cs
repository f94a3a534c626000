using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Latency, fault rates and limits of an in-memory network. Immutable; assign a new instance to change a running network.</summary>
public sealed record InMemoryNetworkOptions
{
    /// <summary>Minimum one-way latency, rounded up to whole milliseconds. Default 5 ms.</summary>
    public TimeSpan MinLatency { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Maximum one-way latency; each frame's latency is uniformly distributed. Default 25 ms.</summary>
    public TimeSpan MaxLatency { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>Prefer <see cref="PacketLoss"/>. Probability that a whole frame vanishes, which a real link never lets happen. Default 0.</summary>
    public double Loss { get; init; }

    /// <summary>
    /// Probability that a packet of 1,200 bytes is lost, from 0 to below 1. Links retransmit it, so its frame and all later ones arrive late, but in
    /// order. Default 0.
    /// </summary>
    public double PacketLoss
    {
        get;
        init => field = value is >= 0 and < 1 ? value : throw new ArgumentOutOfRangeException(
            nameof(value), value, "PacketLoss must be from 0 to below 1, such as 0.02 for 2 %; to lose everything, use a partition");
    }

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

    /// <summary>Samples how many milliseconds a frame waits for its slowest packet. The timeout doubles with each loss of one packet.</summary>
    internal long RetransmissionDelay(int frameBytes, RandomStream random)
    {
        const int packetBytes = 1200;
        const int maxRetransmissions = 8;
        const long minTimeout = 200;
        int mostLosses = 0;
        for (int offset = 0; PacketLoss > 0 && offset <= frameBytes; offset += packetBytes)
        {
            int losses = 0;
            while (losses < maxRetransmissions && random.Chance(PacketLoss))
                losses++;
            mostLosses = Math.Max(mostLosses, losses);
        }

        long timeout = Math.Max(minTimeout, 2 * MemoryClock.Milliseconds(MaxLatency));
        return timeout * ((1L << mostLosses) - 1);
    }

    /// <summary>Samples a latency, in milliseconds.</summary>
    internal long Latency(RandomStream random) => random.Between(MemoryClock.Milliseconds(MinLatency), MemoryClock.Milliseconds(MaxLatency));
}
