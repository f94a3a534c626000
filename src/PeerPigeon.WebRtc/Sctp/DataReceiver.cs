using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Processes incoming DATA and FORWARD-TSN chunks. In-sequence chunks go to <see cref="MessageReassembler"/>. Out-of-order chunks are buffered by TSN,
/// and passed on as soon as they form a complete message.
/// </summary>
internal sealed class DataReceiver(
    SctpOptions options, AssociationContext context, ReceivedTsns received, ReceiveWindow window, SackWriter sacks, IncomingStreams streams,
    SctpStatistics statistics)
{
    private readonly MessageReassembler _assembly = new(options, context, window, streams);

    /// <inheritdoc cref="MessageReassembler.Length" />
    public int PartialBytes => _assembly.Length;

    /// <summary>Takes a chunk with data: <code>TSN 4 | stream 2 | sequence number 2 | payload protocol 4 | payload</code></summary>
    public void OnData(byte flags, ReadOnlySpan<byte> body)
    {
        uint tsn = BinaryPrimitives.ReadUInt32BigEndian(body);
        ReadOnlySpan<byte> payload = body[FixedBytes.Data..];
        if (received.Has(tsn))
        {
            sacks.OnDuplicate(tsn);
            return;
        }

        uint ahead = tsn - received.Cumulative;
        if (ahead > options.OutOfOrderTsns || !window.HasRoom(payload.Length, received.FillsGap(tsn)))
        {
            statistics.ChunksOverLimit++;
            sacks.RequestImmediateAck();
            return;
        }

        var chunk = new ReceivedChunk
        {
            Stream = BinaryPrimitives.ReadUInt16BigEndian(body[4..]),
            Ssn = BinaryPrimitives.ReadUInt16BigEndian(body[6..]),
            Ppid = BinaryPrimitives.ReadUInt32BigEndian(body[8..]),
            Flags = flags,
            Present = true,
        };
        if (ahead == 1)
        {
            received.Advance();
            _assembly.Take(chunk, payload, null);
            Drain();
        }
        else
        {
            sacks.RequestImmediateAck();
            BufferOutOfOrder(tsn, chunk, payload);
        }
    }

    /// <summary>Processes a FORWARD-TSN: <code>new cumulative TSN 4 | (stream 2, sequence number 2) …</code></summary>
    public void OnForwardTsn(ReadOnlySpan<byte> body)
    {
        uint ahead = BinaryPrimitives.ReadUInt32BigEndian(body) - received.Cumulative;
        if ((int)ahead <= 0)
            return;
        if (ahead > options.OutOfOrderTsns)
            return;

        _assembly.Drop();
        for (; ahead > 0; ahead--)
        {
            if (received.Skip() is { } data)
                window.FreeEarly(data.Length);
        }

        for (body = body[4..]; body.Length >= 4 && !context.IsOver; body = body[4..])
            streams.SkipTo(BinaryPrimitives.ReadUInt16BigEndian(body), BinaryPrimitives.ReadUInt16BigEndian(body[2..]));
        if (context.IsOver)
            return;
        received.Gaps.RemoveThrough(received.Cumulative);
        Drain();
    }

    /// <summary>Releases unused memory.</summary>
    public void Trim()
    {
        received.Trim();
        _assembly.Trim();
    }

    /// <summary>Frees everything.</summary>
    public void Clear()
    {
        _assembly.Drop();
        _assembly.Trim();
        received.Clear();
        streams.Clear();
        window.Clear();
    }

    // A gap has closed, perhaps: what waited behind it is in sequence now.
    private void Drain()
    {
        if (received.Gaps.Count == 0)
            return;
        while (!context.IsOver && received.TryTakeNext(out ReceivedChunk chunk))
        {
            if (chunk.Data is not { } data)
                continue;
            window.FreeEarly(data.Length);
            _assembly.Take(chunk, data, data);
        }

        received.Gaps.RemoveThrough(received.Cumulative);
        if (received.Gaps.Count > 0)
            sacks.RequestImmediateAck();
    }

    private void BufferOutOfOrder(uint tsn, in ReceivedChunk chunk, ReadOnlySpan<byte> payload)
    {
        if (!received.TryKeep(tsn, chunk, payload))
        {
            statistics.ChunksOverLimit++;
            return;
        }

        window.HoldEarly(payload.Length);
        if (received.IsWhole(tsn, out uint first, out uint last))
            ReassembleRun(first, last);
    }

    // A whole message beyond a gap.
    private void ReassembleRun(uint first, uint last)
    {
        ReceivedChunk begin = received[first];
        long length = 0;
        for (uint tsn = first; tsn != last + 1; tsn++)
            length += received[tsn].Data!.Length;
        if (_assembly.IsTooLong(length))
            return;
        byte[] message = first == last ? begin.Data! : GC.AllocateUninitializedArray<byte>((int)length);
        int at = 0;
        for (uint tsn = first; tsn != last + 1; tsn++)
        {
            ref ReceivedChunk chunk = ref received[tsn];
            byte[] data = chunk.Data!;
            if (first != last)
                data.CopyTo(message, at);
            at += data.Length;
            window.FreeEarly(data.Length);
            chunk.Data = null;
        }

        streams.Take(begin, message);
    }
}
