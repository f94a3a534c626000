namespace PeerPigeon.WebRtc;

/// <summary>Counters of an association; they only grow.</summary>
internal sealed class SctpStatistics
{
    /// <summary>Packets built.</summary>
    public long PacketsSent { get; set; }

    /// <summary>Payload bytes put into packets for the first time.</summary>
    public long BytesSent { get; set; }

    /// <summary>Chunks sent again.</summary>
    public long Retransmissions { get; set; }

    /// <summary>Tail loss probes.</summary>
    public long Probes { get; set; }

    /// <summary>Retransmission timeouts.</summary>
    public long Timeouts { get; set; }

    /// <summary>Messages abandoned because they ran out of retransmissions or time.</summary>
    public long MessagesAbandoned { get; set; }

    /// <summary>
    /// Data chunks dropped because a window, <see cref="SctpOptions.OutOfOrderTsns"/> or <see cref="SctpOptions.GapRuns"/> was full.
    /// </summary>
    public long ChunksOverLimit { get; set; }

    /// <summary>Microseconds, the latest smoothed round trip.</summary>
    public long SmoothedRoundTrip { get; set; }

    /// <summary>Bytes, the latest congestion window.</summary>
    public int CongestionWindow { get; set; }
}
