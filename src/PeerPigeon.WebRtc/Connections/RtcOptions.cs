using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.WebRtc;

/// <summary>Options of a WebRTC endpoint: its socket, ICE servers, limits and timeouts.</summary>
public sealed record RtcOptions
{
    /// <summary>The local address of the UDP socket. Default: every interface, IPv4 and IPv6.</summary>
    public IPAddress Bind { get; init; } = IPAddress.IPv6Any;

    /// <summary>The UDP port; 0 (default) picks a free one.</summary>
    public int Port { get; init; }

    /// <summary>Whether to offer loopback candidates, for peers on the same machine. Default false; implied by a loopback bind address.</summary>
    public bool IncludeLoopback { get; init; }

    /// <summary>STUN and TURN servers. Default none.</summary>
    public ImmutableArray<IceServer> IceServers { get; init; } = [];

    /// <summary>
    /// Receives warnings that belong to no single connection, such as an unresponsive STUN or TURN server or an internal error. Each text is reported
    /// once, on any thread.
    /// </summary>
    public Action<string>? Trouble { get; init; }

    /// <summary>Whether connections use only TURN servers, so that the remote peer never learns the local address. Default false.</summary>
    public bool RelayOnly { get; init; }

    /// <summary>
    /// Whether to resolve <c>.local</c> candidate names, which browsers use to hide their addresses, with multicast DNS. Default true.
    /// </summary>
    /// <remarks>If it is off or a name does not resolve, the remote peer's connectivity check must reach this endpoint first.</remarks>
    public bool ResolveLocalNames { get; init; } = true;

    /// <summary>Whether roaming connections have an <see cref="IPacketRelay"/>, so that <see cref="RelayOnly"/> needs no TURN server.</summary>
    internal bool HasPacketRelay { get; init; }

    /// <summary>The other endpoints of the same peer; null if there are none.</summary>
    internal EndpointGroup? Group { get; init; }

    /// <summary>Called on the endpoint's thread when a path went silent: other connections of this machine may be dead too.</summary>
    internal Action? PathSilent { get; init; }

    /// <summary>The resolver for <c>.local</c> names; null for multicast DNS.</summary>
    internal IMdnsResolver? NameResolver { get; init; }

    /// <summary>The system calls to use for UDP. Default: the fastest that the system supports.</summary>
    public DatagramSocketKind Sockets { get; init; } = DatagramSocketKind.Segmented;

    /// <summary>The implementation of DTLS. Default: OpenSSL where it loads, otherwise the managed one.</summary>
    public DtlsProvider Dtls { get; init; }

    /// <summary>Wraps the endpoint's socket, for fault injection in tests.</summary>
    internal Func<IDatagramSocket, IDatagramSocket> WrapSocket { get; init; } = static socket => socket;

    /// <summary>Creates the poller of the endpoint's thread, for fault injection in tests.</summary>
    internal Func<ISocketPoller> CreatePoller { get; init; } = DatagramSockets.CreatePoller;

    /// <summary>Whether the endpoint may share its thread with others. Its observers must then never block.</summary>
    internal bool SharesThread { get; init; }

    /// <summary>Whether connections judge their paths by data. Tests turn it off to stand in for browsers.</summary>
    internal bool MonitorsPaths { get; init; } = true;

    /// <summary>Lists the interfaces of this machine, for tests in which that fails.</summary>
    internal Func<LocalNetwork> ListInterfaces { get; init; } = LocalNetwork.List;

    /// <summary>The send buffer limit of one connection: unsent and unacknowledged bytes, plus 64 per message. Default 1 MiB.</summary>
    /// <remarks>A higher limit gives more throughput on high-latency paths; a lower one gives less queuing delay.</remarks>
    public long SendLimit { get; init; } = 1 << 20;

    /// <summary>The buffered amount at which <see cref="IPeerConnectionObserver.OnBufferedLow"/> is called. Default 256 KiB.</summary>
    public long LowWater { get; init; } = 256 << 10;

    /// <summary>The maximum number of received and unreleased bytes per connection. Default 4 MiB; at least twice the largest message.</summary>
    public int ReceiveWindow { get; init; } = 4 << 20;

    /// <summary>The largest incoming message, in bytes. Default 262,144.</summary>
    public int MaxMessageBytes { get; init; } = 262_144;

    /// <summary>
    /// The largest SCTP packet, in bytes: a multiple of 4 from 512 to 8,192. The default, 1,188, fits the minimum IPv6 MTU.
    /// </summary>
    public int MaxPacketBytes { get; init; } = 1188;

    /// <summary>The maximum number of concurrent connections. Default 4,096.</summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>The maximum number of concurrent channels per connection. Default 256.</summary>
    public int MaxChannels { get; init; } = 256;

    /// <summary>The timeout from applying the remote description to an established connection. Default 30 s.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a graceful close waits for queued messages to be acknowledged. Default 2 s.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long the remote peer may stay silent while data is unacknowledged before the connection closes. Default 4.5 s.</summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(4.5);
}
