using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>The engine-thread half of a <see cref="PeerConnection"/>: it drives the session and forwards its events to the observer.</summary>
/// <remarks>
/// Other threads use nothing but <see cref="IsOver"/>, <see cref="Path"/>, <see cref="Release"/> and <see cref="GuardedObserver.TryMute"/>.
/// </remarks>
internal sealed class ConnectionDriver : ITimed, IPeerSessionObserver
{
    private readonly RtcEngine _engine;
    private readonly PeerConnection _connection;
    private readonly SendBudget _budget;
    private readonly List<DataChannel> _pendingChannels = [];
    private readonly Action<long> _applyRelease;
    private readonly Roaming? _roaming;
    private PeerSession? _session;
    private volatile PathStatus? _path;
    private bool _hasOpened;
    private ImmutableArray<string> _warnedRemedies = [];
    private string _mid = "";
    private int _mLineIndex;
    private int _released;
    private long _submittedBytes;
    private long _partialBytes;
    private volatile bool _isOver;

    /// <summary>Nothing happens before <see cref="SetLocalDescription"/>.</summary>
    /// <param name="engine">The engine whose thread runs it.</param>
    /// <param name="connection">The public object that is passed to the observer.</param>
    /// <param name="observer">Receives the events.</param>
    /// <param name="budget">Is updated with the acknowledged bytes.</param>
    /// <param name="roaming">Null if the connection is not to roam.</param>
    public ConnectionDriver(RtcEngine engine, PeerConnection connection, IPeerConnectionObserver observer, SendBudget budget, Roaming? roaming)
    {
        _engine = engine;
        _connection = connection;
        _budget = budget;
        _roaming = roaming;
        _applyRelease = ApplyRelease;
        Observer = new(observer, fault => engine.OnObserverError(this, fault));
    }

    public GuardedObserver Observer { get; }

    public bool IsOver => _isOver;

    /// <summary>Names the other side in warnings; null for its address. Set it before the first description.</summary>
    public string? RemoteName { get; set; }

    /// <summary>Whether it is queued for the engine to poll its outgoing datagrams.</summary>
    public bool IsDirty { get; set; }

    /// <summary>The paths that lead to it, for <see cref="RouteTable"/>.</summary>
    public HashSet<IcePath> Routes { get; } = [];

    /// <summary>Its local ICE username fragments, for <see cref="ConnectionTable"/>.</summary>
    public Queue<string> Ufrags { get; } = new();

    /// <summary>The selected ICE path.</summary>
    public IcePath? Selected => _session?.Ice.Selected;

    /// <summary>The path in use; null before one works.</summary>
    public PathStatus? Path => _path;

    /// <inheritdoc cref="SctpAssociation.PartialBytes" />
    public long PartialBytes => Volatile.Read(ref _partialBytes);

    /// <summary>Carries the datagrams for <see cref="IcePath.PacketRelay"/>; null if the connection has no such path.</summary>
    public RelayPath? Relay { get; private set; }

    long ITimed.Due => _session?.Deadline ?? Deadline.None;

    long ITimed.ScheduledDue { get; set; } = Deadline.None;

    int ITimed.HeapPosition { get; set; }

    /// <summary>Applies a local description, which starts the connection or restarts ICE.</summary>
    public void SetLocalDescription(
        long now, IceCredentials local, (string Mid, int MLineIndex) section, bool isOffer, string sdp, RemoteParameters? remote)
    {
        if (_isOver)
            return;
        (_mid, _mLineIndex) = section;
        if (_session is null)
            _session = _engine.NewSession(local, isControlling: isOffer, this);
        else if (!_session.Ice.Local.SameAs(local))
            _session.Ice.Restart(local, _session.Ice.IsControlling);
        _engine.Register(this, local.Ufrag);
        ImmutableArray<IceCandidate> candidates = _engine.Candidates(now);
        // A native peer reads candidates from the answer. One signal instead of many lets a server answer all its leaves within the hub's rate limit.
        if (!_hasOpened && remote is { IsRoaming: true })
            sdp = SdpWriter.WithCandidates(sdp, candidates.Where(candidate => _session.Ice.AddLocal(candidate with { Ufrag = local.Ufrag })));
        Observer.Notify(observer => observer.OnDescription(isOffer, sdp));
        SetLocalCandidates(now, candidates, onlyPortsChanged: false);
        if (remote is not null)
            SetRemoteDescription(now, remote);
    }

    /// <summary>Applies the remote description.</summary>
    public void SetRemoteDescription(long now, RemoteParameters remote)
    {
        if (_session is { Ice: { Remote: null } ice } && remote.IsRoaming && _roaming?.Relay is { } relay)
            Relay = new(_engine, this, relay, new(ice.Local, remote.Ice));
        _session?.SetRemoteDescription(now, remote, hasPacketRelay: Relay is not null);
        ResolveNames();
    }

    /// <summary>Takes a candidate of the other side.</summary>
    public void AddCandidate(string candidate, string? ufrag)
    {
        _session?.AddCandidate(candidate, ufrag);
        ResolveNames();
    }

    /// <summary>Takes all current candidates of the other side.</summary>
    public void ReplaceCandidates(long now, IEnumerable<string> candidates)
    {
        _engine.RefreshCandidates();
        Relay?.Prepare();
        _session?.Ice.ReplaceRemotes(now, [.. candidates.Select(line => IceCandidate.TryParse(line)).OfType<IceCandidate>()]);
    }

    public void OnRelayReady(long now) => _session?.Ice.OnPacketRelayReady(now);

    /// <summary>A remote candidate's mDNS name has been resolved.</summary>
    public void OnNameResolved(string name, IPAddress address)
    {
        _session?.Ice.OnResolved(name, address);
        _engine.MarkDirty(this);
    }

    /// <summary>Sets the local candidates. New ones are trickled during the handshake; an open, roaming connection checks again.</summary>
    public void SetLocalCandidates(long now, ImmutableArray<IceCandidate> candidates, bool onlyPortsChanged)
    {
        if (_session is null || _isOver)
            return;
        if (_hasOpened && _session.Ice.IsRoaming)
        {
            _session.Ice.ReplaceLocals(now, candidates, onlyPortsChanged);
            return;
        }

        string ufrag = _session.Ice.Local.Ufrag;
        foreach (IceCandidate candidate in candidates.Select(candidate => candidate with { Ufrag = ufrag }))
        {
            if (_session.Ice.AddLocal(candidate))
                Observer.Notify(observer => observer.OnCandidate(new(candidate.ToString(), _mid, _mLineIndex, ufrag)));
        }
    }

    /// <summary>Opens a channel, as soon as the session can.</summary>
    public void Open(long now, DataChannel channel)
    {
        if (_session is { IsReady: true })
            _session.Open(now, channel);
        else if (!_isOver && _pendingChannels.Count < _engine.Options.MaxChannels)
            _pendingChannels.Add(channel);
        else if (!_isOver)
            Observer.Notify(observer => observer.OnChannelClosed(channel));
    }

    /// <summary>Closes a channel, or cancels it if it is not open yet.</summary>
    public void CloseChannel(DataChannel channel)
    {
        if (_pendingChannels.Remove(channel))
            Observer.Notify(observer => observer.OnChannelClosed(channel));
        _session?.CloseChannel(channel);
    }

    /// <summary>Passes a message to the association.</summary>
    public void Send(long now, DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        _submittedBytes += message.Length + SendBudget.MessageCost;
        _session?.Send(now, channel, message, isBinary);
    }

    /// <summary>Returns bytes to the receive window. Thread-safe; concurrent releases are batched.</summary>
    public void Release(int bytes)
    {
        if (Interlocked.Add(ref _released, bytes) == bytes)
            _engine.Post(_applyRelease);
    }

    public bool Receive(long now, IcePath path, ReadOnlySpan<byte> datagram)
    {
        Relay?.OnLinkTraffic(now);
        return _session?.Receive(now, path, datagram) ?? false;
    }

    public void EndReceive(long now) => _session?.EndReceive(now);

    public void OnDue(long now) => _session?.OnDeadline(now);

    public int Poll(long now, Span<byte> datagram, out IcePath to)
    {
        to = default;
        return _session?.Poll(now, datagram, out to) ?? 0;
    }

    /// <summary>Publishes the byte counts for other threads, once per engine loop iteration.</summary>
    public void PublishByteCounts()
    {
        Volatile.Write(ref _partialBytes, _session?.PartialBytes ?? 0);
        _budget.SentBytes = _session?.SentBytes ?? 0;
        long waiting = _session is { } session ? session.BufferedBytes + (session.BufferedMessages * SendBudget.MessageCost) : 0;
        if (_budget.Settle(_submittedBytes - waiting) && !_isOver)
            Observer.Notify(observer => observer.OnBufferedLow(_connection));
    }

    /// <summary>Publishes the ICE path status and any pending candidate announcement, once per engine loop iteration.</summary>
    public void PublishPath(long now)
    {
        if (_session is not { Ice: { Selected: not null } ice } || _isOver)
            return;
        if (_session.IsRecovering && _path is not { IsRecovering: true })
            Relay?.Prepare();
        UpdatePathStatus(_session);
        if (ice.TakePathSilent())
            _engine.OnPathSilent(now);
        if ((!_hasOpened && ice.Fault is null) || !ice.TakeAnnouncement())
            return;
        _engine.RefreshCandidates();
        _roaming!.Announce(ice.Local.Ufrag, [.. ice.LocalCandidates.Select(candidate => candidate.ToString())]);
    }

    /// <summary>Closes the connection after the queued messages.</summary>
    public void Close(long now)
    {
        if (_session is null)
            CloseBeforeStart("closed");
        _session?.Close(now);
    }

    /// <summary>Ends the connection now.</summary>
    public void Abort(string reason)
    {
        if (_session is null)
            CloseBeforeStart(reason);
        _session?.Abort(reason);
    }

    /// <summary>Releases all resources after the final datagrams have been sent.</summary>
    public void Cleanup()
    {
        _session?.Dispose();
        _session = null;
        Relay?.Dispose();
        _pendingChannels.Clear();
        _isOver = true;
        PublishByteCounts();
        _budget.End();
    }

    void IPeerSessionObserver.OnReady(long now)
    {
        foreach (DataChannel channel in _pendingChannels)
            _session!.Open(now, channel);
        _pendingChannels.Clear();
    }

    DataChannel IPeerSessionObserver.OnChannelOffered(string label, string protocol) => new(_connection, label, protocol);

    void IPeerSessionObserver.OnChannelOpen(DataChannel channel)
    {
        _hasOpened = true;
        UpdatePathStatus(_session!);
        Observer.Notify(observer => observer.OnChannelOpen(channel));
    }

    void IPeerSessionObserver.OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) =>
        Observer.OnMessage(channel, message, isBinary);

    void IPeerSessionObserver.OnChannelClosed(DataChannel channel) => Observer.Notify(observer => observer.OnChannelClosed(channel));

    void IPeerSessionObserver.OnClosed(string reason)
    {
        _isOver = true;
        Observer.Notify(observer => observer.OnClosed(reason));
        _engine.MarkDirty(this);
    }

    private void UpdatePathStatus(PeerSession session)
    {
        IceAgent ice = session.Ice;
        PathFault? fault = session.PathFault;
        var roundTrip = TimeSpan.FromMicroseconds(ice.RoundTrip);
        if (_path is not { } path || (path.IsRelayed, path.RoundTrip, path.IsRecovering, path.Changes, path.Fault)
            != (ice.IsRelayed, roundTrip, session.IsRecovering, ice.PathChanges, fault))
        {
            var queueDelay = TimeSpan.FromMicroseconds(ice.InUse is { } pair ? pair.RoundTrip - pair.LeastRoundTrip : 0);
            _path = new(ice.IsRelayed, roundTrip, session.IsRecovering, ice.PathChanges, fault)
            {
                QueueDelay = queueDelay, Remote = ice.IsRelayed ? null : ice.InUse?.Path.Remote,
            };
        }

        // Once for each kind, because the other side can report faults too, as often as it likes.
        if (!_hasOpened || fault is null || _warnedRemedies.Contains(fault.Remedy))
            return;
        _warnedRemedies = _warnedRemedies.Add(fault.Remedy);
        _engine.Warnings.ReportAgain($"link to {RemoteName ?? ice.Selected.ToString()}: {fault.Cause}; {fault.Remedy}");
    }

    private void ApplyRelease(long now)
    {
        _session?.Release(Interlocked.Exchange(ref _released, 0));
        _engine.MarkDirty(this);
    }

    private void ResolveNames()
    {
        if (_session is { } session)
            _engine.ResolveNames(this, session.Ice);
    }

    private void CloseBeforeStart(string reason)
    {
        if (_isOver)
            return;
        _isOver = true;
        Observer.Notify(observer => observer.OnClosed(reason));
    }
}
