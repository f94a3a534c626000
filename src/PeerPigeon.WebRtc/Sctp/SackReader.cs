using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>The result of processing one SACK.</summary>
internal struct SackResult
{
    /// <summary>The latest packet that had arrived before it.</summary>
    public long LatestBefore;

    /// <summary>Newly acknowledged, as the congestion window counts them.</summary>
    public int Bytes;

    /// <summary>Microseconds; 0 if nothing was measured.</summary>
    public long RoundTrip;

    /// <summary>Whether the cumulative TSN ack advanced.</summary>
    public bool Advanced;

    /// <summary>Whether the peer reported duplicate TSNs.</summary>
    public bool HasDuplicates;
}

/// <summary>Parses SACK chunks and marks the chunks that they acknowledge.</summary>
internal sealed class SackReader(OutstandingData sent, SendBuffer buffer, LossDetection losses)
{
    /// <summary>Reads a SACK.</summary>
    /// <returns>False if it is older than the last one, or malformed.</returns>
    public bool TryRead(long now, ReadOnlySpan<byte> body, out SackResult result)
    {
        result = default;
        if (body.Length < FixedBytes.Sack)
            return false;
        uint cumulative = BinaryPrimitives.ReadUInt32BigEndian(body);
        int blocks = BinaryPrimitives.ReadUInt16BigEndian(body[8..]);
        int duplicates = BinaryPrimitives.ReadUInt16BigEndian(body[10..]);
        if ((int)(cumulative - sent.CumulativeAcked) < 0)
            return false;
        if ((int)(cumulative - sent.Chunks.Next) >= 0 || body.Length < FixedBytes.Sack + (4 * (blocks + duplicates)))
            return false;

        sent.PeerWindow = BinaryPrimitives.ReadUInt32BigEndian(body[4..]);
        result.LatestBefore = losses.LatestArrived;
        result.HasDuplicates = duplicates > 0;
        AckThrough(now, cumulative, ref result);
        AckGapBlocks(now, cumulative, body.Slice(FixedBytes.Sack, 4 * blocks), ref result);
        return true;
    }

    /// <summary>Applies the cumulative TSN ack of a SHUTDOWN, <paramref name="cumulative"/>.</summary>
    /// <returns>Whether it acknowledged anything new.</returns>
    public bool TryAckThrough(long now, uint cumulative)
    {
        if ((int)(cumulative - sent.CumulativeAcked) <= 0 || (int)(cumulative - sent.Chunks.Next) >= 0)
            return false;
        var result = new SackResult { LatestBefore = losses.LatestArrived };
        AckThrough(now, cumulative, ref result);
        return true;
    }

    private void AckThrough(long now, uint cumulative, ref SackResult result)
    {
        TsnRing<SentChunk> chunks = sent.Chunks;
        while (chunks.Count > 0 && (int)(cumulative - chunks.First) >= 0)
        {
            uint tsn = chunks.First;
            ref SentChunk chunk = ref chunks[tsn];
            AckChunk(now, tsn, ref chunk, ref result);
            OutMessage message = chunk.Message;
            int length = chunk.Length;
            chunks.RemoveFirst();
            buffer.Settle(message, length);
            result.Advanced = true;
        }
    }

    private void AckGapBlocks(long now, uint cumulative, ReadOnlySpan<byte> blocks, ref SackResult result)
    {
        TsnRing<SentChunk> chunks = sent.Chunks;
        for (; !blocks.IsEmpty; blocks = blocks[4..])
        {
            uint first = cumulative + BinaryPrimitives.ReadUInt16BigEndian(blocks);
            uint last = cumulative + BinaryPrimitives.ReadUInt16BigEndian(blocks[2..]);
            if ((int)(last - first) < 0 || !chunks.Contains(first) || !chunks.Contains(last))
                continue;

            // Skip a run that was acknowledged earlier.
            for (uint tsn = first; (int)(last - tsn) >= 0; tsn++)
            {
                ref SentChunk chunk = ref chunks[tsn];
                if (chunk.State == ChunkState.Acked)
                {
                    tsn = chunk.AckedTo;
                    continue;
                }

                AckChunk(now, tsn, ref chunk, ref result);
                chunk.AckedTo = tsn;
            }

            ref SentChunk begin = ref chunks[first];
            if (begin.State == ChunkState.Acked && (int)(last - begin.AckedTo) > 0)
                begin.AckedTo = last;
        }
    }

    private void AckChunk(long now, uint tsn, ref SentChunk chunk, ref SackResult result)
    {
        bool wasLost = chunk.State == ChunkState.Lost;
        if (wasLost)
            sent.Lost.Remove(tsn);
        else if (chunk.State == ChunkState.InFlight)
            sent.RemoveFromFlight(tsn, ref chunk);
        else
            return;
        chunk.State = ChunkState.Acked;
        result.Bytes += chunk.Cost;
        losses.OnArrived(now, chunk, wasLost, ref result);
    }
}
