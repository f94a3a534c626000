using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// A probe packet of RFC 8899 §6.2: an SCTP HEARTBEAT of a chosen size, inside DTLS like data. Every SCTP stack echoes it. The padding is part of
/// the heartbeat information, so the echo tests the way back at the same size.
/// <code>parameter 1, length | "pigeonMT" | id 4 | packet bytes 2 | fault's packet bytes 2 | fault kind 1 | zeros</code>
/// </summary>
/// <param name="Id">Matches the echo to its test; 0 if the probe only reports <paramref name="Fault"/>.</param>
/// <param name="PacketBytes">The size of its SCTP packet.</param>
/// <param name="Fault">The fault that the sender has found, so that both sides can name it.</param>
internal readonly record struct PathProbe(uint Id, int PacketBytes, PathFault? Fault)
{
    /// <summary>The size of a probe without padding.</summary>
    public const int MinPacketBytes = Overhead + 24;

    /// <summary>The largest packet that other stacks are known to echo. A larger probe is filled up with a PAD chunk.</summary>
    public const int MaxEchoBytes = 1188;

    /// <summary>The common header and the chunk header.</summary>
    private const int Overhead = PacketWriter.HeaderBytes + 4;

    private static ReadOnlySpan<byte> Label => "pigeonMT"u8;

    /// <summary>Reads the body of a HEARTBEAT or HEARTBEAT-ACK chunk.</summary>
    /// <returns>False for an ordinary heartbeat.</returns>
    public static bool TryRead(ReadOnlySpan<byte> body, out PathProbe probe)
    {
        probe = default;
        if (body.Length < MinPacketBytes - Overhead || !body[4..].StartsWith(Label))
            return false;
        var kind = (PathFaultKind)body[20];
        PathFault? fault = Enum.IsDefined(kind) ? new(kind, BinaryPrimitives.ReadUInt16BigEndian(body[18..])) : null;
        probe = new(BinaryPrimitives.ReadUInt32BigEndian(body[12..]), BinaryPrimitives.ReadUInt16BigEndian(body[16..]), fault);
        return true;
    }

    /// <summary>The size of the packet that echoes a chunk with this body.</summary>
    public static int EchoBytes(ReadOnlySpan<byte> body) => (Overhead + body.Length) & ~3;

    /// <summary>Fills a packet with the probe, or with its echo.</summary>
    public void Write(byte chunkType, ref PacketWriter writer)
    {
        Span<byte> body = writer.Chunk(chunkType, 0, Math.Min(writer.Remaining, MaxEchoBytes - PacketWriter.HeaderBytes) - 4);
        body.Clear();
        BinaryPrimitives.WriteUInt16BigEndian(body, ParameterType.HeartbeatInfo);
        BinaryPrimitives.WriteUInt16BigEndian(body[2..], (ushort)body.Length);
        Label.CopyTo(body[4..]);
        BinaryPrimitives.WriteUInt32BigEndian(body[12..], Id);
        BinaryPrimitives.WriteUInt16BigEndian(body[16..], (ushort)PacketBytes);
        BinaryPrimitives.WriteUInt16BigEndian(body[18..], (ushort)(Fault?.PacketBytes ?? 0));
        body[20] = (byte?)Fault?.Kind ?? 0;
        if (writer.Remaining > 0)
            writer.Chunk(ChunkType.Pad, 0, writer.Remaining - 4).Clear();
    }
}

/// <summary>Takes the probes among an association's heartbeats.</summary>
internal interface IPathProbeSink
{
    /// <summary>The other side probes a path, and expects an echo of <paramref name="echoBytes"/> on it.</summary>
    void OnProbe(in PathProbe probe, int echoBytes);

    /// <summary>The echo of a local probe has arrived.</summary>
    void OnEcho(long now, in PathProbe probe);
}
