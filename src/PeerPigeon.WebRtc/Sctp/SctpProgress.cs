namespace PeerPigeon.WebRtc;

/// <summary>A read-only view of how far the data of an association has come in each direction.</summary>
internal readonly struct SctpProgress(OutstandingData sent, ReceivedTsns received)
{
    /// <summary>The last TSN that the other side has acknowledged in sequence.</summary>
    public uint Acked => sent.CumulativeAcked;

    public bool HasUnacked => sent.Chunks.Count > 0;

    /// <summary>The last TSN that has arrived in sequence.</summary>
    public uint Received => received.Cumulative;

    /// <summary>Whether later chunks wait for a missing one.</summary>
    public bool HasGaps => received.Gaps.Count > 0;

    /// <summary>The smallest packet that holds the oldest unacknowledged chunk; 0 if there is none.</summary>
    public int OldestPacketBytes => HasUnacked ? PacketBytesOf(sent.Chunks.First) : 0;

    /// <summary>The smallest packet that holds the next retransmission; 0 if there is none.</summary>
    public int NextLostPacketBytes => sent.Lost.Count > 0 ? PacketBytesOf(sent.Lost.Head) : 0;

    private int PacketBytesOf(uint tsn) => PacketWriter.HeaderBytes + ((sent.Chunks[tsn].Cost + 3) & ~3);
}
