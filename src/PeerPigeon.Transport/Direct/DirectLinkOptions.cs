using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Options for direct links: the listen address, the advertised URLs, timeouts and limits.</summary>
internal sealed record DirectLinkOptions
{
    /// <summary>
    /// Where to listen: an http URL with an IP address or <c>localhost</c>; port 0 picks a free port. Null allows outbound connections only.
    /// </summary>
    /// <value>Default <c>http://127.0.0.1:0</c>, which serves peers of the same machine.</value>
    public Uri? Listen { get; init; } = new("http://127.0.0.1:0");

    /// <summary>
    /// Up to four ws or wss URLs that remote peers dial; a path is preserved. If empty (default), the listen address is advertised.
    /// </summary>
    /// <remarks>
    /// Needed behind a NAT or a TLS-terminating proxy. Without it, <c>0.0.0.0</c> and <c>[::]</c> expand to the machine's addresses.
    /// </remarks>
    public ImmutableArray<Uri> Advertise { get; init; } = [];

    /// <summary>Decides whether a URL offered by an untrusted peer may be dialed; null (default) allows all.</summary>
    public Func<Uri, bool>? MayCall { get; init; }

    /// <summary>How long an attempt may take, and how long its token is good. Default 10 s.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long the offered URLs are dialed before the remote peer is asked to dial instead. Default 3 s.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long an inbound connection may take to send its hello. Default 5 s.</summary>
    public TimeSpan HelloTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a close may take before the connection is cut. Default 2 s.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How often an idle link is pinged. Default 25 s. While frames are sent, a silent remote is pinged after 5 s at the latest.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>How long to wait for a pong. Default 7 s.</summary>
    /// <remarks>If the receive window stays full for this long, the link counts as dead too, because pongs are not read.</remarks>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>The largest frame, in bytes. Default 262,144.</summary>
    public int MaxFrameBytes { get; init; } = ProtocolLimits.Default.MaxFrameBytes;

    /// <summary>Bytes that may wait in one link's send queue, <see cref="LinkCost"/> included. Default 1 MiB.</summary>
    public long SendLimit { get; init; } = 1 << 20;

    /// <summary>Delivered and unreleased bytes of one link at which it stops reading, <see cref="LinkCost"/> included. Default 1 MiB.</summary>
    public long ReceiveWindow { get; init; } = 1 << 20;

    /// <summary>Maximum number of handshakes in this process that wait for an inbound connection. Default 1,024.</summary>
    public int MaxWaiting { get; init; } = 1024;

    /// <summary>Maximum number of inbound connections that have not sent a hello yet; each handshake allows four. Default 128.</summary>
    public int MaxHalfOpen { get; init; } = 128;

    /// <summary>Maximum number of connections that have not been upgraded for a handshake yet (plain HTTP). Default 256.</summary>
    public int MaxConnections { get; init; } = 256;

    /// <summary>Replaces the listener's guard, whose warnings reach no log.</summary>
    internal OpenFileGuard? OpenFiles { get; init; }

    // The listener waits a little longer, so that only the dialer pings.
    internal SocketChannelLimits LimitsOf(bool isListener) => new(MaxFrameBytes, SendLimit, ReceiveWindow, CloseTimeout)
    {
        KeepAlive = new(KeepAliveInterval * (isListener ? 1.1 : 1), KeepAliveTimeout),
    };
}
