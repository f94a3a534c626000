namespace PeerPigeon.WebRtc;

/// <summary>A buffered out-of-order DATA chunk, or the empty slot of one that is missing.</summary>
internal struct ReceivedChunk
{
    /// <summary>Its payload; null once it is part of a message.</summary>
    public byte[]? Data;

    public uint Ppid;

    // The bounds of the run of consecutive fragments of one message; kept up to date at both ends of the run.
    public uint RunFirst;
    public uint RunLast;

    public ushort Stream;
    public ushort Ssn;
    public byte Flags;
    public bool Present;

    public readonly bool Begins => (Flags & ChunkFlags.Begin) != 0;

    public readonly bool Ends => (Flags & ChunkFlags.End) != 0;

    public readonly bool Unordered => (Flags & ChunkFlags.Unordered) != 0;

    /// <summary>Whether <paramref name="next"/>, one TSN later, continues this fragment's message.</summary>
    public readonly bool ContinuesIn(in ReceivedChunk next) =>
        Present && next.Present && Data is not null && next.Data is not null && !Ends && !next.Begins
        && Stream == next.Stream && Ssn == next.Ssn && Unordered == next.Unordered;
}

/// <summary>An inbound SCTP stream: its next expected sequence number, and complete messages that arrived out of order.</summary>
internal sealed class InStream(ushort id)
{
    public readonly ushort Id = id;
    public ushort NextSsn;
    public Dictionary<ushort, (uint Ppid, byte[] Message)>? Early;
}
