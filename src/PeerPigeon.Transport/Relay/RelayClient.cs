using System.Collections.Concurrent;
using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>Why a hub's relay cannot be used.</summary>
/// <param name="Reason">What the hub or the network reported.</param>
/// <param name="IsFull">Whether the hub refused because one of its limits is reached.</param>
internal sealed record RelayFault(string Reason, bool IsFull);

/// <summary>
/// One peer's connection to the relay of its hub, for one network. It stays open while any link has a channel, so that a link whose direct path fails
/// needs no handshake first. While no link needs it, it is neither pinged nor reopened. Channels outlive connections: they are bound again on the
/// next one, also at another hub.
/// </summary>
/// <remarks>
/// The two peers of a link change hubs at different times. So the connection to the former hub stays open, and a channel sends through both hubs
/// until it receives through the new one. DTLS discards the duplicates.
/// </remarks>
internal sealed partial class RelayClient : IPacketRelay, IDisposable
{
    /// <summary>The close reason of a hub whose share for "global" is used up. Its close code is the same as for other refusals.</summary>
    public const string GlobalShareUsed = "the relay takes no more connections in the network 'global' (relay.global-share)";

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PongTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RoutinePongTimeout = TimeSpan.FromSeconds(7);

    // A NAT or a proxy may have dropped a connection that was silent for longer.
    private static readonly TimeSpan TrustedSilence = TimeSpan.FromSeconds(20);

    // Longer than a link survives without traffic, so a connection that was unused for this long carries none.
    private static readonly TimeSpan UnusedAfter = TimeSpan.FromSeconds(40);

    private readonly ConcurrentDictionary<UInt128, Channel> _channels = new();
    private readonly List<Connection> _former = [];
    private readonly Lock _gate = new();
    private readonly IRelayConnector _connector;
    private readonly PeerId _self;
    private readonly NetworkName _network;
    private readonly TimeProvider _time;
    private readonly ITimer _retryTimer;
    private readonly ITimer _pongTimer;
    private readonly ITimer _lingerTimer;
    private readonly ITimer _formerTimer;
    private volatile Connection? _active;
    private volatile RelayFault? _fault;
    private CancellationTokenSource? _dialing;
    private Uri? _hub;
    private TimeSpan _backoff = InitialBackoff;
    private long _neededAt;
    private bool _isBackingOff;
    private bool _isDisposed;

    public RelayClient(IRelayConnector connector, PeerId self, NetworkName network, TimeProvider time)
    {
        _connector = connector;
        _self = self;
        _network = network;
        _time = time;
        _retryTimer = NewTimer(time, Resume);
        _pongTimer = NewTimer(time, OnPongOverdue);
        _lingerTimer = NewTimer(time, OnLingerOver);
        _formerTimer = NewTimer(time, CloseIdleFormer);
    }

    /// <summary>Why the relay cannot be used; null while it works, or before it was tried.</summary>
    public RelayFault? Fault => _fault;

    /// <summary>Whether the hub has accepted the current connection.</summary>
    public bool IsConnected => _active is { IsAccepted: true };

    public int ChannelCount => _channels.Count;

    private bool IsNeeded => !_channels.IsEmpty && _time.GetElapsedTime(Volatile.Read(ref _neededAt)) < UnusedAfter;

    /// <summary>Uses the relay of this hub from now on; null if the hub has none.</summary>
    public void UseHub(Uri? hub)
    {
        lock (_gate)
        {
            if (hub != _hub)
            {
                CancelDial();
                RetireActive();
                _fault = null;
            }

            _backoff = InitialBackoff;
            _hub = hub;
            Resume();
        }
    }

    /// <summary>
    /// The connection may be dead, because TCP does not notice that an address changed. Unless the hub answers a ping soon, a new connection
    /// is opened in parallel, and replaces it once it is established.
    /// </summary>
    /// <param name="hasNetworkChanged">Whether this machine's addresses changed, which also dooms a connection that is being opened.</param>
    public void Verify(bool hasNetworkChanged)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            if (hasNetworkChanged)
            {
                CancelDial();
                _backoff = InitialBackoff;
            }

            MarkNeeded();
            if (_active is { } active)
                Ping(active, hasNetworkChanged ? InitialBackoff : PongTimeout);
            Resume();
        }
    }

    public IRelayChannel Open(UInt128 key, IRelayReceiver receiver)
    {
        Channel channel = new(this, key, receiver);
        lock (_gate)
        {
            _channels[key] = channel;
            _active?.SendControl(RelayFrame.Bind(key));
            _isBackingOff = false;
            Prepare(isUrgent: true);
        }

        return channel;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            CancelDial();
            Deactivate("Client disconnect");
            foreach (Connection former in _former.ToArray())
                CloseFormer(former, "Client disconnect");
            _formerTimer.Dispose();
            _retryTimer.Dispose();
            _pongTimer.Dispose();
            _lingerTimer.Dispose();
        }
    }

    private ITimer NewTimer(TimeProvider time, Action due) => time.CreateTimer(
        _ =>
        {
            lock (_gate)
                due();
        },
        null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private void MarkNeeded() => Volatile.Write(ref _neededAt, _time.GetTimestamp());

    private void Prepare(bool isUrgent)
    {
        lock (_gate)
        {
            MarkNeeded();
            if (_active is { } active && active.Silence > TrustedSilence)
                Ping(active, isUrgent ? PongTimeout : RoutinePongTimeout);
            DialIfNeeded();
        }
    }

    // A ping that is under way keeps an earlier deadline, so that a series of requests cannot postpone it.
    private void Ping(Connection connection, TimeSpan timeout)
    {
        if (connection.IsAwaitingPong && connection.PongTimeout <= timeout)
            return;
        connection.IsAwaitingPong = true;
        connection.PongTimeout = timeout;
        connection.Send(RelayFrame.Ping);
        _pongTimer.Change(timeout, Timeout.InfiniteTimeSpan);
    }

    private void Close(UInt128 key)
    {
        lock (_gate)
        {
            if (!_channels.TryRemove(key, out Channel? channel) || _isDisposed)
                return;
            channel.Former?.SendControl(RelayFrame.Unbind(key));
            _active?.SendControl(RelayFrame.Unbind(key));
            if (_channels.IsEmpty)
                _lingerTimer.Change(Linger, Timeout.InfiniteTimeSpan);
        }
    }

    private void OnLingerOver()
    {
        if (_channels.IsEmpty)
            Deactivate("idle");
    }

    private void OnPongOverdue()
    {
        if (_active is not { IsAwaitingPong: true } active)
            return;
        active.IsSuspect = true;
        DialIfNeeded();
    }

    private void Resume()
    {
        _isBackingOff = false;
        DialIfNeeded();
    }

    private void DialIfNeeded()
    {
        if (_isDisposed || _hub is null)
            return;
        bool isBusy = _isBackingOff || _dialing is not null;
        bool hasWorkingConnection = _active is { IsSuspect: false };
        if (isBusy || hasWorkingConnection || !IsNeeded)
            return;
        _dialing = new();
        _ = DialAsync(_hub, _dialing);
    }

    // Asynchronously, so that no continuation runs under the lock.
    private void CancelDial()
    {
        _ = _dialing?.CancelAsync();
        _dialing = null;
    }

    private async Task DialAsync(Uri hub, CancellationTokenSource dialing)
    {
        // The caller may be the WebRTC thread, and the application's token provider may block.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        SocketChannel? socket = null;
        RelayFault? fault = null;
        try
        {
            socket = await _connector.ConnectToRelayAsync(hub, _self, dialing.Token);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            fault = new(e.GetBaseException().Message, IsFull: HttpFault.StatusOf(e) == HttpStatusCode.TooManyRequests);
        }

        lock (_gate)
        {
            if (_dialing != dialing)
            {
                socket?.Close(1000, "superseded");
                return;
            }

            _dialing = null;
            if (socket is null)
                BackOff(fault!);
            else
                Activate(new(this, socket));
        }
    }

    // The hub handles frames in order, so channels are usable without waiting for its reply.
    private void Activate(Connection connection)
    {
        Deactivate("replaced");
        connection.SendControl(RelayFrame.Hello(_network));
        foreach (UInt128 key in _channels.Keys)
            connection.SendControl(RelayFrame.Bind(key));
        connection.Send(RelayFrame.Ping);
        _active = connection;
        connection.Start();
        foreach (Channel channel in _channels.Values)
            channel.Receiver.OnReady();
        if (_channels.IsEmpty)
            _lingerTimer.Change(Linger, Timeout.InfiniteTimeSpan);
    }

    private void Deactivate(string reason)
    {
        _active?.Close(reason);
        _active = null;
    }

    // A channel that has not received through this connection yet still depends on the one before it.
    private void RetireActive()
    {
        Channel[] dependent = [.. _channels.Values.Where(static channel => channel.Former is null)];
        if (_active is not { } active || dependent.Length == 0)
        {
            Deactivate("another hub");
            return;
        }

        foreach (Channel channel in dependent)
            channel.Former = active;
        _active = null;
        active.HasReceived = true;      // the next check may be due at once
        _former.Add(active);
        if (_former.Count == 1)
            _formerTimer.Change(UnusedAfter, Timeout.InfiniteTimeSpan);
    }

    private void CloseIdleFormer()
    {
        foreach (Connection former in _former.ToArray())
        {
            if (!former.HasReceived)
                CloseFormer(former, "another hub");
            former.HasReceived = false;
        }

        if (_former.Count > 0)
            _formerTimer.Change(UnusedAfter, Timeout.InfiniteTimeSpan);
    }

    private void CloseFormer(Connection former, string reason)
    {
        if (!_former.Remove(former))
            return;
        foreach (Channel channel in _channels.Values.Where(channel => channel.Former == former))
            channel.Former = null;
        former.Close(reason);
    }

    private void OnData(Connection connection, Channel channel)
    {
        connection.HasReceived = true;
        if (channel.Former is null || _active != connection)
            return;
        lock (_gate)
        {
            if (_active == connection)
                channel.Former = null;
        }
    }

    private void BackOff(RelayFault fault)
    {
        _fault = fault;
        _isBackingOff = true;
        _retryTimer.Change(_backoff * (0.5 + Random.Shared.NextDouble()), Timeout.InfiniteTimeSpan);
        _backoff = 2 * _backoff < MaxBackoff ? 2 * _backoff : MaxBackoff;
    }

    private void OnAccepted()
    {
        lock (_gate)
        {
            _backoff = InitialBackoff;
            _fault = null;
        }
    }

    private void OnClosed(Connection connection, string reason)
    {
        lock (_gate)
        {
            CloseFormer(connection, reason);
            if (_active != connection)
                return;
            _active = null;
            BackOff(new(reason, IsFull: reason == GlobalShareUsed));
        }
    }
}
