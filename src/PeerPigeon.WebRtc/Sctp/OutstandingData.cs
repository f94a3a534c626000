namespace PeerPigeon.WebRtc;

/// <summary>The retransmission queue: chunks that were sent and are not yet cumulatively acknowledged, with their packet numbers.</summary>
internal sealed class OutstandingData
{
    private long _lastPacketWithData;

    public OutstandingData(uint firstTsn)
    {
        Chunks = new(firstTsn);
        InFlight = new(Chunks);
        Lost = new(Chunks);
    }

    public TsnRing<SentChunk> Chunks { get; }

    /// <summary>The chunks in flight, oldest first.</summary>
    public ChunkList InFlight { get; }

    /// <summary>To be sent again.</summary>
    public ChunkList Lost { get; }

    /// <summary>The total size of the chunks in flight.</summary>
    public int BytesInFlight { get; private set; }

    public int PacketsInFlight { get; private set; }

    /// <summary>The peer's advertised receive window, in bytes.</summary>
    public long PeerWindow { get; set; }

    /// <summary>The last TSN that is acknowledged in sequence.</summary>
    public uint CumulativeAcked => Chunks.First - 1;

    /// <summary>Number of the packet that is being written.</summary>
    public long Packet { get; private set; } = 1;

    /// <summary>Whether the packet that is being written has data.</summary>
    public bool PacketHasData => _lastPacketWithData == Packet;

    /// <summary>A chunk is in the packet that is being written.</summary>
    public void Send(long now, uint tsn, ref SentChunk chunk)
    {
        chunk.SentAt = now;
        chunk.CountsPacket = !PacketHasData;
        chunk.Packet = Packet;
        chunk.Transmissions++;
        chunk.State = ChunkState.InFlight;
        InFlight.Add(tsn);
        BytesInFlight += chunk.Cost;
        if (!chunk.CountsPacket)
            return;
        _lastPacketWithData = Packet;
        PacketsInFlight++;
    }

    public void EndPacket() => Packet++;

    /// <summary>Removes a chunk from flight; the caller sets its new state.</summary>
    public void RemoveFromFlight(uint tsn, ref SentChunk chunk)
    {
        InFlight.Remove(tsn);
        BytesInFlight -= chunk.Cost;
        if (chunk.CountsPacket)
            PacketsInFlight--;
        chunk.CountsPacket = false;
    }

    /// <summary>A chunk in flight is declared lost.</summary>
    public void MarkLost(uint tsn, ref SentChunk chunk)
    {
        RemoveFromFlight(tsn, ref chunk);
        chunk.State = ChunkState.Lost;
        Lost.Add(tsn);
    }

    /// <summary>Everything in flight is declared lost.</summary>
    public void MarkAllLost()
    {
        while (InFlight.Count > 0)
            MarkLost(InFlight.Head, ref Chunks[InFlight.Head]);
    }

    /// <summary>Marks gap-acknowledged chunks as lost too, because the peer may have reneged.</summary>
    public void ForgetGapAcks()
    {
        for (uint tsn = Chunks.First; tsn != Chunks.Next; tsn++)
        {
            ref SentChunk chunk = ref Chunks[tsn];
            if (chunk.State != ChunkState.Acked)
                continue;
            chunk.State = ChunkState.Lost;
            Lost.Add(tsn);
        }
    }

    /// <summary>Frees everything but the message <paramref name="begun"/>, which its queue frees.</summary>
    public void Clear(OutMessage? begun)
    {
        OutMessage? last = null;
        for (uint tsn = Chunks.First; tsn != Chunks.Next; tsn++)
        {
            OutMessage message = Chunks[tsn].Message;
            if (message != last && message != begun)
                message.Owner?.Dispose();
            last = message;
        }

        while (Chunks.Count > 0)
            Chunks.RemoveFirst();
        Chunks.Trim();
    }
}
