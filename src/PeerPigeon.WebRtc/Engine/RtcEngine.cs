using System.Collections.Immutable;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace PeerPigeon.WebRtc;

/// <summary>
/// The state of an endpoint, which its <see cref="EngineThread"/> drives. Each iteration receives datagrams, runs posted work and due timers, and
/// sends pending datagrams.
/// </summary>
internal sealed class RtcEngine : IDatagramSink, IIceServerHost, IAsyncDisposable
{
    // RFC 7983 gives no protocol of a WebRTC socket a first byte above 191.
    private const byte PlainMarker = 0xF0;

    /// <summary>The most posted work items per iteration, so that datagrams are not starved.</summary>
    private const int WorkItemsPerIteration = 4096;

    /// <summary>Microseconds between two reactions to silent paths: many connections go silent together.</summary>
    private const long SilenceInterval = 1_500_000;

    /// <summary>How long shutdown waits for the final messages to TURN servers over TCP. Those connections time out earlier.</summary>
    private static readonly TimeSpan TurnCloseTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConnectionTable _connections = new();
    private readonly TimerQueue<ConnectionDriver> _timers = new();
    private readonly TimeProvider _time;
    private readonly EndpointGroup _group;
    private readonly RtcCounters _counters;
    private readonly IDatagramSocket _socket;
    private readonly Inbox _inbox;
    private readonly HostCandidates _hosts;
    private readonly IceServers _servers;
    private readonly DatagramSender _sender;
    private readonly MdnsCandidateResolver _names;
    private readonly DtlsContext _dtls;
    private readonly EngineThread _thread;
    private List<ConnectionDriver> _dirty = [];
    private List<ConnectionDriver> _flushing = [];
    private HashSet<UdpAddress> _announced = [];      // without the ports that a NAT chose
    private long _now;
    private long _nextSilenceAt;
    private int _connectionCount;
    private volatile bool _isStopping;

    /// <summary>Binds the socket; <see cref="Start"/> does the rest.</summary>
    public RtcEngine(RtcOptions options, TimeProvider time, RandomFill random, RtcCounters counters)
    {
        Options = options;
        Random = random;
        _time = time;
        _counters = counters;
        _group = options.Group ?? new(time);
        Warnings = new(options.Trouble, counters);
        _socket = options.WrapSocket(DatagramSockets.Bind(new(options.Bind, options.Port), options.Sockets));
        try
        {
            _inbox = new(() => _thread!.Wake());
            _hosts = new(options, _socket.Local, Warnings.Report);
            _servers = new(options.IceServers, _socket.Local, random, this);
            _sender = new(_socket, _servers, _connections, counters);
            _names = new(
                options.ResolveLocalNames
                    ? options.NameResolver ?? new MdnsResolver(new MdnsTransport(), time, RandomNumberGenerator.Fill)
                    : null,
                _inbox, counters);
            _dtls = DtlsContext.Create(options.Dtls, time.GetUtcNow());
            _thread = EngineThread.Reserve(options);
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
    }

    public RtcOptions Options { get; }

    public RandomFill Random { get; }

    /// <summary>Receives the datagrams of <see cref="SendPlain"/>, on the engine's thread.</summary>
    public Action<UdpAddress, byte[]>? PlainReceived { get; set; }

    public RtcWarningLog Warnings { get; }

    /// <summary>The local address and port of the socket.</summary>
    public UdpAddress Local => _socket.Local;

    /// <summary>The fingerprint of the local certificate.</summary>
    public DtlsFingerprint Fingerprint => _dtls.Fingerprint;

    /// <inheritdoc cref="RtcEndpoint.Dtls" />
    public DtlsProvider Dtls => _dtls.Provider;

    /// <summary>The number of connections that are not closed. Thread-safe.</summary>
    public int ConnectionCount => Volatile.Read(ref _connectionCount);

    /// <summary>The numbers of routes, username fragments, timers and connections held, for leak tests.</summary>
    public (int Routes, int Ufrags, int Timers, int Connections) Held =>
        (_connections.Held.Routes, _connections.Held.Ufrags, _timers.Count, _connections.All.Count);

    /// <summary>The results from the STUN and TURN servers so far. Thread-safe.</summary>
    public (bool IsMapped, TurnFault? TurnFault) ServerStatus => (_servers.IsMapped, _servers.TurnFault);

    public Socket Socket => _socket.Socket;

    /// <summary>Whether work was left over by the last iteration, or has been posted since.</summary>
    public bool HasWork => !_inbox.IsAsleep;

    bool IIceServerHost.IsIPv6Only => _hosts.IsIPv6Only;

    public void Start()
    {
        // Cache the addresses now, in case listing them fails later.
        Post(now => _hosts.Current(now));
        _thread.Add(this);
    }

    /// <param name="isReadable">Whether the socket has datagrams.</param>
    /// <returns>The microseconds until the next deadline; null if the engine has ended.</returns>
    public long? RunIteration(bool isReadable)
    {
        _inbox.Awake();
        if (isReadable)
            Receive();

        _now = Now();
        bool hasMoreWork = RunPostedWork();
        while (_timers.TryTake(_now, out ConnectionDriver? due))
            Guard(due, static (connection, now) => connection.OnDue(now));
        if (_servers.Due <= _now)
            Try(_servers.OnDeadline);
        Flush();

        if (_isStopping)
        {
            CloseAll();
            Free();
            return null;
        }

        long now = Now();
        long deadline = Math.Min(_timers.Next, _servers.Due);
        if (hasMoreWork || _dirty.Count > 0 || deadline <= now)
            return 0;
        return _inbox.MaySleep() ? deadline - now : 0;
    }

    /// <summary>Ends every connection, and closes the socket. No connection may be added any more.</summary>
    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        Post(static _ => { });
        await _done.Task;
        await _servers.WaitForCloseAsync().WaitAsync(TurnCloseTimeout, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Takes a fresh connection. From any thread.</summary>
    public void Add(ConnectionDriver connection)
    {
        Interlocked.Increment(ref _connectionCount);
        Post(_ => _connections.Add(connection));
    }

    /// <summary>Runs an action on the engine thread. Thread-safe.</summary>
    public void Post(Action<long> action) => _inbox.Post(action);

    /// <summary>
    /// Runs an action for one connection on the engine thread. If it throws, the connection is closed, because it would otherwise hang. Thread-safe.
    /// </summary>
    public void Post(ConnectionDriver connection, Action<long> work) => _inbox.Post(_ => Guard(connection, (_, now) => work(now)));

    /// <summary>A message to send. From any thread.</summary>
    public void Post(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) => _inbox.Post(channel, message, isBinary);

    /// <summary>Handles an exception from an observer: its connection is closed after the current call returns.</summary>
    public void OnObserverError(ConnectionDriver connection, Exception fault)
    {
        Warnings.ReportFault(fault);
        if (!connection.IsOver)
            _inbox.Post(_ => Guard(connection, (c, _) => c.Abort($"its observer failed: {fault.Message}")));
    }

    /// <summary>Makes the session of a connection that has its first description.</summary>
    public PeerSession NewSession(IceCredentials local, bool isControlling, ConnectionDriver connection)
    {
        _servers.Start();
        RefreshCandidates();
        return new(
            Options,
            new(new() { AllowLoopback = _hosts.AllowLoopback }, local, isControlling, Random),
            expected => _dtls.NewRecordLayer(expected),
            Random,
            connection)
        {
            Load = _group.Load,
        };
    }

    /// <summary>Registers the username fragment by which the remote peer's checks address a connection.</summary>
    public void Register(ConnectionDriver connection, string ufrag) => _connections.Register(connection, ufrag);

    /// <summary>Our candidates: the addresses of this machine, and what the STUN and TURN servers found.</summary>
    public ImmutableArray<IceCandidate> Candidates(long now) => Options.RelayOnly
        ? [.. _servers.Candidates.Where(candidate => candidate.Type == IceCandidateType.Relayed)]
        : [.. _hosts.Current(now), .. _servers.Candidates];

    /// <inheritdoc cref="RtcEndpoint.Provide" />
    public void Provide(long now, ProvidedServers servers) => _servers.Provide(now, servers);

    /// <inheritdoc cref="RtcEndpoint.OfferLinkLocal" />
    public void OfferLinkLocal()
    {
        _hosts.OffersLinkLocal = true;
        _hosts.Invalidate();
    }

    /// <inheritdoc cref="RtcEndpoint.OnNetworkChanged" />
    public void OnNetworkChanged(long now)
    {
        _hosts.Invalidate();
        _hosts.Current(now);
        _servers.Verify(now, hasNetworkChanged: true);
        Announce(now, hasNetworkChanged: true);
    }

    /// <inheritdoc cref="IceServers.Refresh" />
    public void RefreshCandidates() => _servers.Refresh(_now);

    /// <summary>A path went silent. A NAT can change its public address unannounced, so query the STUN and TURN servers again.</summary>
    public void OnPathSilent(long now)
    {
        if (now < _nextSilenceAt)
            return;
        _nextSilenceAt = now + SilenceInterval;
        Post(then =>
        {
            _servers.Verify(then, hasNetworkChanged: false);
            Options.PathSilent?.Invoke();
        });
    }

    /// <summary>Resolves the pending mDNS names of a connection's ICE agent.</summary>
    public void ResolveNames(ConnectionDriver connection, IceAgent ice) => _names.ResolvePending(connection, ice);

    /// <summary>Schedules the connection to be polled for outgoing datagrams.</summary>
    public void MarkDirty(ConnectionDriver connection)
    {
        if (connection.IsDirty)
            return;
        connection.IsDirty = true;
        _dirty.Add(connection);
    }

    /// <summary>Sends a datagram that belongs to no connection.</summary>
    public void SendPlain(UdpAddress to, ReadOnlySpan<byte> content) => ((IIceServerHost)this).Send(to, [PlainMarker, .. content]);

    void IDatagramSink.OnDatagram(UdpAddress from, Span<byte> datagram)
    {
        _counters.DatagramsIn++;
        try
        {
            if (datagram is [PlainMarker, ..] && PlainReceived is { } received)
                received(from, datagram[1..].ToArray());
            else if (!_servers.Receive(_now, from, datagram))
                Dispatch(new(from, 0), datagram);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Warnings.ReportFault(e);
        }
    }

    void IIceServerHost.Warn(string what)
    {
        _counters.ServerTrouble = what;
        Warnings.Report(what);
    }

    Task IIceServerHost.Delay(TimeSpan time) => Task.Delay(time, _time);

    void IIceServerHost.Send(UdpAddress to, ReadOnlySpan<byte> datagram)
    {
        _counters.DatagramsOut++;
        _socket.Send(to, datagram, datagram.Length);
    }

    void IIceServerHost.OnRelayedDatagram(IcePath path, Span<byte> datagram) => Dispatch(path, datagram);

    void IIceServerHost.Announce(long now) => Announce(now, hasNetworkChanged: false);

    /// <summary>Gives every connection our current candidates.</summary>
    private void Announce(long now, bool hasNetworkChanged)
    {
        ImmutableArray<IceCandidate> candidates = Candidates(now);
        HashSet<UdpAddress> addresses =
            [.. candidates.Select(one => one.Type == IceCandidateType.ServerReflexive ? one.Address with { Port = 0 } : one.Address)];
        bool onlyPortsChanged = !hasNetworkChanged && addresses.SetEquals(_announced);
        _announced = addresses;
        foreach (ConnectionDriver connection in _connections.All)
        {
            connection.SetLocalCandidates(now, candidates, onlyPortsChanged);
            MarkDirty(connection);
        }
    }

    private long Now() => _time.GetElapsedTime(_group.Began).Ticks / TimeSpan.TicksPerMicrosecond;

    private void CloseAll()
    {
        while (RunPostedWork())
        {
        }

        foreach (ConnectionDriver connection in _connections.All)
            Guard(connection, static (c, _) => c.Abort("endpoint closed"));
        Flush();
        Try(_servers.Close);
    }

    private void Free()
    {
        _names.Dispose();
        _servers.Dispose();
        foreach (ConnectionDriver connection in (ConnectionDriver[])[.. _connections.All])
            RemoveConnection(connection);
        _socket.Dispose();
        _dtls.Dispose();
        _done.SetResult();
    }

    private bool RunPostedWork()
    {
        for (var i = 0; i < WorkItemsPerIteration; i++)
        {
            if (!_inbox.TryTake(out Inbox.Item item))
                return false;
            if (item.Target is DataChannel channel)
                SendMessage(channel, item.Message, item.IsBinary);
            else
                Try((Action<long>)item.Target);
        }

        return true;
    }

    private void SendMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
    {
        ConnectionDriver connection = channel.Connection.Driver;
        try
        {
            connection.Send(_now, channel, message, isBinary);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Fail(connection, e);
        }

        MarkDirty(connection);
    }

    private void Receive()
    {
        _now = Now();
        try
        {
            _socket.Receive(this);
        }
        catch (SocketException e)
        {
            Warnings.ReportFault(e);
        }
    }

    private void Dispatch(IcePath path, ReadOnlySpan<byte> datagram)
    {
        if (datagram.IsEmpty)
            return;
        if (_connections.Find(path, datagram, out bool isNamed) is not { } connection)
        {
            _counters.Strangers++;
            return;
        }

        bool isTaken = false;
        try
        {
            isTaken = connection.Receive(_now, path, datagram);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Fail(connection, e);
        }

        if (isNamed && isTaken)
            _connections.Claim(path, connection);
        MarkDirty(connection);
    }

    private void Flush()
    {
        (_flushing, _dirty) = (_dirty, _flushing);
        foreach (ConnectionDriver connection in _flushing)
        {
            connection.IsDirty = false;
            try
            {
                connection.EndReceive(_now);
                if (!_sender.TryDrain(_now, connection))
                    MarkDirty(connection);
                connection.PublishByteCounts();
                connection.PublishPath(_now);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                Fail(connection, e);
            }

            if (connection.IsOver && !connection.IsDirty)
                RemoveConnection(connection);
            else
                _timers.Schedule(connection);
        }

        _flushing.Clear();
    }

    private void RemoveConnection(ConnectionDriver connection)
    {
        if (!_connections.Remove(connection))
            return;
        _timers.Remove(connection);
        connection.Cleanup();
        Interlocked.Decrement(ref _connectionCount);
    }

    private void Guard(ConnectionDriver connection, Action<ConnectionDriver, long> step)
    {
        try
        {
            step(connection, _now);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Fail(connection, e);
        }

        MarkDirty(connection);
    }

    /// <summary>Closes only the connection in which an internal error occurred.</summary>
    private void Fail(ConnectionDriver connection, Exception fault)
    {
        Warnings.ReportFault(fault);
        Try(_ => connection.Abort($"internal fault: {fault.Message}"));
    }

    /// <summary>Runs a step and counts its exception, so that it cannot stop the engine.</summary>
    private void Try(Action<long> step)
    {
        try
        {
            step(_now);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Warnings.ReportFault(e);
        }
    }
}
