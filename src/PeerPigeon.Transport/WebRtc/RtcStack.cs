using System.Net;
using System.Net.Sockets;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>The built-in WebRTC stack, with one UDP socket per local peer.</summary>
internal sealed class RtcStack : IRtcStack
{
    private readonly Dictionary<PeerId, PeerEndpoints> _peers = [];
    private readonly PeerId?[] _portOwners = new PeerId?[FixedPorts];
    private readonly Lock _gate = new();
    /// <summary>The send buffer limit of one connection. Links have their own, much lower limit.</summary>
    private const long SendLimit = 64L << 20;

    /// <summary>How many local peers get consecutive ports. A process that keeps creating meshes must not take ever more of them.</summary>
    private const int FixedPorts = 16;

    private readonly RtcOptions _options;
    private readonly TimeProvider _time;
    private RtcEndpoint? _first;
    private volatile Action? _firstPathSilent;
    private bool _hasRunOutOfPorts;
    private bool _isDisposed;

    /// <summary>Binds the first socket, so that an address that cannot be bound is known at once.</summary>
    /// <param name="options">The options for every endpoint; a fixed port is the first of consecutive ones.</param>
    /// <param name="time">The clock for timeouts; null for the system clock.</param>
    /// <exception cref="OpenSslMissingException"><see cref="RtcStackOptions.Dtls"/> requires OpenSSL, and it does not load.</exception>
    /// <exception cref="IOException">The address is in use or does not belong to this machine.</exception>
    public RtcStack(RtcStackOptions? options = null, TimeProvider? time = null)
    {
        options ??= new();
        _time = time ?? TimeProvider.System;
        _options = new()
        {
            Bind = options.Bind,
            Port = options.Port,
            IncludeLoopback = options.Loopback,
            Dtls = DtlsContext.Resolve(options.Dtls),
            SendLimit = SendLimit,
            Trouble = options.Trouble,
            IceServers = [.. options.IceServers.Select(server => server.ToIceServer())],
            RelayOnly = options.RelayOnly,
            HasPacketRelay = true,
            SharesThread = true,
            PathSilent = () => _firstPathSilent?.Invoke(),
            Group = new(_time),
        };
        RtcEndpoint.EnsureSupported();
        try
        {
            _first = new(_options, _time);
        }
        catch (SocketException e)
        {
            throw new IOException(
                $"UDP {new IPEndPoint(_options.Bind, _options.Port)} for WebRTC links cannot be bound: {e.Message}; choose another address or port, or port 0 for any free port", e);
        }
    }

    /// <inheritdoc cref="RtcEndpoint.Dtls" />
    internal DtlsProvider Dtls => _options.Dtls;

    /// <inheritdoc />
    public IRtcConnection Create(IRtcObserver observer, PeerId local, PeerId remote)
    {
        ArgumentNullException.ThrowIfNull(observer);
        return EndpointsOf(local).Create(observer, remote, roaming: null);
    }

    /// <summary>Closes every connection and notifies the remote peers.</summary>
    public async ValueTask DisposeAsync()
    {
        PeerEndpoints[] peers;
        lock (_gate)
        {
            _isDisposed = true;
            peers = [.. _peers.Values];
            _peers.Clear();
        }

        List<RtcEndpoint> all = [.. peers.SelectMany(peer => peer.TakeAll())];
        if (Interlocked.Exchange(ref _first, null) is { } unused)
            all.Add(unused);
        await Task.WhenAll(all.Select(endpoint => endpoint.DisposeAsync().AsTask()));
    }

    internal PeerEndpoints EndpointsOf(PeerId local)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (!_peers.TryGetValue(local, out PeerEndpoints? endpoints))
                _peers.Add(local, endpoints = CreateEndpoints(local));
            return endpoints;
        }
    }

    /// <summary>Closes the endpoints of a local peer. Its fixed port goes to the next new peer.</summary>
    internal async Task ReleaseAsync(PeerId local)
    {
        PeerEndpoints? endpoints;
        lock (_gate)
        {
            if (!_peers.Remove(local, out endpoints))
                return;
        }

        await Task.WhenAll(endpoints.TakeAll().Select(endpoint => endpoint.DisposeAsync().AsTask()));
        lock (_gate)
        {
            if (Array.IndexOf(_portOwners, local) is >= 0 and var index)
                _portOwners[index] = null;
        }
    }

    // Only a peer's first endpoint has a fixed port. The first peer gets the endpoint that is already bound.
    private PeerEndpoints CreateEndpoints(PeerId local)
    {
        int index = Array.IndexOf(_portOwners, null);
        if (index >= 0)
            _portOwners[index] = local;
        var isFirst = true;
        RtcOptions options = index == 0 ? _options : _options with { Group = new(_time) };
        return new(pathSilent =>
        {
            RtcOptions own = options with { PathSilent = pathSilent };
            RtcEndpoint endpoint = !isFirst ? Open(own, port: 0)
                : index == 0 && Interlocked.Exchange(ref _first, null) is { } bound ? Adopt(bound, pathSilent)
                : OpenFixed(own, local, index);
            isFirst = false;
            return endpoint;
        });
    }

    private RtcEndpoint Adopt(RtcEndpoint first, Action pathSilent)
    {
        _firstPathSilent = pathSilent;
        return first;
    }

    private RtcEndpoint OpenFixed(RtcOptions options, PeerId local, int index)
    {
        int port = _options.Port + index;
        if (_options.Port == 0)
            return Open(options, port: 0);
        // One warning is enough for a process with hundreds of meshes.
        if (index < 0 && Interlocked.Exchange(ref _hasRunOutOfPorts, true))
            return Open(options, port: 0);
        string reason = $"the meshes of a process get at most {FixedPorts} consecutive ports, up to {IPEndPoint.MaxPort}";
        try
        {
            if (index >= 0 && port <= IPEndPoint.MaxPort)
                return Open(options, port);
        }
        catch (SocketException e)
        {
            reason = $"port {port} cannot be bound: {e.Message}";
        }

        RtcEndpoint endpoint = Open(options, port: 0);
        endpoint.Warn(
            $"peer {local.ToShortString()} uses the random UDP port {endpoint.LocalEndPoint.Port}, because {reason}. Behind a firewall its links may "
            + $"need a relay; keep one port free for each mesh, from {_options.Port} on (peerpigeon.webrtc.port, --udp)");
        return endpoint;
    }

    private RtcEndpoint Open(RtcOptions options, int port) => new(options with { Port = port }, _time);
}
