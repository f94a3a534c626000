using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Partial reliability (RFC 3758): abandons messages that exceed their lifetime or retransmission limit, and sends FORWARD-TSN for them.
/// </summary>
internal sealed class AbandonedMessages(OutstandingData sent, SendQueue queue, SctpStatistics statistics)
{
    private const int MaxSkippedStreams = 64;

    private readonly List<(ushort Stream, ushort Ssn)> _skipped = [];
    private uint _advancedPeerAckPoint;
    private bool _isOutstanding;

    /// <summary>Whether FORWARD-TSN has to go out.</summary>
    public bool IsPending { get; private set; }

    /// <summary>Abandons the message of the first lost chunk.</summary>
    public void AddFirstLost()
    {
        uint tsn = sent.Lost.Head;
        TsnRing<SentChunk> chunks = sent.Chunks;
        OutMessage message = chunks[tsn].Message;
        statistics.MessagesAbandoned++;
        while (chunks.Contains(tsn - 1) && chunks[tsn - 1].Message == message)
            tsn--;
        for (; chunks.Contains(tsn) && chunks[tsn].Message == message; tsn++)
        {
            ref SentChunk chunk = ref chunks[tsn];
            if (chunk.State == ChunkState.InFlight)
                sent.RemoveFromFlight(tsn, ref chunk);
            else if (chunk.State == ChunkState.Lost)
                sent.Lost.Remove(tsn);
            chunk.State = ChunkState.Abandoned;
        }

        queue.Drop(message);
        Advance();
    }

    /// <summary>Advances the Advanced.Peer.Ack.Point over abandoned chunks, and schedules a FORWARD-TSN if it moved.</summary>
    public void Advance()
    {
        TsnRing<SentChunk> chunks = sent.Chunks;
        if (chunks.Count == 0 || chunks[chunks.First].State != ChunkState.Abandoned)
        {
            _isOutstanding = false;
            IsPending = false;
            return;
        }

        uint to = sent.CumulativeAcked;
        _skipped.Clear();
        while (chunks.Contains(to + 1) && chunks[to + 1].State == ChunkState.Abandoned && TrySkip(chunks[to + 1].Message))
            to++;
        IsPending |= !_isOutstanding || to != _advancedPeerAckPoint;
        _advancedPeerAckPoint = to;
        _isOutstanding = true;
    }

    /// <summary>Schedules the outstanding FORWARD-TSN again, after a timeout.</summary>
    public void Retransmit() => IsPending = _isOutstanding;

    /// <summary>Writes FORWARD-TSN, if there is room: <code>new cumulative TSN 4 | (stream 2, sequence number 2) …</code></summary>
    /// <returns>Whether the chunk was written.</returns>
    public bool Write(ref PacketWriter writer)
    {
        if (writer.Remaining < 8 + (4 * _skipped.Count))
            return false;
        IsPending = false;
        Span<byte> body = writer.Chunk(ChunkType.ForwardTsn, 0, 4 + (4 * _skipped.Count));
        BinaryPrimitives.WriteUInt32BigEndian(body, _advancedPeerAckPoint);
        for (int i = 0; i < _skipped.Count; i++)
        {
            BinaryPrimitives.WriteUInt16BigEndian(body[(4 + (4 * i))..], _skipped[i].Stream);
            BinaryPrimitives.WriteUInt16BigEndian(body[(6 + (4 * i))..], _skipped[i].Ssn);
        }

        return true;
    }

    private bool TrySkip(OutMessage message)
    {
        if (message.Unordered)
            return true;
        for (int i = 0; i < _skipped.Count; i++)
        {
            if (_skipped[i].Stream != message.Stream.Id)
                continue;
            _skipped[i] = (message.Stream.Id, message.Ssn);
            return true;
        }

        if (_skipped.Count == MaxSkippedStreams)
            return false;
        _skipped.Add((message.Stream.Id, message.Ssn));
        return true;
    }
}
