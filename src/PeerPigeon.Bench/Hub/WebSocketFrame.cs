using System.Buffers.Binary;
using System.Text;

namespace PeerPigeon.Bench.Hub;

/// <summary>A WebSocket frame (RFC 6455) as a hub sends it: unfragmented, unmasked and below 64 KiB.</summary>
/// <param name="opcode">The frame type: <see cref="Text"/>, <see cref="Ping"/>, …</param>
/// <param name="length">The frame length in bytes, including the header.</param>
internal readonly ref struct WebSocketFrame(int opcode, ReadOnlySpan<byte> payload, int length)
{
    public const int Text = 1;
    public const int Ping = 9;
    public const int Pong = 10;

    private const int Final = 0x80;
    private const int Masked = 0x80;
    private const int LongLength = 126;     // stands for a length in the next two bytes
    private const int MaskBytes = 4;

    public int Opcode { get; } = opcode;

    public ReadOnlySpan<byte> Payload { get; } = payload;

    public int Length { get; } = length;

    /// <summary>Reads the first frame; returns false if it is incomplete.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out WebSocketFrame frame)
    {
        frame = default;
        if (bytes.Length < 2)
            return false;
        int payload = bytes[1], header = 2;
        if (payload == LongLength)
        {
            if (bytes.Length < 4)
                return false;
            payload = BinaryPrimitives.ReadUInt16BigEndian(bytes[2..]);
            header = 4;
        }

        if (bytes.Length < header + payload)
            return false;
        frame = new(bytes[0] & 0x0F, bytes.Slice(header, payload), header + payload);
        return true;
    }

    /// <summary>Encodes a client's text frame.</summary>
    public static byte[] Of(string text) => Of(Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Encodes a client's frame. The mandatory mask is zero, so the payload is unchanged.</summary>
    public static byte[] Of(int opcode, ReadOnlySpan<byte> payload)
    {
        bool isLong = payload.Length >= LongLength;
        int header = (isLong ? 4 : 2) + MaskBytes;
        byte[] frame = new byte[header + payload.Length];
        frame[0] = (byte)(Final | opcode);
        frame[1] = (byte)(Masked | (isLong ? LongLength : payload.Length));
        if (isLong)
            BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(2), checked((ushort)payload.Length));
        payload.CopyTo(frame.AsSpan(header));
        return frame;
    }
}
