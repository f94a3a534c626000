using System.Buffers.Binary;

namespace PeerPigeon.Hub;

/// <summary>An unmasked WebSocket frame from server to client, which is also a node of the send queue.</summary>
/// <param name="opcode">Text, close, ping; or <see cref="Whole"/>.</param>
internal sealed class OutboundFrame(int opcode, ReadOnlyMemory<byte> payload)
{
    /// <summary>Pseudo-opcode: the payload is a complete frame, including its header.</summary>
    public const int Whole = -1;
    public const int Text = 1;
    public const int Close = 8;
    public const int Ping = 9;

    public const int LongestHeader = 10;

    // The first byte of a close frame.
    private const byte WholeClose = 0x80 | Close;

    // Added to the cost of each frame, so that the number of empty frames is bounded too.
    private const int Overhead = 64;

    public ReadOnlyMemory<byte> Payload { get; } = payload;

    public bool IsClose => opcode == Close || (opcode == Whole && Payload.Span[0] == WholeClose);

    public bool IsPing => opcode == Ping;

    /// <summary>The bytes that it counts against the pending-bytes limits. A ping is free, because at most one is queued.</summary>
    public int Cost => IsPing ? 0 : Payload.Length + Overhead;

    public OutboundFrame? Next { get; set; }

    /// <summary>Writes the header (RFC 6455 §5.2).</summary>
    /// <returns>Its length.</returns>
    public int WriteHeader(Span<byte> header)
    {
        if (opcode == Whole)
            return 0;
        header[0] = (byte)(0x80 | opcode);
        switch (Payload.Length)
        {
            case < 126:
                header[1] = (byte)Payload.Length;
                return 2;
            case <= ushort.MaxValue:
                header[1] = 126;
                BinaryPrimitives.WriteUInt16BigEndian(header[2..], (ushort)Payload.Length);
                return 4;
            default:
                header[1] = 127;
                BinaryPrimitives.WriteUInt64BigEndian(header[2..], (ulong)Payload.Length);
                return LongestHeader;
        }
    }
}
