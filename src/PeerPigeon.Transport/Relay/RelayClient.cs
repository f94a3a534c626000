using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>
/// One peer's connection to the relay of its hub, for one network. It stands by while any link has a channel, so that a link whose direct
/// path dies needs no handshake first. Channels outlive connections: they are bound again on the next one, also at another hub.
/// </summary>
internal sealed class RelayClient : IPacketRelay, IDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PongTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<UInt128, IRelayReceiver> _channels = new();
    private readonly Lock _gate = new();
    private readonly IRelayConnector _connector;
    private readonly PeerId _self;
    private readonly NetworkName _network;
    private readonly ITimer _retryTimer;
    private readonly ITimer _pongTimer;
    private readonly ITimer _lingerTimer;
    private volatile Connection? _active;
    private volatile string? _fault;
    private CancellationTokenSource? _dialing;
    private Uri? _hub;
    private TimeSpan _pause = FirstPause;
    private bool _isPaused;
    private bool _isDisposed;

    public RelayClient(IRelayConnector connector, PeerId self, NetworkName network, TimeProvider time)
    {
        (_connector, _self, _network) = (connector, self, network);
        _retryTimer = NewTimer(time, Resume);
        _pongTimer = NewTimer(time, OnPongOverdue);
        _lingerTimer = NewTimer(time, OnLingerOver);
    }

    /// <summary>Why the relay cannot be used; null while it works, or before it was tried.</summary>
    public string? Fault => _fault;

    /// <summary>Whether the hub has accepted the current connection.</summary>
    public bool IsConnected => _active is { IsAccepted: true };

    /// <summary>Uses the relay of this hub from now on; null if the hub has none.</summary>
    public void UseHub(Uri? hub)
    {
        lock (_gate)
        {
            if (hub != _hub)
            {
                CancelDial();
                Deactivate("another hub");
                _fault = null;
            }

            (_hub, _pause) = (hub, FirstPause);
            Resume();
        }
    }

    /// <summary>
    /// The connection may be dead, because TCP does not notice that an address changed. Unless the hub answers a ping soon, a new connection
    /// is opened beside it, and replaces it once it stands.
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
                _pause = FirstPause;
            }

            if (_active is { } active)
            {
                active.IsAwaitingPong = true;
                active.Send(RelayFrame.Ping);
                _pongTimer.Change(hasNetworkChanged ? FirstPause : PongTimeout, Timeout.InfiniteTimeSpan);
            }

            Resume();
        }
    }

    public IRelayChannel Open(UInt128 key, IRelayReceiver receiver)
    {
        lock (_gate)
        {
            _channels[key] = receiver;
            _active?.SendControl(RelayFrame.Bind(key));
            Resume();
        }

        return new Channel(this, key);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            CancelDial();
            Deactivate("Client disconnect");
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

    private void Close(UInt128 key)
    {
        lock (_gate)
        {
            if (!_channels.TryRemove(key, out _) || _isDisposed)
                return;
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
        _isPaused = false;
        DialIfNeeded();
    }

    private void DialIfNeeded()
    {
        if (_isDisposed || _isPaused || _dialing is not null || _hub is null || _channels.IsEmpty || _active is { IsSuspect: false })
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
        var fault = "";
        try
        {
            socket = await _connector.ConnectToRelayAsync(hub, _self, dialing.Token);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            fault = e.GetBaseException().Message;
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
                Pause(fault);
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
        foreach (IRelayReceiver receiver in _channels.Values)
            receiver.OnReady();
        if (_channels.IsEmpty)
            _lingerTimer.Change(Linger, Timeout.InfiniteTimeSpan);
    }

    private void Deactivate(string reason)
    {
        _active?.Close(reason);
        _active = null;
    }

    private void Pause(string fault)
    {
        (_fault, _isPaused) = (fault, true);
        _retryTimer.Change(_pause * (0.5 + Random.Shared.NextDouble()), Timeout.InfiniteTimeSpan);
        _pause = 2 * _pause < MaxPause ? 2 * _pause : MaxPause;
    }

    private void OnAccepted()
    {
        lock (_gate)
            (_fault, _pause) = (null, FirstPause);
    }

    private void OnClosed(Connection connection, string reason)
    {
        lock (_gate)
        {
            if (_active != connection)
                return;
            _active = null;
            Pause(reason);
        }
    }

    private sealed class Channel(RelayClient client, UInt128 key) : IRelayChannel
    {
        public void Send(ReadOnlySpan<byte> datagrams, int segment)
        {
            if (client._active is not { } connection)
                return;
            int most = (RelayFrame.MaxBytes - RelayFrame.DataHeaderBytes) / segment * segment;
            for (var at = 0; at < datagrams.Length; at += most)
                connection.Send(RelayFrame.Data(RelayFrame.Counterpart(key), datagrams.Slice(at, Math.Min(most, datagrams.Length - at)), segment));
        }

        public void Dispose() => client.Close(key);
    }

    private sealed class Connection(RelayClient client, SocketChannel socket) : ISocketReceiver
    {
        // Data is dropped beyond this, which leaves the rest of the socket's queue to control frames.
        private const int MaxQueuedData = 1 << 20;

        public volatile bool IsAccepted;
        public volatile bool IsAwaitingPong;
        public volatile bool IsSuspect;

        public void Start() => socket.Start(this);

        public void Close(string reason) => socket.Close(1000, reason);

        public void Send(ReadOnlyMemory<byte> frame)
        {
            if (socket.PendingBytes < MaxQueuedData)
                socket.TrySend(new(frame, IsBinary: true));
        }

        // A lost frame would leave a channel unbound for good; the next connection binds them all.
        public void SendControl(byte[] frame)
        {
            if (socket.TrySend(new(frame, IsBinary: true)) == SendOutcome.Full)
                Close("the hub does not read");
        }

        void ISocketReceiver.OnMessage(ReadOnlyMemory<byte> payload, bool isBinary)
        {
            socket.Release(payload.Length);
            // A process of an older version in a clustered hub takes the connection for a signalling session.
            if (!isBinary)
            {
                Close("the hub process has no relay");
                return;
            }

            IsAwaitingPong = IsSuspect = false;
            if (!IsAccepted)
            {
                IsAccepted = true;
                client.OnAccepted();
            }

            ReadOnlySpan<byte> frame = payload.Span;
            if (RelayFrame.TypeOf(frame) == RelayFrameType.Data
                && client._channels.TryGetValue(RelayFrame.KeyOf(frame), out IRelayReceiver? receiver))
                receiver.OnDatagrams(MemoryMarshal.AsMemory(payload)[RelayFrame.DataHeaderBytes..], RelayFrame.SegmentOf(frame));
        }

        void ISocketReceiver.OnClosed(int? code, string reason) => client.OnClosed(this, reason);
    }
}
