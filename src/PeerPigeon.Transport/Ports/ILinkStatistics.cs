namespace PeerPigeon.Transport;

/// <summary>Cumulative frame counters that some links provide. Thread-safe.</summary>
internal interface ILinkStatistics
{
    /// <summary>Frames received.</summary>
    long FramesIn { get; }

    /// <summary>Frames handed to the network.</summary>
    long FramesOut { get; }

    /// <summary>Sends refused because the send queue was at its limit.</summary>
    long FullSends { get; }
}
