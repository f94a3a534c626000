using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>Decides when to acknowledge received data, and writes SACK chunks.</summary>
internal sealed class SackWriter(SctpOptions options, AssociationContext context, ReceivedTsns received, ReceiveWindow window)
{
    private const int MaxDuplicates = 16;

    private readonly List<uint> _duplicates = [];
    private bool _dataInPacket;
    private bool _dataInBatch;
    private long _lastDataAt;
    private int _unackedPackets;
    private bool _atOnce;

    /// <summary>When <see cref="OnDeadline"/> is due.</summary>
    public long Deadline { get; private set; } = WebRtc.Deadline.None;

    /// <summary>Whether a SACK has to go out now.</summary>
    public bool IsDue { get; private set; }

    /// <summary>Whether there is unacknowledged data, so that a SACK can be bundled with an outgoing packet.</summary>
    public bool HasUnackedData => _unackedPackets > 0;

    /// <summary>A packet comes in.</summary>
    public void BeginPacket() => _dataInPacket = false;

    /// <summary>There is something in the packet to acknowledge.</summary>
    public void Expect(bool atOnce)
    {
        _dataInPacket = true;
        _atOnce |= atOnce;
    }

    /// <summary>Requests a SACK at the end of this receive batch, because of a gap or a dropped chunk.</summary>
    public void RequestImmediateAck() => _atOnce = true;

    public void OnDuplicate(uint tsn)
    {
        _atOnce = true;
        if (_duplicates.Count < MaxDuplicates)
            _duplicates.Add(tsn);
    }

    public void EndPacket()
    {
        if (!_dataInPacket)
            return;
        _unackedPackets++;
        _dataInBatch = true;
    }

    /// <summary>All packets that had arrived are read.</summary>
    public void EndBatch(long now)
    {
        if (_unackedPackets >= 2 || _atOnce || IsStream(now))
            IsDue = true;
        else if (_unackedPackets == 1 && Deadline == WebRtc.Deadline.None)
            Deadline = now + options.AckDelay;
    }

    /// <summary>The receive window has opened.</summary>
    public void OnWindowOpened() => IsDue = true;

    public void OnDeadline()
    {
        Deadline = WebRtc.Deadline.None;
        IsDue = _unackedPackets > 0;
    }

    public void Stop() => Deadline = WebRtc.Deadline.None;

    /// <summary>
    /// Writes a SACK, if there is room.
    /// <code>cumulative TSN 4 | window 4 | blocks 2 | duplicates 2 | (first 2, last 2) … | duplicate 4 …</code>
    /// </summary>
    public void Write(ref PacketWriter writer)
    {
        int room = (writer.Remaining - 4 - FixedBytes.Sack) / 4;
        if (room < 0)
            return;
        int duplicates = Math.Min(_duplicates.Count, room);
        int blocks = Math.Min(received.Gaps.Count, room - duplicates);
        uint cumulative = received.Cumulative;
        Span<byte> body = writer.Chunk(ChunkType.Sack, 0, FixedBytes.Sack + (4 * (blocks + duplicates)));
        BinaryPrimitives.WriteUInt32BigEndian(body, cumulative);
        BinaryPrimitives.WriteUInt32BigEndian(body[4..], window.Advertise());
        BinaryPrimitives.WriteUInt16BigEndian(body[8..], (ushort)blocks);
        BinaryPrimitives.WriteUInt16BigEndian(body[10..], (ushort)duplicates);
        body = body[FixedBytes.Sack..];
        for (int i = 0; i < blocks; i++)
        {
            (uint first, uint last) = received.Gaps[i];
            BinaryPrimitives.WriteUInt16BigEndian(body[(4 * i)..], (ushort)(first - cumulative));
            BinaryPrimitives.WriteUInt16BigEndian(body[((4 * i) + 2)..], (ushort)(last - cumulative));
        }

        for (int i = 0; i < duplicates; i++)
            BinaryPrimitives.WriteUInt32BigEndian(body[(4 * (blocks + i))..], _duplicates[i]);
        _duplicates.Clear();
        IsDue = false;
        _atOnce = false;
        _unackedPackets = 0;
        Deadline = WebRtc.Deadline.None;
    }

    // A browser sends at most four packets per acknowledgement, so SACKs are not delayed while it is streaming.
    private bool IsStream(long now)
    {
        if (!_dataInBatch)
            return false;
        bool isStream = !context.Peer.ZeroChecksum && now - _lastDataAt < options.StreamGap;
        _dataInBatch = false;
        _lastDataAt = now;
        return isStream;
    }
}
