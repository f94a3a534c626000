namespace PeerPigeon.WebRtc;

/// <summary>
/// Judges the path in use by the data that it carries, since connectivity checks are small and are not DTLS. It tests a path when it comes into
/// use and when data stalls on it. ICE leaves a path that fails. If there is no other, SCTP uses the largest packets that passed (RFC 8899).
/// Times are microseconds.
/// </summary>
/// <param name="ice">Selects the path.</param>
/// <param name="fullBytes">The size of a full SCTP packet.</param>
internal sealed class PathMonitor(IceAgent ice, int fullBytes) : IPathProbeSink
{
    /// <summary>
    /// The packet size until a probe confirms more; it fits the 576 bytes of IPv4. A DATA chunk cannot be split after it was sent, so one that is
    /// too large for the only path would end the connection.
    /// </summary>
    private const int BaseBytes = 508;

    /// <summary>With 20 % loss each way, a healthy path fails one test in 3,500, and returns after its next probe.</summary>
    private const int DataMisses = 8;

    /// <summary>Few, because a wrong verdict costs a roaming connection little, and DTLS retransmits less and less often.</summary>
    private const int RoamingHandshakeMisses = 3;

    /// <summary>A connection that does not roam never returns to a path, so it waits longer.</summary>
    private const int HandshakeMisses = 15;

    /// <summary>How long a handshake fault stays unreported while it is probed, because a busy peer stalls the handshake too.</summary>
    private const long ConfirmationTime = 1_000_000;

    /// <summary>How long a browser or an older peer may need to follow to another pair. Until then it echoes on the faulty one.</summary>
    private const long FollowTime = 8_000_000;

    /// <summary>The packet sizes that are tried, in this order, while full packets are lost.</summary>
    private static readonly int[] SmallerSizes = [BaseBytes, 764, 1020, 1100];

    private readonly PathProber _prober = new(fullBytes);
    private readonly StallTimer _sending = new();
    private readonly StallTimer _receiving = new();
    private SctpAssociation? _association;
    private IcePair? _pair;
    private PathTest? _test;
    private PathFault? _remoteFault;
    private bool _testsStall;
    private bool _mustCheck;
    private bool _hasReceivedOverUdp;
    private int _confirmedBytes;
    private long _confirmedAt = WebRtc.Deadline.None;
    private long _stuckSince = WebRtc.Deadline.None;

    /// <summary>The path of the datagram that is being received.</summary>
    public IcePath Source
    {
        get;
        set
        {
            field = value;
            _hasReceivedOverUdp |= !value.IsPacketRelay;
        }
    }

    /// <summary>The fault that this side or the other one has found; null once a direct path carries full packets.</summary>
    public PathFault? Fault => OwnFault ?? _remoteFault;

    /// <summary>Whether data is stalled and the connection is about to leave its path.</summary>
    public bool IsSuspect => IsStalled && (_test is { IsSuspect: true } || _pair is { Fault: not null });

    /// <summary>Whether sent data is too large for the only path, so that the connection cannot continue.</summary>
    public bool IsStuck { get; private set; }

    /// <summary>When <see cref="Update"/> is due.</summary>
    public long Deadline => ice.State != IceState.Connected
        ? WebRtc.Deadline.None
        : Math.Min(Math.Min(_sending.Due, _receiving.Due), Math.Min(_test?.Due ?? WebRtc.Deadline.None, _confirmedAt));

    private PathFault? OwnFault => _confirmedAt == WebRtc.Deadline.None ? ice.Fault : null;

    private bool IsStalled => _sending.IsStalled || _receiving.IsStalled;

    private long RoundTrip => _association!.Statistics.SmoothedRoundTrip;

    private uint Chunks => _association!.Progress.Acked + _association.Progress.Received;

    /// <summary>The association is established, so probes can be sent from now on.</summary>
    public void Begin(long now, SctpAssociation association)
    {
        _association = association;
        _pair = null;
        if (ice.Fault is null)
            return;
        _confirmedAt = now + ConfirmationTime;
        // A probe to an older peer tests only the way there, which is enough if its own handshake messages came through.
        if (!ice.HasKeepAlive && !_hasReceivedOverUdp)
            _prober.HoldDown(now, isOneWay: true);
        foreach (IcePair pair in ice.Pairs.Where(pair => pair != ice.InUse && pair.LatestAnswered >= 0 && ice.IsAvoided(pair)))
            _prober.Retry(now, pair, Chunks);
    }

    /// <summary>Reacts to what ICE and SCTP have done, and to expired timers. Call it from the start of the DTLS handshake.</summary>
    public void Update(long now)
    {
        if (ice.State != IceState.Connected || ice.InUse is not { } pair)
            return;
        if (pair != _pair)
            OnPathChanged(now, pair);
        if (_association is not null)
            Watch(now, pair);
        if (_test is { } test && now >= test.Due)
            NextRound(now, pair, test);
        if (_association is not null && OwnFault != _prober.Reported)
            _prober.Report(pair.Path, OwnFault);
        // A relay's chunks stay small as well, so that they fit the direct path if the relay fails.
        _association?.PacketLimit = Math.Max(
            Math.Min(BaseBytes, fullBytes),
            pair.IsRelayed && Fault is { PacketBytes: > 0 } fault ? Math.Min(_confirmedBytes, fault.PacketBytes & ~3) : _confirmedBytes);
    }

    /// <summary>SCTP has sent a packet.</summary>
    public void OnSent(long now)
    {
        if (_sending.Due == WebRtc.Deadline.None && _association?.Progress is { } progress)
            _sending.Observe(now, progress.Acked, progress.HasUnacked, RoundTrip);
    }

    /// <summary>Writes the next probe or echo, an SCTP packet.</summary>
    /// <returns>Its length; 0 if there is none.</returns>
    public int Poll(long now, SctpAssociation association, Span<byte> packet, out IcePath to)
    {
        int length = _prober.Poll(association, packet, out to);
        CheckAfterProbes(now);
        return length;
    }

    void IPathProbeSink.OnProbe(in PathProbe probe, int echoBytes)
    {
        _remoteFault = probe.Fault;
        if (probe.Id != 0)
            _prober.Echo(Source, probe, echoBytes);
    }

    void IPathProbeSink.OnEcho(long now, in PathProbe probe)
    {
        uint id = probe.Id;
        if (_test is { } test && id == test.Id)
        {
            test.LargestEcho = Math.Max(test.LargestEcho, Math.Min(probe.PacketBytes & ~3, fullBytes));
            _confirmedBytes = Math.Max(_confirmedBytes, test.LargestEcho);
            if (test.LargestEcho == fullBytes)
                OnPassed(_pair!);
        }
        else if (ice.Pairs.FirstOrDefault(pair => pair.Probes?.Id == id) is { } avoided)
        {
            OnPassed(avoided);
        }
    }

    private void OnPathChanged(long now, IcePair pair)
    {
        // The packet relay runs over TCP: it has no MTU, and there is no path to leave it for.
        bool isReliable = pair.Path.IsPacketRelay;
        _stuckSince = WebRtc.Deadline.None;
        _test = null;
        _pair = pair;
        _confirmedBytes = isReliable ? fullBytes : pair.Fault?.PacketBytes ?? 0;
        if (!isReliable)
            StartTest(now, pair, testsStall: false);
        if (_association is not null && _prober.Reported is not null)
            _prober.Report(pair.Path, OwnFault);
    }

    private void Watch(long now, IcePair pair)
    {
        SctpProgress progress = _association!.Progress;
        _sending.Observe(now, progress.Acked, progress.HasUnacked, RoundTrip);
        _receiving.Observe(now, progress.Received, progress.HasGaps, RoundTrip);
        if (_testsStall && !IsStalled)
        {
            _test = null;
            _testsStall = false;
        }

        if (!_sending.IsStalled)
            _stuckSince = WebRtc.Deadline.None;
        if (now >= _confirmedAt)
            _confirmedAt = WebRtc.Deadline.None;

        bool hasStalled = _sending.TakeExpired(now) | _receiving.TakeExpired(now);
        if ((ice.TakeRemoteStall() || hasStalled) && _test is null && !pair.Path.IsPacketRelay)
            StartTest(now, pair, hasStalled);
        if (ice.TakeReachable() is { } avoided)
            _prober.Retry(now, avoided, Chunks);
    }

    // A healthy path ends the test with one probe and its echo, or with the end of the handshake.
    private void StartTest(long now, IcePair pair, bool testsStall)
    {
        int misses = _association is not null ? DataMisses : ice.IsRoaming ? RoamingHandshakeMisses : HandshakeMisses;
        long startsAt = now + Math.Clamp(2 * pair.RoundTrip, PathTest.Interval, 5 * PathTest.Interval);
        if (!ice.HasKeepAlive && !testsStall && ice.Fault is not null && pair.Fault is null)
            startsAt += FollowTime;
        _test = new(_prober.NextId(), pair, testsStall ? now : startsAt, misses);
        _testsStall = testsStall;
        if (_association is not null && !testsStall)
            _prober.Probe(pair.Path, _test.Id, fullBytes);
    }

    private void NextRound(long now, IcePair pair, PathTest test)
    {
        // The other side answers checks before it has our description, but sends none, and cannot take part in the handshake yet.
        if (_association is null && !ice.WasChecked)
        {
            StartTest(now, pair, testsStall: false);
            return;
        }

        test.OnChecked(now);
        if (test.IsWaiting)
        {
            ice.CheckPath(now);
            return;
        }

        if (!test.NextRound(now))
        {
            OnFailed(now, pair, test.LargestEcho);
            return;
        }

        if (_association is not null)
        {
            _prober.Probe(pair.Path, test.Id, fullBytes);
            if (Array.Find(SmallerSizes, size => size > test.LargestEcho && size < fullBytes) is > 0 and var smaller)
                _prober.Probe(pair.Path, test.Id, smaller);
        }

        _mustCheck = true;
        CheckAfterProbes(now);
    }

    private void CheckAfterProbes(long now)
    {
        if (!_mustCheck || !_prober.IsEmpty)
            return;
        _mustCheck = false;
        ice.CheckPath(now);
    }

    private void OnPassed(IcePair pair)
    {
        if (pair == _pair)
        {
            _stuckSince = WebRtc.Deadline.None;
            _confirmedBytes = fullBytes;
            _test = null;
        }

        if (!pair.IsRelayed)
            _remoteFault = null;
        ice.Promote(pair);
    }

    private void OnFailed(long now, IcePair pair, int largestEcho)
    {
        _test = null;
        _confirmedBytes = largestEcho;
        if (pair.Fault is null && _association is not null)
            _prober.HoldDown(now, isOneWay: !ice.HasKeepAlive);
        if (largestEcho > 0 && _sending.IsStalled && _association!.Progress.OldestPacketBytes > largestEcho)
            _stuckSince = Math.Min(_stuckSince, now);
        IsStuck = _stuckSince != WebRtc.Deadline.None && now - _stuckSince >= IceKeepAlive.RecoveryTimeout;
        PathFaultKind kind = _association is null ? PathFaultKind.HandshakeStalled
            : largestEcho == 0 ? PathFaultKind.DropsDtls
            : PathFaultKind.DropsLargePackets;
        ice.Demote(now, pair, new(kind, largestEcho));
    }
}
