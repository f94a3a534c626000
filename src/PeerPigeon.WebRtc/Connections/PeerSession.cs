namespace PeerPigeon.WebRtc;

/// <summary>
/// The sans-I/O protocol stack of one connection: ICE, DTLS and SCTP, without threads, sockets or a clock. The caller passes in datagrams and the
/// time in microseconds, and fetches outgoing datagrams with <see cref="Poll"/>.
/// </summary>
internal sealed class PeerSession : IRecordSink, IDisposable
{
    /// <summary>The number of DTLS datagrams buffered before DTLS starts: the remote peer's first flight can overtake its answer.</summary>
    private const int MaxEarly = 8;

    /// <summary>The round trip, in microseconds, above which a path's silence is attributed to its queue.</summary>
    private const long SlowRoundTrip = 500_000;

    private readonly RtcOptions _options;
    private readonly RandomFill _random;
    private readonly Func<DtlsFingerprint, IRecordLayer> _newRecords;
    private readonly IPeerSessionObserver _observer;
    private readonly byte[] _plain;
    private readonly List<byte[]> _early = [];
    private readonly PathMonitor _monitor;
    private IRecordLayer? _records;
    private SessionChannels? _channels;
    private long _packets;
    private RemoteParameters? _remote;
    private long _now;
    private long _connectDeadline = WebRtc.Deadline.None;
    private long _closeDeadline = WebRtc.Deadline.None;
    private int _pathChanges;
    private IcePair? _pair;
    private bool _isStarted;
    private bool _isOver;

    /// <summary>Nothing happens before <see cref="SetRemoteDescription"/>.</summary>
    /// <param name="options">Timeouts and limits.</param>
    /// <param name="ice">The agent, owned by the session from now on.</param>
    /// <param name="newRecords">Creates the record layer, which accepts only one certificate.</param>
    /// <param name="random">For SCTP.</param>
    /// <param name="observer">Receives the events, synchronously.</param>
    public PeerSession(
        RtcOptions options, IceAgent ice, Func<DtlsFingerprint, IRecordLayer> newRecords, RandomFill random, IPeerSessionObserver observer)
    {
        _options = options;
        Ice = ice;
        _newRecords = newRecords;
        _random = random;
        _observer = observer;
        _monitor = new(ice, options.MaxPacketBytes);
        _plain = new byte[new SctpOptions { MaxPacketBytes = options.MaxPacketBytes }.BufferBytes];
    }

    /// <summary>The ICE agent.</summary>
    public IceAgent Ice { get; }

    /// <inheritdoc cref="SctpOptions.Load" />
    public LineLoad? Load { get; init; }

    /// <inheritdoc cref="PathMonitor.Fault" />
    public PathFault? PathFault => _monitor.Fault;

    /// <inheritdoc cref="PathStatus.IsRecovering" />
    public bool IsRecovering => Ice.IsRecovering || (Ice.IsRoaming && _monitor.IsSuspect);

    /// <summary>Bytes of payload queued or not yet acknowledged.</summary>
    public long BufferedBytes => _channels?.Association.BufferedBytes ?? 0;

    /// <summary>Bytes of payload that were put into packets, retransmissions not counted.</summary>
    public long SentBytes => _channels?.Association.Statistics.BytesSent ?? 0;

    /// <inheritdoc cref="SctpAssociation.PartialBytes" />
    public long PartialBytes => _channels?.Association.PartialBytes ?? 0;

    /// <summary>Messages queued or not yet acknowledged.</summary>
    public int BufferedMessages => _channels?.Association.BufferedMessages ?? 0;

    /// <summary>Whether channels can be opened.</summary>
    public bool IsReady => _channels is not null && !_isOver;

    /// <summary>When <see cref="OnDeadline"/> is due.</summary>
    public long Deadline => Math.Min(
        Math.Min(Math.Min(Ice.Deadline, _isOver ? WebRtc.Deadline.None : _monitor.Deadline), _records?.Deadline ?? WebRtc.Deadline.None),
        Math.Min(_channels?.Association.Deadline ?? WebRtc.Deadline.None, Math.Min(_connectDeadline, _closeDeadline)));

    /// <summary>Applies the remote description, which starts the connection or completes an ICE restart.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="remote">The parameters from the remote description.</param>
    /// <param name="hasPacketRelay">Whether the caller carries datagrams for <see cref="IcePath.PacketRelay"/>.</param>
    public void SetRemoteDescription(long now, RemoteParameters remote, bool hasPacketRelay = false)
    {
        if (_isOver)
            return;
        bool isFirst = _remote is null;
        _remote = remote;
        _channels?.Remote = remote;
        Ice.SetRemote(now, remote.Ice);
        if (isFirst && remote.IsRoaming)
            Ice.BeginRoaming(now, hasPacketRelay, remote.HasKeepAlive);
        foreach (string line in remote.Candidates)
            AddCandidate(line, null);
        if (_records is null)
            _connectDeadline = now + WebRtc.Deadline.Micros(_options.ConnectTimeout);
        Advance(now);
    }

    /// <summary>Adds a remote candidate. An unusable one is ignored.</summary>
    public void AddCandidate(string line, string? ufrag)
    {
        if (!_isOver && IceCandidate.TryParse(line) is { } candidate)
            Ice.AddRemote(ufrag is null ? candidate : candidate with { Ufrag = ufrag });
    }

    /// <summary>Handles a datagram that arrived on <paramref name="path"/>.</summary>
    /// <returns>False if the datagram does not belong to this session.</returns>
    public bool Receive(long now, IcePath path, ReadOnlySpan<byte> datagram)
    {
        if (_isOver || datagram.IsEmpty)
            return false;
        // RFC 7983: STUN is 0 to 3, DTLS 20 to 63.
        bool taken = datagram[0] switch
        {
            <= 3 => Ice.Receive(now, path, datagram),
            >= 20 and <= 63 => ReceiveRecord(now, path, datagram),
            _ => false,
        };
        Advance(now);
        return taken;
    }

    /// <summary>Opens a channel; only when <see cref="IsReady"/>.</summary>
    public void Open(long now, DataChannel channel)
    {
        if (_channels!.TryOpen(channel))
            Advance(now);
        else
            _observer.OnChannelClosed(channel);
    }

    /// <summary>Sends a message on an open channel. The caller limits the queued data.</summary>
    public void Send(long now, DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) => _channels?.Send(now, channel, message, isBinary);

    /// <summary>Returns bytes to the receive window.</summary>
    public void Release(int bytes) => _channels?.Association.Release(bytes);

    /// <summary>Closes one channel on both sides.</summary>
    public void CloseChannel(DataChannel channel) => _channels?.Close(channel);

    /// <summary>Ends a batch of datagrams, so that they can be acknowledged.</summary>
    public void EndReceive(long now) => _channels?.Association.EndReceive(now);

    /// <summary>Handles expired timers.</summary>
    public void OnDeadline(long now)
    {
        if (_isOver)
            return;
        if (_closeDeadline <= now)
        {
            Abort("closed");
            return;
        }

        if (_connectDeadline <= now)
        {
            Abort(WithPathFault($"no connection within {_options.ConnectTimeout.TotalSeconds:0.#} s ({DescribeProgress()})"));
            return;
        }

        Ice.OnDeadline(now);
        _records?.OnDeadline(now);
        if (_records?.State == RecordState.Established)
            _channels?.Association.OnDeadline(now);
        Advance(now);
    }

    /// <summary>Writes the next outgoing datagram. After the session has closed, these are the SCTP ABORT and the DTLS close_notify.</summary>
    /// <returns>Its length; 0 if there is none.</returns>
    public int Poll(long now, Span<byte> datagram, out IcePath to)
    {
        int length = Ice.Poll(now, datagram, out to);
        if (length > 0 || _records is null || Ice.Selected is not { } path)
            return length;
        to = path;
        length = _records.Poll(datagram);
        if (length > 0 || _records.State != RecordState.Established || _channels is null)
            return length;
        length = _monitor.Poll(now, _channels.Association, _plain, out to);
        if (length > 0)
            return _records.Seal(_plain.AsSpan(0, length), datagram);
        to = path;
        length = _channels.Association.Poll(now, _plain);
        if (length > 0)
        {
            _monitor.OnSent(now);
            Ice.OnSent(now);
            return _records.Seal(_plain.AsSpan(0, length), datagram);
        }

        if (!_isOver)
            return 0;
        _records.Close();
        return _records.Poll(datagram);
    }

    /// <summary>Ends the session; queued messages are acknowledged first, within <see cref="RtcOptions.CloseTimeout"/>.</summary>
    public void Close(long now)
    {
        if (_isOver || _closeDeadline != WebRtc.Deadline.None)
            return;
        _closeDeadline = now + WebRtc.Deadline.Micros(_options.CloseTimeout);
        Advance(now);
    }

    /// <summary>Closes the session immediately; <see cref="Poll"/> still returns the closing datagrams.</summary>
    public void Abort(string reason)
    {
        if (_isOver)
            return;
        _isOver = true;
        _connectDeadline = _closeDeadline = WebRtc.Deadline.None;
        _channels?.Association.Abort(reason);   // channels are notified first, because OnClosed must be the last callback
        _observer.OnClosed(reason);
    }

    /// <summary>Releases the resources. Nothing is sent afterwards.</summary>
    public void Dispose()
    {
        _isOver = true;
        Ice.Close();
        _records?.Dispose();
        _records = null;
        _channels = null;
        _early.Clear();
        _connectDeadline = _closeDeadline = WebRtc.Deadline.None;
    }

    void IRecordSink.OnPacket(ReadOnlySpan<byte> packet)
    {
        _packets++;
        // The remote peer may finish the handshake and send data slightly before we do.
        if (_channels is null && _records!.State == RecordState.Established)
            StartSctp(_now);
        _channels?.Association.Receive(_now, packet);
    }

    private bool ReceiveRecord(long now, IcePath path, ReadOnlySpan<byte> datagram)
    {
        if (!_isStarted)
        {
            if (_early.Count == MaxEarly)
                return false;
            _early.Add(datagram.ToArray());
            return true;
        }

        RecordState before = _records!.State;
        long packets = _packets;
        _now = now;
        _monitor.Source = path;
        _records.Receive(now, datagram, this);
        bool taken = before == RecordState.Handshaking || _packets != packets || _records.State != before;
        if (taken)
            Ice.OnData(now, path);
        return taken;
    }

    private void Advance(long now)
    {
        if (_isOver)
            return;
        if (!_isStarted && _remote is not null && Ice.Selected is not null)
            StartDtls(now);
        if (_records?.State == RecordState.Established && _channels is null)
            StartSctp(now);

        if (_isStarted && _options.MonitorsPaths)
            _monitor.Update(now);
        if (_pathChanges != Ice.PathChanges && Ice.IsRoaming)
            OnPathChanged(now);

        if (Ice.State == IceState.Failed)
            Abort(Ice.Failure ?? "no path to the remote peer");
        else if (_records?.State == RecordState.Closed)
            Abort(_records.Failure ?? "closed by the other side");
        else if (_monitor.IsStuck)
            Abort(WithPathFault("sent data no longer fits the only path"));
        else if (_closeDeadline != WebRtc.Deadline.None && BufferedBytes == 0)
            Abort("closed");
    }

    // A slow line goes silent because its queue is full. Sending everything again when it recovers would keep it full.
    private void OnPathChanged(long now)
    {
        bool wasQueued = Ice.InUse == _pair && Math.Max(Ice.RoundTrip, _channels?.Association.Statistics.SmoothedRoundTrip ?? 0) > SlowRoundTrip;
        _pathChanges = Ice.PathChanges;
        _pair = Ice.InUse;
        if (!wasQueued)
            _channels?.Association.OnPathChanged(now);
    }

    private void StartDtls(long now)
    {
        _isStarted = true;
        _records = _newRecords(_remote!.Fingerprint);
        _records.Start(now, _remote.WeAreClient);
        _now = now;
        foreach (byte[] datagram in _early)
            _records.Receive(now, datagram, this);
        _early.Clear();
    }

    private void StartSctp(long now)
    {
        _channels = new(_options, _remote!, Load, _random, _observer, connected: OnConnected, ended: reason => Abort(WithPathFault(reason)));
        _channels.Association.ProbeSink = _options.MonitorsPaths ? _monitor : null;
        _now = now;
        _channels.Start(now);
        _observer.OnReady(now);
    }

    private void OnConnected()
    {
        _connectDeadline = WebRtc.Deadline.None;
        if (!_options.MonitorsPaths)
            return;
        _monitor.Begin(_now, _channels!.Association);
        _monitor.Update(_now);
    }

    private string WithPathFault(string reason) => Ice.InUse?.Fault is { } fault ? $"{reason}: {fault.Cause}" : reason;

    private string DescribeProgress() => _records is null ? $"ICE {Ice.State}" : $"DTLS {_records.State}";
}
