using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// The SCTP four-way handshake: INIT, INIT-ACK, COOKIE-ECHO, COOKIE-ACK. In WebRTC both sides initiate it, so the local INIT and INIT-ACK carry the
/// same tag and TSN (RFC 9260 section 5.2.1).
/// </summary>
internal sealed class SctpHandshake
{
    private readonly SctpOptions _options;
    private readonly AssociationContext _context;
    private readonly ControlQueue _control;
    private readonly SctpPath _path;
    private readonly RetryTimer _retry;
    private readonly byte[] _secret = new byte[32];
    private byte[] _cookie = [];
    private bool _isInitPending;
    private bool _isEchoPending;

    public SctpHandshake(SctpOptions options, RandomFill random, AssociationContext context, ControlQueue control, SctpPath path)
    {
        _options = options;
        _context = context;
        _control = control;
        _path = path;
        _retry = new(options, context);
        random(_secret);
        Tag = options.ExchangedInits?.Local.Tag ?? Math.Max(1, random.NextUInt32());
        FirstTsn = options.ExchangedInits?.Local.InitialTsn ?? random.NextUInt32();
    }

    /// <summary>The verification tag that incoming packets must carry.</summary>
    public uint Tag { get; }

    /// <summary>The local initial TSN.</summary>
    public uint FirstTsn { get; }

    public long Deadline => _retry.Deadline;

    /// <summary>Whether COOKIE-ACK has to go out.</summary>
    public bool IsAckPending { get; private set; }

    /// <summary>Whether a separate handshake packet is due.</summary>
    public bool IsPacketPending => _isInitPending || _isEchoPending;

    /// <returns>Whether the association is established at once, because the INITs were exchanged out of band.</returns>
    public bool Connect(long now)
    {
        if (_context.IsOver || _context.State != SctpState.Closed)
            return false;
        if (_options.ExchangedInits is { } inits)
        {
            _context.SetPeer(inits.Remote);
            Establish();
            return true;
        }

        _context.State = SctpState.CookieWait;
        _isInitPending = true;
        _retry.Arm(now);
        return false;
    }

    public void OnDeadline(long now)
    {
        if (!_retry.Retry(now))
            return;
        _isInitPending = _context.State == SctpState.CookieWait;
        _isEchoPending = _context.State == SctpState.CookieEchoed;
    }

    public void Stop() => _retry.Stop();

    /// <summary>Writes the pending INIT or COOKIE-ECHO packet.</summary>
    /// <param name="packet">At least <see cref="SctpOptions.BufferBytes"/>.</param>
    /// <returns>Its length.</returns>
    public int WritePacket(Span<byte> packet)
    {
        var writer = new PacketWriter(packet[.._options.BufferBytes], _isInitPending ? 0 : _context.Peer.Tag, _options.RemotePort);
        if (_isInitPending)
        {
            _isInitPending = false;
            InitChunk.Write(ref writer, _options, Tag, FirstTsn, default, []);
        }
        else
        {
            _isEchoPending = false;
            _cookie.CopyTo(writer.Chunk(ChunkType.CookieEcho, 0, _cookie.Length));
        }

        return writer.Finish(withChecksum: true);
    }

    public void WriteAck(ref PacketWriter writer)
    {
        IsAckPending = false;
        writer.Chunk(ChunkType.CookieAck, 0, 0);
    }

    public void OnInit(long now, ReadOnlySpan<byte> body)
    {
        if (!InitChunk.TryRead(body, out InitChunk init))
            return;
        SctpPeer peer = init.Peer;
        bool isRestart = !_context.IsOpening && peer.Tag != _context.Peer.Tag;
        if (isRestart || _control.HasManyPackets)
            return;

        Span<byte> cookie = stackalloc byte[SctpCookie.Bytes];
        SctpCookie.Write(cookie, _secret, now, Tag, peer);
        Span<byte> packet = stackalloc byte[512];
        var writer = new PacketWriter(packet, peer.Tag, _options.RemotePort);
        InitChunk.Write(ref writer, _options, Tag, FirstTsn, init, cookie);
        _control.AddPacket(packet[..writer.Finish(withChecksum: true)]);
    }

    /// <returns>Whether the other side is known now.</returns>
    public bool OnInitAck(long now, ReadOnlySpan<byte> body)
    {
        if (_context.State != SctpState.CookieWait || !InitChunk.TryRead(body, out InitChunk init)
            || init.Cookie.IsEmpty || init.Cookie.Length > SctpCookie.MaxBytes)
        {
            return false;
        }

        _context.SetPeer(init.Peer);
        Measure(now);
        _cookie = init.Cookie.ToArray();
        _context.State = SctpState.CookieEchoed;
        _isInitPending = false;
        _isEchoPending = true;
        _retry.Restart(now);
        return true;
    }

    /// <returns>Whether the other side is known now, and the association established.</returns>
    public bool OnCookieEcho(long now, ReadOnlySpan<byte> cookie)
    {
        if (!SctpCookie.TryRead(cookie, _secret, Tag, out long made, out SctpPeer peer))
            return false;

        if (!_context.IsOpening)
        {
            IsAckPending |= peer.Tag == _context.Peer.Tag;
            return false;
        }

        if (now - made > _options.CookieLife)
        {
            RefuseStale(peer, now - made - _options.CookieLife);
            return false;
        }

        _context.SetPeer(peer);
        IsAckPending = true;
        Establish();
        return true;
    }

    /// <returns>Whether the association is established now.</returns>
    public bool OnCookieAck(long now)
    {
        if (_context.State != SctpState.CookieEchoed)
            return false;
        Measure(now);
        Establish();
        return true;
    }

    /// <summary>The other side reports errors. A stale cookie means that COOKIE-ECHO came too late: the handshake begins again.</summary>
    public void OnError(ReadOnlySpan<byte> body)
    {
        // Other causes may stand before it.
        bool isStale = false;
        for (var causes = new ParameterReader(body); !isStale && causes.Next();)
            isStale = causes.Type == ErrorCause.StaleCookie;
        if (!isStale || _context.State != SctpState.CookieEchoed)
            return;
        _context.State = SctpState.CookieWait;
        _isEchoPending = false;
        _isInitPending = true;
    }

    private void RefuseStale(in SctpPeer peer, long late)
    {
        // The error must carry the peer's tag. Zero checksum is negotiated later.
        if (_context.Peer.Tag == 0)
            _context.SetPeer(peer with { ZeroChecksum = false });
        Span<byte> cause = stackalloc byte[8];
        BinaryPrimitives.WriteUInt16BigEndian(cause, ErrorCause.StaleCookie);
        BinaryPrimitives.WriteUInt16BigEndian(cause[2..], 8);
        BinaryPrimitives.WriteUInt32BigEndian(cause[4..], (uint)Math.Min(uint.MaxValue, late));
        _control.AddChunk(ChunkType.Error, cause);
    }

    private void Measure(long now)
    {
        if (_retry.RoundTrip(now) is { } roundTrip)
            _path.AddRttSample(now, roundTrip);
    }

    private void Establish()
    {
        _context.State = SctpState.Established;
        _isInitPending = false;
        _isEchoPending = false;
        _cookie = [];
        _retry.Stop();
    }
}
