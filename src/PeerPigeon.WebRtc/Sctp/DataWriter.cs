using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Fills packets with DATA chunks: retransmissions first, then new fragments.</summary>
internal sealed class DataWriter(
    SctpOptions options, AssociationContext context, SctpPath path, SendQueue queue, OutstandingData sent, AbandonedMessages abandoned,
    SackWriter sacks,
    SctpStatistics statistics)
{
    private long _lastSentAt;
    private int _lastChunkAt;

    private long PacketsCap => context.Peer.ZeroChecksum
        ? long.MaxValue
        : options.MaxPacketsInFlightToBrowser + (path.Congestion.LeastDelay * options.BrowserPacketsPerMillisecond / 1_000);

    // No further packet follows that would trigger the acknowledgement of this one.
    private bool IsLast => queue.HasNoMessage || (sent.PacketsInFlight == 1 && sent.PeerWindow - sent.BytesInFlight < options.MaxPacketBytes);

    /// <summary>Writes as much as may go out now.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="isProbe">Whether this is a tail loss probe, which is sent regardless of the windows.</param>
    /// <param name="writer">The packet being built.</param>
    /// <returns>Whether there is data in the packet.</returns>
    public bool Write(long now, bool isProbe, ref PacketWriter writer)
    {
        if (sent.Lost.Count == 0 && queue.IsEmpty && !isProbe)
            return false;
        if (sent.Chunks.Count == 0)
            path.Congestion.OnResumed(now, _lastSentAt == 0 ? 0 : (now - _lastSentAt) / path.RoundTrip.Timeout);
        if (isProbe || sent.PacketsInFlight < PacketsCap)
        {
            int window = path.Congestion.Bytes;
            WriteLost(now, window, ref writer);
            if (sent.Lost.Count == 0)
                WriteNew(now, isProbe ? int.MaxValue : window, ref writer);
        }

        if (isProbe && !sent.PacketHasData && sent.InFlight.Count > 0)
            WriteTail(now, ref writer);
        if (!sent.PacketHasData)
            return false;

        // A browser delays the acknowledgement of a single packet unless the I bit is set (RFC 7053).
        if (!context.Peer.ZeroChecksum && IsLast)
            writer.Flag(_lastChunkAt, ChunkFlags.AckNow);
        sent.EndPacket();
        _lastSentAt = now;
        return true;
    }

    private void WriteLost(long now, int window, ref PacketWriter writer)
    {
        while (sent.Lost.Count > 0)
        {
            uint tsn = sent.Lost.Head;
            ref SentChunk chunk = ref sent.Chunks[tsn];
            if (chunk.Message.ExpiresAt <= now || chunk.Transmissions > chunk.Message.MaxRetransmits)
            {
                abandoned.AddFirstLost();
                continue;
            }

            if (sent.BytesInFlight >= window || !Fits(chunk, writer))
                return;
            sent.Lost.Remove(tsn);
            statistics.Retransmissions++;
            WriteChunk(now, tsn, ref chunk, ChunkFlags.AckNow, ref writer);
        }
    }

    private void WriteNew(long now, int window, ref PacketWriter writer)
    {
        if (sacks.HasUnackedData && sent.BytesInFlight < window && queue.Next(now) is not null)
            sacks.Write(ref writer);
        while (writer.Remaining > PacketWriter.DataHeaderBytes && sent.BytesInFlight < window)
        {
            if (queue.Next(now) is not { } message)
                return;
            int length = Math.Min(message.Unsent, writer.Remaining - PacketWriter.DataHeaderBytes);
            if (sent.BytesInFlight + length > sent.PeerWindow && sent.InFlight.Count > 0)
                return;
            uint tsn = sent.Chunks.Next;
            ref SentChunk chunk = ref sent.Chunks.Append();
            chunk.Message = message;
            chunk.Offset = message.Fragmented;
            chunk.Length = (ushort)length;
            queue.Take(length);
            WriteChunk(now, tsn, ref chunk, 0, ref writer);
        }

        // Equal-sized packets can share one system call, so a remainder too small for a fragment is padded (RFC 4820).
        if (writer.Remaining is >= 4 and <= PacketWriter.DataHeaderBytes && !queue.IsEmpty)
            writer.Chunk(ChunkType.Pad, 0, writer.Remaining - 4).Clear();
    }

    // The chunk sent last: if it arrives, its acknowledgement shows what is missing before it.
    private void WriteTail(long now, ref PacketWriter writer)
    {
        uint tsn = sent.InFlight.Tail;
        ref SentChunk chunk = ref sent.Chunks[tsn];
        if (!Fits(chunk, writer) || chunk.Transmissions > chunk.Message.MaxRetransmits)
            return;
        sent.RemoveFromFlight(tsn, ref chunk);
        statistics.Retransmissions++;
        WriteChunk(now, tsn, ref chunk, ChunkFlags.AckNow, ref writer);
    }

    private static bool Fits(in SentChunk chunk, in PacketWriter writer) =>
        writer.Remaining >= PacketWriter.DataHeaderBytes + ((chunk.Length + 3) & ~3);

    private void WriteChunk(long now, uint tsn, ref SentChunk chunk, byte flags, ref PacketWriter writer)
    {
        OutMessage message = chunk.Message;
        if (chunk.Offset == 0)
            flags |= ChunkFlags.Begin;
        if (chunk.Offset + chunk.Length == message.Bytes.Length)
            flags |= ChunkFlags.End;
        if (message.Unordered)
            flags |= ChunkFlags.Unordered;
        _lastChunkAt = writer.Length;
        Span<byte> body = writer.Chunk(ChunkType.Data, flags, FixedBytes.Data + chunk.Length);
        BinaryPrimitives.WriteUInt32BigEndian(body, tsn);
        BinaryPrimitives.WriteUInt16BigEndian(body[4..], message.Stream.Id);
        BinaryPrimitives.WriteUInt16BigEndian(body[6..], message.Unordered ? (ushort)0 : message.Ssn);
        BinaryPrimitives.WriteUInt32BigEndian(body[8..], message.Ppid);
        message.Bytes.Span.Slice(chunk.Offset, chunk.Length).CopyTo(body[FixedBytes.Data..]);
        sent.Send(now, tsn, ref chunk);
    }
}
