using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;

namespace PeerPigeon.Protocol;

/// <summary>The type of a <see cref="SessionPacket"/>.</summary>
internal enum SessionPacketType : byte
{
    /// <summary>The client opens a session. The body is a secret and the client's name, encrypted for the server.</summary>
    Hello = 1,

    /// <summary>The server accepts. The body is its nonce and its <see cref="MemberProfile.Run"/>.</summary>
    Welcome = 2,

    /// <summary>An encrypted <see cref="Segment"/> from the client.</summary>
    ClientData = 3,

    /// <summary>An encrypted <see cref="Segment"/> from the server.</summary>
    ServerData = 4,

    /// <summary>The server does not know the session.</summary>
    Reset = 5,

    /// <summary>The client does not know the session.</summary>
    Abort = 6,
}

/// <summary>One packet of a session between two members: type (1 byte), session id (8 bytes) and body, as base64url in JSON.</summary>
/// <remarks>It is the content of a <see cref="Subtypes.Dht"/> frame, because older versions route those without reading them.</remarks>
internal readonly record struct SessionPacket(SessionPacketType Type, long Session, ReadOnlyMemory<byte> Body)
{
    // A multiple of three, so that header and body can be encoded separately.
    private const int HeaderBytes = 9;

    private static ReadOnlySpan<byte> Prefix => "{\"kind\":\"session\",\"packet\":\""u8;

    private static ReadOnlySpan<byte> Suffix => "\"}"u8;

    /// <summary>Whether the content of a datagram is a packet, as JSON or in the form of <see cref="ToBinary"/>.</summary>
    public static bool IsPacket(RawJson content) => content.Utf8.Span.StartsWith(Prefix);

    /// <summary>No JSON begins with these bytes.</summary>
    public static bool IsBinary(ReadOnlySpan<byte> frame) =>
        frame is [(byte)SessionPacketType.ClientData or (byte)SessionPacketType.ServerData, ..] && frame.Length >= HeaderBytes;

    public static bool TryRead(RawJson content, out SessionPacket packet)
    {
        packet = default;
        if (!IsPacket(content) || !content.Utf8.Span[Prefix.Length..].EndsWith(Suffix))
            return false;
        ReadOnlySpan<byte> text = content.Utf8.Span[Prefix.Length..^Suffix.Length];
        byte[] bytes = GC.AllocateUninitializedArray<byte>(Base64Url.GetMaxDecodedLength(text.Length));
        if (Base64Url.DecodeFromUtf8(text, bytes, out _, out int length) != OperationStatus.Done || length < HeaderBytes)
            return false;
        packet = FromBinary(bytes.AsMemory(0, length));
        return true;
    }

    public RawJson ToJson()
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        WriteHeader(header);
        var json = new byte[Prefix.Length + Base64Url.GetEncodedLength(HeaderBytes + Body.Length) + Suffix.Length];
        Prefix.CopyTo(json);
        int offset = Prefix.Length + Base64Url.EncodeToUtf8(header, json.AsSpan(Prefix.Length));
        Base64Url.EncodeToUtf8(Body.Span, json.AsSpan(offset));
        Suffix.CopyTo(json.AsSpan(^Suffix.Length));
        return new(json);
    }

    /// <summary>A data packet as a binary frame of a sealed link, which saves the third that base64 adds.</summary>
    public byte[] ToBinary()
    {
        byte[] frame = GC.AllocateUninitializedArray<byte>(HeaderBytes + Body.Length);
        WriteHeader(frame);
        Body.CopyTo(frame.AsMemory(HeaderBytes));
        return frame;
    }

    public static SessionPacket FromBinary(ReadOnlyMemory<byte> bytes) =>
        new((SessionPacketType)bytes.Span[0], BinaryPrimitives.ReadInt64BigEndian(bytes.Span[1..]), bytes[HeaderBytes..]);

    private void WriteHeader(Span<byte> header)
    {
        header[0] = (byte)Type;
        BinaryPrimitives.WriteInt64BigEndian(header[1..], Session);
    }
}

/// <summary>The plaintext of a data packet: a cumulative acknowledgement, and optionally the next part of the sender's messages.</summary>
/// <param name="Ack">The number of the last segment that was received in order.</param>
/// <param name="Time">The sender's monotonic clock.</param>
/// <param name="Echo">The last <paramref name="Time"/> that the sender received, plus the time since then. It measures the round trip.</param>
/// <param name="Number">The segment's number, from 1. It is 0 for an acknowledgement without data.</param>
/// <param name="Age">The time since the segment was first sent, so that a retransmission does not extend the deadlines in it.</param>
/// <param name="Data">Fragments of messages. Each starts with twice its length, plus 1 if it ends its message.</param>
internal readonly record struct Segment(long Ack, TimeSpan Time, TimeSpan Echo, long Number, TimeSpan Age, ReadOnlyMemory<byte> Data)
{
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out Segment segment)
    {
        var fields = new BinaryFieldReader(bytes);
        segment = new(fields.ReadNumber(), fields.ReadTime(), fields.ReadTime(), fields.ReadNumber(), fields.ReadTime(), fields.Remaining);
        return !fields.HasFailed;
    }

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteNumber(Ack);
        output.WriteTime(Time);
        output.WriteTime(Echo);
        output.WriteNumber(Number);
        output.WriteTime(Age);
        output.Write(Data.Span);
    }
}
