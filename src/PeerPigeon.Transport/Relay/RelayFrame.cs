using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The first byte of a <see cref="RelayFrame"/>.</summary>
internal enum RelayFrameType : byte
{
    Invalid,
    Hello,
    Bind,
    Unbind,
    Data,
    Ping,
    Pong,
}

/// <summary>The binary WebSocket messages between a peer and a hub's relay (docs/internals/protocol.md, "The relay").</summary>
/// <remarks>
/// <code>
/// Hello         1 | network name, UTF-8
/// Bind, Unbind  2, 3 | own key 16
/// Data          4 | receiver's key 16 | segment 2 | datagrams of `segment` bytes each, the last may be shorter
/// Ping, Pong    5, 6
/// </code>
/// </remarks>
internal static class RelayFrame
{
    /// <summary>The query parameter that makes a WebSocket to a hub a relay connection.</summary>
    public const string QueryParameter = "relay";

    public const int DataHeaderBytes = KeyFrameBytes + 2;

    /// <summary>The hub forwards whole frames, so a longer one would add its transmission time to the latency of a slow line.</summary>
    public const int MaxBytes = 16 * 1024;

    /// <summary>The channels that a hub accepts on one connection.</summary>
    public const int MaxChannels = 256;

    private const int KeyFrameBytes = 1 + 16;

    public static ReadOnlyMemory<byte> Ping { get; } = new[] { (byte)RelayFrameType.Ping };

    public static ReadOnlyMemory<byte> Pong { get; } = new[] { (byte)RelayFrameType.Pong };

    /// <summary>The key of the other end of a channel.</summary>
    public static UInt128 Counterpart(UInt128 key) => key ^ UInt128.One;

    public static byte[] Hello(NetworkName network) => [(byte)RelayFrameType.Hello, .. Encoding.UTF8.GetBytes(network.WireName)];

    public static byte[] Bind(UInt128 key) => WithKey(RelayFrameType.Bind, key, KeyFrameBytes);

    public static byte[] Unbind(UInt128 key) => WithKey(RelayFrameType.Unbind, key, KeyFrameBytes);

    public static byte[] Data(UInt128 to, ReadOnlySpan<byte> datagrams, int segment)
    {
        byte[] frame = WithKey(RelayFrameType.Data, to, DataHeaderBytes + datagrams.Length);
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(KeyFrameBytes), (ushort)segment);
        datagrams.CopyTo(frame.AsSpan(DataHeaderBytes));
        return frame;
    }

    /// <summary>The type of a well-formed frame, else <see cref="RelayFrameType.Invalid"/>. Call it before reading any field.</summary>
    public static RelayFrameType TypeOf(ReadOnlySpan<byte> frame) => (frame.IsEmpty ? default : (RelayFrameType)frame[0], frame.Length) switch
    {
        (RelayFrameType.Hello, > 1) or (RelayFrameType.Bind or RelayFrameType.Unbind, KeyFrameBytes)
            or (RelayFrameType.Ping or RelayFrameType.Pong, 1) => (RelayFrameType)frame[0],
        (RelayFrameType.Data, > DataHeaderBytes) when SegmentOf(frame) > 0 => RelayFrameType.Data,
        _ => RelayFrameType.Invalid,
    };

    public static bool TryReadNetwork(ReadOnlySpan<byte> hello, out NetworkName network) =>
        NetworkName.TryParse(Encoding.UTF8.GetString(hello[1..]), out network, out _) && Utf8.IsValid(hello[1..]);

    public static UInt128 KeyOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadUInt128BigEndian(frame[1..]);

    public static int SegmentOf(ReadOnlySpan<byte> data) => BinaryPrimitives.ReadUInt16BigEndian(data[KeyFrameBytes..]);

    /// <summary>Whether every datagram of a data frame is an ICE check or a DTLS record, which is all that an encrypted link sends.</summary>
    public static bool IsEncryptedLink(ReadOnlySpan<byte> data)
    {
        const int dtlsHeaderBytes = 13;
        const byte dtlsMajorVersion = 0xFE;
        int segment = SegmentOf(data);
        for (int at = DataHeaderBytes; at < data.Length; at += segment)
        {
            ReadOnlySpan<byte> datagram = data.Slice(at, Math.Min(segment, data.Length - at));
            // RFC 7983: the first byte of a DTLS record is 20 to 63.
            bool isDtls = datagram is { Length: > dtlsHeaderBytes } and [>= 20 and <= 63, dtlsMajorVersion, ..];
            if (!isDtls && !WebRtc.Stun.LooksLikeStun(datagram))
                return false;
        }

        return true;
    }

    private static byte[] WithKey(RelayFrameType type, UInt128 key, int length)
    {
        byte[] frame = GC.AllocateUninitializedArray<byte>(length);
        frame[0] = (byte)type;
        BinaryPrimitives.WriteUInt128BigEndian(frame.AsSpan(1), key);
        return frame;
    }
}
