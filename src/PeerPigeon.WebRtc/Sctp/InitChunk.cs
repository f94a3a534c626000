using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Reads and writes the INIT and INIT-ACK chunks (RFC 9260 sections 3.3.2 and 3.3.3).
/// <code>tag 4 | window 4 | outgoing streams 2 | incoming streams 2 | first TSN 4 | parameter: type 2, length 2, value | …</code>
/// </summary>
internal ref struct InitChunk
{
    private const int FixedBytes = 16;
    private const int MaxUnrecognizedBytes = 64;
    private const uint DtlsProtects = 1;

    private bool _forwardTsn;
    private bool _reConfig;
    private bool _zeroChecksum;

    /// <summary>The sender's parameters.</summary>
    public SctpPeer Peer { get; private set; }

    /// <summary>The cookie to return in COOKIE-ECHO; empty in an INIT.</summary>
    public ReadOnlySpan<byte> Cookie { get; private set; }

    /// <summary>The first parameter that is not known and wants to be reported, wrapped for the answer; empty if there is none.</summary>
    public ReadOnlySpan<byte> Unrecognized { get; private set; }

    public static bool TryRead(ReadOnlySpan<byte> body, out InitChunk init)
    {
        init = default;
        if (body.Length < FixedBytes)
            return false;
        uint tag = BinaryPrimitives.ReadUInt32BigEndian(body);
        ushort outStreams = BinaryPrimitives.ReadUInt16BigEndian(body[8..]);
        ushort inStreams = BinaryPrimitives.ReadUInt16BigEndian(body[10..]);
        if (tag == 0 || outStreams == 0 || inStreams == 0)
            return false;
        var parameters = new ParameterReader(body[FixedBytes..]);
        while (parameters.Next() && init.Take(parameters))
        {
        }

        init.Peer = new(
            tag,
            BinaryPrimitives.ReadUInt32BigEndian(body[12..]),
            BinaryPrimitives.ReadUInt32BigEndian(body[4..]),
            outStreams,
            inStreams,
            init._forwardTsn,
            init._reConfig,
            init._zeroChecksum);
        return true;
    }

    /// <summary>Writes a local INIT or INIT-ACK.</summary>
    /// <param name="writer">An empty packet.</param>
    /// <param name="options">What this side offers.</param>
    /// <param name="tag">The local verification tag.</param>
    /// <param name="firstTsn">The local initial TSN.</param>
    /// <param name="answered">The INIT that an INIT-ACK answers, default if this is an INIT.</param>
    /// <param name="cookie">For an INIT-ACK.</param>
    public static void Write(ref PacketWriter writer, SctpOptions options, uint tag, uint firstTsn, in InitChunk answered, ReadOnlySpan<byte> cookie)
    {
        int zero = options.ZeroChecksum ? 8 : 0;
        int state = cookie.IsEmpty ? 0 : 4 + cookie.Length;
        byte type = cookie.IsEmpty ? ChunkType.Init : ChunkType.InitAck;
        Span<byte> body = writer.Chunk(type, 0, FixedBytes + 4 + 8 + zero + state + answered.Unrecognized.Length);
        BinaryPrimitives.WriteUInt32BigEndian(body, tag);
        BinaryPrimitives.WriteUInt32BigEndian(body[4..], (uint)options.ReceiveWindow);
        BinaryPrimitives.WriteUInt16BigEndian(body[8..], options.Streams);
        BinaryPrimitives.WriteUInt16BigEndian(body[10..], options.Streams);
        BinaryPrimitives.WriteUInt32BigEndian(body[12..], firstTsn);
        body = body[FixedBytes..];
        WriteParameter(ref body, ParameterType.ForwardTsnSupported, []);
        WriteParameter(ref body, ParameterType.SupportedExtensions, [ChunkType.ReConfig, ChunkType.ForwardTsn]);
        if (zero > 0)
            WriteParameter(ref body, ParameterType.ZeroChecksum, [0, 0, 0, (byte)DtlsProtects]);
        if (state > 0)
            WriteParameter(ref body, ParameterType.StateCookie, cookie);
        answered.Unrecognized.CopyTo(body);
    }

    /// <summary>The body of an INIT with a random tag and first TSN, to be exchanged out of band.</summary>
    public static byte[] Create(SctpOptions options, RandomFill random)
    {
        const int chunkHeaderBytes = 4;
        Span<byte> packet = stackalloc byte[128];
        var writer = new PacketWriter(packet, 0);
        Write(ref writer, options, Math.Max(1, random.NextUInt32()), random.NextUInt32(), default, []);
        return packet[(PacketWriter.HeaderBytes + chunkHeaderBytes)..writer.Length].ToArray();
    }

    private static void WriteParameter(ref Span<byte> body, ushort type, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(body, type);
        BinaryPrimitives.WriteUInt16BigEndian(body[2..], (ushort)(4 + value.Length));
        value.CopyTo(body[4..]);
        int padded = (value.Length + 3) & ~3;
        body[(4 + value.Length)..(4 + padded)].Clear();
        body = body[(4 + padded)..];
    }

    // False: the parameters behind it are not to be read.
    private bool Take(ParameterReader parameter)
    {
        switch (parameter.Type)
        {
            case ParameterType.ForwardTsnSupported:
                _forwardTsn = true;
                return true;
            case ParameterType.SupportedExtensions:
                _reConfig |= parameter.Value.Contains(ChunkType.ReConfig);
                _forwardTsn |= parameter.Value.Contains(ChunkType.ForwardTsn);
                return true;
            case ParameterType.ZeroChecksum:
                _zeroChecksum = parameter.Value.Length == 4 && BinaryPrimitives.ReadUInt32BigEndian(parameter.Value) == DtlsProtects;
                return true;
            case ParameterType.StateCookie:
                Cookie = parameter.Value;
                return true;
            case ParameterType.Unrecognized:
                // The parameters of our INIT that the other side did not recognize; a cookie may follow.
                return true;
            default:
                return TakeUnknown(parameter);
        }
    }

    // The two high bits of an unknown type select whether to continue and whether to report it. Address parameters are known, but unused.
    private bool TakeUnknown(ParameterReader parameter)
    {
        if ((parameter.Type & 0x4000) != 0 && Unrecognized.IsEmpty && parameter.Whole.Length <= MaxUnrecognizedBytes)
            Unrecognized = Wrap(parameter.Whole);
        return (parameter.Type & 0x8000) != 0 || parameter.Type is 5 or 6 or 9 or 11 or 12;
    }

    private static byte[] Wrap(ReadOnlySpan<byte> parameter)
    {
        var wrapped = new byte[4 + ((parameter.Length + 3) & ~3)];
        BinaryPrimitives.WriteUInt16BigEndian(wrapped, ParameterType.Unrecognized);
        BinaryPrimitives.WriteUInt16BigEndian(wrapped.AsSpan(2), (ushort)(4 + parameter.Length));
        parameter.CopyTo(wrapped.AsSpan(4));
        return wrapped;
    }
}
