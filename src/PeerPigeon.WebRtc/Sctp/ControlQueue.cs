using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Outgoing SCTP control traffic: chunks to bundle into the next packet, and complete packets, which are sent even after the association ended.
/// </summary>
internal sealed class ControlQueue(SctpOptions options)
{
    private const int MaxReportedBytes = 64;

    private readonly Queue<byte[]> _chunks = [];
    private readonly Queue<byte[]> _packets = [];

    public bool HasChunks => _chunks.Count > 0;

    public bool HasPackets => _packets.Count > 0;

    /// <summary>Whether so many packets wait that another handshake is not answered.</summary>
    public bool HasManyPackets => _packets.Count >= options.PendingControl;

    public void AddPacket(ReadOnlySpan<byte> packet) => _packets.Enqueue(packet.ToArray());

    /// <summary>Writes the packet that has waited longest.</summary>
    /// <returns>Its length.</returns>
    public int TakePacket(Span<byte> packet)
    {
        byte[] waiting = _packets.Dequeue();
        waiting.CopyTo(packet);
        return waiting.Length;
    }

    /// <summary>Adds a chunk. What is too many or too long is dropped and counted.</summary>
    public void AddChunk(byte type, ReadOnlySpan<byte> body)
    {
        int most = options.MaxPacketBytes - PacketWriter.HeaderBytes - 4;
        if (_chunks.Count >= options.PendingControl || body.Length > most)
            return;

        var chunk = new byte[4 + body.Length];
        chunk[0] = type;
        BinaryPrimitives.WriteUInt16BigEndian(chunk.AsSpan(2), (ushort)chunk.Length);
        body.CopyTo(chunk.AsSpan(4));
        _chunks.Enqueue(chunk);
    }

    /// <summary>Reports a chunk that is not known.</summary>
    public void ReportUnknown(byte type, byte flags, ReadOnlySpan<byte> body)
    {
        var cause = new byte[8 + Math.Min(body.Length, MaxReportedBytes)];
        BinaryPrimitives.WriteUInt16BigEndian(cause, ErrorCause.UnrecognizedChunk);
        BinaryPrimitives.WriteUInt16BigEndian(cause.AsSpan(2), (ushort)cause.Length);
        cause[4] = type;
        cause[5] = flags;
        BinaryPrimitives.WriteUInt16BigEndian(cause.AsSpan(6), (ushort)(4 + body.Length));
        body[..(cause.Length - 8)].CopyTo(cause.AsSpan(8));
        AddChunk(ChunkType.Error, cause);
    }

    public void WriteChunks(ref PacketWriter writer)
    {
        while (_chunks.TryPeek(out byte[]? chunk) && writer.TryAppend(chunk))
            _chunks.Dequeue();
    }

    public void DropChunks() => _chunks.Clear();
}
