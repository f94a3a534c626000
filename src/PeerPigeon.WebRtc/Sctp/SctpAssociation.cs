using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// One SCTP association (RFC 9260) inside DTLS (RFC 8261), with partial reliability (RFC 3758), stream reset (RFC 6525) and
/// zero checksum (RFC 9653). It is sans-I/O and single-threaded: the caller passes in packets and the time in microseconds, and polls for outgoing
/// packets.
/// </summary>
/// <remarks>
/// It owns the protocol components and dispatches chunks and timers to them. After any call that may produce output (<see cref="Receive"/>,
/// <see cref="EndReceive"/>, <see cref="OnDeadline"/>, <see cref="TrySend"/>, <see cref="Release"/>, <see cref="ResetStream"/>, …), call
/// <see cref="Poll"/> until it returns 0, then read <see cref="Deadline"/>.
/// </remarks>
internal sealed class SctpAssociation
{
    private readonly SctpOptions _options;
    private readonly ISctpObserver _observer;
    private readonly ControlQueue _control;
    private readonly AssociationContext _context;
    private readonly SctpHandshake _handshake;
    private readonly SctpShutdown _shutdown;
    private readonly PeerLiveness _liveness;
    private readonly ReceivedTsns _received;
    private readonly ReceiveWindow _window;
    private readonly SackWriter _sacks;
    private readonly DataReceiver _receiver;
    private readonly SendBuffer _buffer;
    private readonly SendQueue _queue;
    private readonly DataSender _sender;
    private readonly IncomingResets _incomingResets;
    private readonly OutgoingResets _outgoingResets;

    public SctpAssociation(SctpOptions options, RandomFill random, ISctpObserver observer)
    {
        _options = options.Validated();
        _observer = observer;
        PacketLimit = options.MaxPacketBytes;
        _control = new(options);
        _context = new(options, _control, OnEnded);
        var path = new SctpPath(options, Statistics, new(options.Load ?? new()));
        _handshake = new(options, random, _context, _control, path);
        _shutdown = new(options, _context, _control);
        _liveness = new(options, random, _context, path);

        _received = new(options);
        _window = new(options);
        _sacks = new(options, _context, _received, _window);
        var streams = new IncomingStreams(options, _context, _window, observer);
        _receiver = new(options, _context, _received, _window, _sacks, streams, Statistics);

        _buffer = new(options, observer);
        _queue = new(options, _context, _buffer, Statistics);
        _sender = new(options, _context, path, _queue, _buffer, _sacks, Statistics, _handshake.FirstTsn);

        _incomingResets = new(_context, _control, _received, streams);
        _outgoingResets = new(options, _context, path, _queue, _incomingResets, observer, _handshake.FirstTsn);
    }

    public SctpState State => _context.State;

    public SctpStatistics Statistics { get; } = new();

    /// <summary>When <see cref="OnDeadline"/> is due; <see cref="Deadline.None"/> if never.</summary>
    public long Deadline => Math.Min(
        Math.Min(Math.Min(_handshake.Deadline, _shutdown.Deadline), _liveness.Deadline),
        Math.Min(Math.Min(_sender.Deadline, _sacks.Deadline), _outgoingResets.Deadline));

    /// <summary>Bytes of payload queued or not yet acknowledged.</summary>
    public long BufferedBytes => _buffer.Bytes;

    /// <summary>Messages queued or not yet acknowledged.</summary>
    public int BufferedMessages => _buffer.Messages;

    /// <summary>The largest packet that the path is known to carry; a multiple of 4. Chunks that were sent before keep their size.</summary>
    public int PacketLimit { get; set; }

    /// <summary>Takes path probes and their echoes. Without it, a probe is echoed like any heartbeat.</summary>
    public IPathProbeSink? ProbeSink { get; set; }

    public SctpProgress Progress => new(_sender.Sent, _received);

    /// <summary>The bytes so far of the message that is partly sent, and of the one that is partly received.</summary>
    public long PartialBytes => (long)(_queue.Current?.Fragmented ?? 0) + _receiver.PartialBytes;

    /// <summary>Fills <paramref name="packet"/> with a path probe or its echo, outside of congestion control.</summary>
    /// <returns>Its length; 0 unless the association is open.</returns>
    public int WriteProbe(byte chunkType, in PathProbe probe, Span<byte> packet)
    {
        if (!_context.IsOpen)
            return 0;
        var writer = new PacketWriter(packet, _context.Peer.Tag, _options.RemotePort);
        probe.Write(chunkType, ref writer);
        return writer.Finish(!_context.Peer.ZeroChecksum);
    }

    /// <summary>Begins the handshake. Both sides may.</summary>
    public void Connect(long now)
    {
        if (!_handshake.Connect(now))
            return;
        OnPeerKnown();
        OnEstablished(now);
    }

    /// <summary>Packets take another network path from now on, or the old one works again after an outage.</summary>
    public void OnPathChanged(long now)
    {
        if (_context.IsOpen)
            _sender.OnPathChanged(now);
    }

    /// <summary>Queues a message, at least one byte long. Before the association is established it waits.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="stream">The stream id, below the peer's number of inbound streams.</param>
    /// <param name="ppid">The payload protocol identifier (RFC 8831 section 8).</param>
    /// <param name="message">Not copied; it must not be modified until <paramref name="owner"/> is disposed.</param>
    /// <param name="delivery">Order and reliability.</param>
    /// <param name="owner">Disposed when the bytes are no longer needed; not if the message is refused.</param>
    /// <remarks>DCEP messages never get <see cref="SctpSend.Full"/>: they are small, and bounded by the number of channels.</remarks>
    public SctpSend TrySend(
        long now, ushort stream, uint ppid, ReadOnlyMemory<byte> message, in SctpDelivery delivery = default, IDisposable? owner = null)
    {
        if (message.IsEmpty)
            throw new ArgumentException("SCTP has no empty messages; send one byte with an 'empty' payload protocol.", nameof(message));
        return _context.AcceptsMessages ? _queue.TryAdd(now, stream, ppid, message, delivery, owner) : SctpSend.Closed;
    }

    /// <summary>The application consumed <paramref name="bytes"/> bytes of messages, so the receive window grows by that amount.</summary>
    public void Release(int bytes)
    {
        if (_window.Release(bytes) && _context.IsOpen)
            _sacks.OnWindowOpened();
    }

    /// <summary>Resets an outgoing stream. Messages already queued are sent first; later ones are sent after the reset.</summary>
    /// <remarks>Completion is reported by <see cref="ISctpObserver.OnOutgoingReset"/>.</remarks>
    /// <returns>False, with no callback, if the stream is beyond the peer's limit or too many streams are in use.</returns>
    public bool ResetStream(ushort stream) => !_context.IsOver && _queue.TryReset(stream);

    /// <summary>Starts a graceful shutdown, after the queued messages.</summary>
    public void Shutdown(long now) => _shutdown.Begin(now, _sender.IsDrained);

    /// <summary>Closes immediately and queues an ABORT for <see cref="Poll"/>.</summary>
    public void Abort(string reason) => _context.Abort(ErrorCause.UserAbort, reason, null);

    /// <summary>Handles one packet. Call <see cref="EndReceive"/> after each batch.</summary>
    public void Receive(long now, ReadOnlySpan<byte> packet)
    {
        if (_context.IsOver || !Accepts(packet))
            return;

        _sacks.BeginPacket();
        bool isLivenessProof = false;
        var chunks = new ChunkReader(packet[PacketWriter.HeaderBytes..]);
        while (!_context.IsOver && chunks.Next())
        {
            isLivenessProof |= chunks.Type != ChunkType.Init;
            if (!OnChunk(now, chunks.Type, chunks.Flags, chunks.Body))
                break;
        }

        if (isLivenessProof)
            _liveness.OnReceived(now, _sender.ExpectsAck);
        _sacks.EndPacket();
    }

    /// <summary>Ends a batch of received packets: decides whether they are acknowledged at once.</summary>
    public void EndReceive(long now)
    {
        if (!_context.IsOver)
            _sacks.EndBatch(now);
    }

    /// <summary>Writes the next packet that may be sent now.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="packet">At least <see cref="SctpOptions.BufferBytes"/>.</param>
    /// <returns>Its length, 0 if there is none.</returns>
    public int Poll(long now, Span<byte> packet)
    {
        int length = 0;
        if (_control.HasPackets)
            length = _control.TakePacket(packet);
        else if (_handshake.IsPacketPending && !_context.IsOver)
            length = _handshake.WritePacket(packet);
        else if (_context.Peer.Tag != 0 && !_context.IsOver)
            length = WritePacket(now, packet);
        if (length > 0)
            Statistics.PacketsSent++;
        return length;
    }

    /// <summary>Handles expired timers.</summary>
    public void OnDeadline(long now)
    {
        if (_handshake.Deadline <= now)
            _handshake.OnDeadline(now);
        if (_shutdown.Deadline <= now)
            _shutdown.OnDeadline(now);
        if (_liveness.Deadline <= now && _liveness.OnDeadline(now))
            Trim();
        if (_sender.Deadline <= now)
            _sender.OnDeadline(now);
        if (_sacks.Deadline <= now)
            _sacks.OnDeadline();
        if (_outgoingResets.Deadline <= now)
            _outgoingResets.OnDeadline();
    }

    private bool Accepts(ReadOnlySpan<byte> packet)
    {
        if (packet.Length < PacketWriter.HeaderBytes + 4)
            return false;
        uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(packet[8..]);
        if ((checksum != 0 || !_options.ZeroChecksum) && checksum != Crc32C.OfPacket(packet))
            return false;
        uint tag = BinaryPrimitives.ReadUInt32BigEndian(packet[4..]);
        byte type = packet[12];
        if (type == ChunkType.Init)
            return tag == 0;
        if (type is ChunkType.Abort or ChunkType.ShutdownComplete && (packet[13] & ChunkFlags.TagReflected) != 0)
            return tag == _context.Peer.Tag && tag != 0;
        return tag == _handshake.Tag;
    }

    // False: what follows in the packet is not read.
    private bool OnChunk(long now, byte type, byte flags, ReadOnlySpan<byte> body)
    {
        switch (type)
        {
            case ChunkType.Data:
                OnData(flags, body);
                return true;
            case ChunkType.Sack:
                OnSack(now, body);
                return true;
            case ChunkType.Init:
                _handshake.OnInit(now, body);
                return false;
            case ChunkType.InitAck:
                if (_handshake.OnInitAck(now, body))
                    OnPeerKnown();
                return true;
            case ChunkType.CookieEcho:
                if (_handshake.OnCookieEcho(now, body))
                {
                    OnPeerKnown();
                    OnEstablished(now);
                }

                return true;
            case ChunkType.CookieAck:
                if (_handshake.OnCookieAck(now))
                    OnEstablished(now);
                return true;
            case ChunkType.Heartbeat when ProbeSink is not null && PathProbe.TryRead(body, out PathProbe probe):
                ProbeSink.OnProbe(probe, PathProbe.EchoBytes(body));
                return true;
            case ChunkType.HeartbeatAck when PathProbe.TryRead(body, out PathProbe echo):
                ProbeSink?.OnEcho(now, echo);
                return true;
            case ChunkType.Heartbeat:
                _control.AddChunk(ChunkType.HeartbeatAck, body);
                return true;
            case ChunkType.HeartbeatAck:
                _liveness.OnAck(now, body);
                return true;
            case ChunkType.ForwardTsn:
                OnForwardTsn(body);
                return true;
            case ChunkType.ReConfig:
                OnReConfig(body);
                return true;
            case ChunkType.Abort:
                _context.OnAbort(body);
                return false;
            case ChunkType.Error:
                _handshake.OnError(body);
                return true;
            case ChunkType.Shutdown:
                OnShutdown(now, body);
                return true;
            case ChunkType.ShutdownAck:
                _shutdown.OnShutdownAck();
                return true;
            case ChunkType.ShutdownComplete:
                _shutdown.OnShutdownComplete();
                return true;
            case ChunkType.Pad:
                return true;
            default:
                // The two high bits of an unknown type select whether to continue and whether to report it.
                if ((type & 0x40) != 0)
                    _control.ReportUnknown(type, flags, body);
                return (type & 0x80) != 0;
        }
    }

    private void OnPeerKnown()
    {
        _sender.Begin(_context.Peer.Window);
        _received.Begin(_context.Peer.InitialTsn);
        _incomingResets.Begin(_context.Peer.InitialTsn);
    }

    private void OnEstablished(long now)
    {
        _liveness.Start(now);
        _observer.OnEstablished();
    }

    private void OnData(byte flags, ReadOnlySpan<byte> body)
    {
        if (_context.State is not (SctpState.Established or SctpState.ShutdownPending or SctpState.ShutdownSent) || body.Length < FixedBytes.Data)
            return;
        if (body.Length == FixedBytes.Data)
        {
            _context.Abort(ErrorCause.NoUserData, "DATA without data", "the other side sent DATA without data");
            return;
        }

        bool isLate = _context.State == SctpState.ShutdownSent;
        if (isLate)
            _shutdown.Repeat();
        _sacks.Expect(atOnce: isLate || (flags & ChunkFlags.AckNow) != 0);
        _receiver.OnData(flags, body);
        _incomingResets.PerformIfDue();
    }

    private void OnForwardTsn(ReadOnlySpan<byte> body)
    {
        if (!_context.IsOpen || body.Length < 4)
            return;
        _sacks.Expect(atOnce: true);
        _receiver.OnForwardTsn(body);
        _incomingResets.PerformIfDue();
    }

    private void OnSack(long now, ReadOnlySpan<byte> body)
    {
        if (_sender.OnSack(now, body))
            _shutdown.Continue(now, _sender.IsDrained);
    }

    private void OnShutdown(long now, ReadOnlySpan<byte> body)
    {
        if (body.Length < 4)
            return;
        _sender.OnShutdown(now, BinaryPrimitives.ReadUInt32BigEndian(body));
        _shutdown.OnShutdown(now, _sender.IsDrained);
    }

    private void OnReConfig(ReadOnlySpan<byte> body)
    {
        if (!_context.IsOpen)
            return;
        var parameters = new ParameterReader(body);
        for (int i = 0; i < 2 && !_context.IsOver && parameters.Next(); i++)
            OnReset(parameters.Type, parameters.Value);
    }

    private void OnReset(ushort type, ReadOnlySpan<byte> value)
    {
        switch (type)
        {
            case ParameterType.OutgoingReset when value.Length >= 12:
                _incomingResets.OnRequest(value);
                break;
            case ParameterType.ResetResponse when value.Length >= 8:
                _outgoingResets.OnResponse(BinaryPrimitives.ReadUInt32BigEndian(value), BinaryPrimitives.ReadUInt32BigEndian(value[4..]));
                break;
            case ParameterType.IncomingReset or ParameterType.TsnReset or ParameterType.AddOutgoingStreams or ParameterType.AddIncomingStreams
                when value.Length >= 4:
                _incomingResets.Deny(BinaryPrimitives.ReadUInt32BigEndian(value));
                break;
        }
    }

    private int WritePacket(long now, Span<byte> packet)
    {
        var writer = new PacketWriter(packet[..Math.Max(PacketLimit, Progress.NextLostPacketBytes)], _context.Peer.Tag, _options.RemotePort);
        bool expectsResponse = WriteControl(now, ref writer);
        if (_context.IsOpen)
        {
            expectsResponse |= _sender.WriteData(now, ref writer);
            if (writer.IsEmpty && _outgoingResets.IsDue)
                expectsResponse |= _outgoingResets.Write(now, _sender.LastTsn, ref writer);
        }

        if (expectsResponse)
            _liveness.ExpectAnswer(now);
        return writer.IsEmpty ? 0 : writer.Finish(!_context.Peer.ZeroChecksum);
    }

    // Returns whether it wrote a chunk that the peer must respond to.
    private bool WriteControl(long now, ref PacketWriter writer)
    {
        if (_handshake.IsAckPending)
            _handshake.WriteAck(ref writer);
        bool expectsResponse = _shutdown.IsPending;
        if (expectsResponse)
            _shutdown.Write(_received.Cumulative, ref writer);
        if (_sacks.IsDue)
            _sacks.Write(ref writer);
        if (_sender.IsForwardTsnPending)
            expectsResponse |= _sender.WriteForwardTsn(now, ref writer);
        if (_control.HasChunks)
            _control.WriteChunks(ref writer);
        if (_outgoingResets.IsDue)
            expectsResponse |= _outgoingResets.Write(now, _sender.LastTsn, ref writer);
        if (_liveness.IsPending)
            expectsResponse |= _liveness.Write(now, ref writer);
        return expectsResponse;
    }

    // Releases the buffers of an idle association.
    private void Trim()
    {
        _receiver.Trim();
        _sender.Trim();
    }

    // Releases everything, then notifies the observer. The final packet is still available from Poll.
    private void OnEnded(string? failure)
    {
        _handshake.Stop();
        _shutdown.Stop();
        _liveness.Stop();
        _sacks.Stop();
        _outgoingResets.Stop();
        _sender.Clear();
        _receiver.Clear();
        _control.DropChunks();
        _observer.OnClosed(failure);
    }
}
