using System.Collections.Immutable;
using System.Net;
using System.Net.WebSockets;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Timeouts and limits of hub connections.</summary>
internal sealed record WebSocketSignalingOptions
{
    /// <summary>How long connecting may take. Default 10 s, as 1.1.3's client.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a close may take before the connection is cut. Default 2 s.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How often an idle hub connection is pinged. Default 50 s, because many proxies close it after a minute. After a message was sent, a silent hub
    /// is pinged after 5 s at the latest.
    /// </summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromSeconds(50);

    /// <summary>How long to wait for a pong. Default 7 s.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>The largest message either way, in bytes. Default 1 MiB.</summary>
    public int MaxMessageBytes { get; init; } = ProtocolLimits.Default.MaxMessageBytes;

    /// <summary>Bytes that may wait to be sent, <see cref="LinkCost"/> included. Default 2 MiB.</summary>
    public long SendLimit { get; init; } = 2 << 20;

    /// <summary>Delivered and unreleased bytes at which reading stops, <see cref="LinkCost"/> included. Default 1 MiB.</summary>
    public long ReceiveWindow { get; init; } = 1 << 20;

    /// <summary>How long a hub may take to list its networks. Default 15 s.</summary>
    public TimeSpan ListTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The longest list that is read, in bytes. Default 8 MiB: a native hub knows 10,000 networks at most by default.</summary>
    public int MaxListBytes { get; init; } = 8 << 20;

    /// <summary>The proxy; null for the environment's.</summary>
    internal IWebProxy? Proxy { get; init; }

    internal SocketChannelLimits Limits => new(MaxMessageBytes, SendLimit, ReceiveWindow, CloseTimeout)
    {
        KeepAlive = KeepAliveInterval > TimeSpan.Zero && KeepAliveTimeout > TimeSpan.Zero ? new(KeepAliveInterval, KeepAliveTimeout) : null,
    };
}

/// <summary>
/// Reaches hubs over WebSockets (docs/internals/wire-protocol.md, "The hub connection"). One instance serves all meshes of a process.
/// </summary>
internal sealed class WebSocketSignalingConnector : ISignalingConnector, IRelayConnector, IDisposable
{
    private const long RelaySendLimit = 2 << 20;

    private readonly WebSocketSignalingOptions _options;
    private readonly TimeProvider _time;
    private readonly OutboundProxy _proxy;
    private readonly HttpMessageInvoker _http;
    private readonly HubListReader _lists;

    /// <summary>Creates a connector; no connection is opened yet.</summary>
    /// <param name="options">Timeouts and limits; null for the defaults.</param>
    /// <param name="time">The clock for timeouts; null for the system clock.</param>
    public WebSocketSignalingConnector(WebSocketSignalingOptions? options = null, TimeProvider? time = null)
    {
        _options = options ?? new();
        _time = time ?? TimeProvider.System;
        _proxy = new(_options.Proxy);
        _http = new(new ProxyHandler(_proxy, static handler => handler.WithoutPooling()));
        _lists = new(_options, _time);
    }

    /// <inheritdoc />
    public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop) => ConnectAsync(hub, self, null, stop);

    /// <summary>Returns a connector that sends a bearer token in the <c>Authorization</c> header. The token is never logged.</summary>
    /// <param name="hubs">The only hubs that receive the token. If empty, every hub does.</param>
    /// <param name="token">Called before each connection, because tokens expire; it returns null for no token.</param>
    public ISignalingConnector WithToken(IReadOnlyCollection<Uri> hubs, Func<CancellationToken, ValueTask<string?>> token)
    {
        ArgumentNullException.ThrowIfNull(hubs);
        ArgumentNullException.ThrowIfNull(token);
        return WithTokenFor(hub => hubs.Count == 0 || hubs.Any(owner => HubAddress.IsSameOrigin(owner, hub)), token);
    }

    /// <summary>Like <see cref="WithToken"/>, for hubs that change while the peer runs.</summary>
    internal ISignalingConnector WithTokenFor(Func<Uri, bool> mayReceive, Func<CancellationToken, ValueTask<string?>> token) =>
        new WithTokens(this, new HubTokenSource(mayReceive, token));

    Task<SocketChannel> IRelayConnector.ConnectToRelayAsync(Uri hub, PeerId self, CancellationToken stop) =>
        ConnectToRelayAsync(hub, self, null, stop);

    private async Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, HubTokenSource? tokens, CancellationToken stop)
    {
        Check(hub);
        OpenSocket socket = await OpenAsync(hub, HubAddress.WithPeer(hub, self), tokens, stop);
        return new WebSocketSignalingConnection(new(socket.Socket, socket.Stream, _options.Limits, _time));
    }

    private async Task<SocketChannel> ConnectToRelayAsync(Uri hub, PeerId self, HubTokenSource? tokens, CancellationToken stop)
    {
        Check(hub);
        OpenSocket socket = await OpenAsync(hub, HubAddress.RelayOf(hub, self), tokens, stop);
        // RelayClient pings when a link needs the connection.
        SocketChannelLimits limits = _options.Limits with { MaxMessageBytes = RelayFrame.MaxBytes, SendLimit = RelaySendLimit, KeepAlive = null };
        return new(socket.Socket, socket.Stream, limits, _time);
    }

    private async Task<OpenSocket> OpenAsync(Uri hub, Uri address, HubTokenSource? tokens, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(_options.ConnectTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            string? token = tokens is null ? null : await tokens.ReadAsync(hub, either.Token);
            return await WebSocketUpgrade.ConnectAsync(_http, address, either.Token, token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw Unreachable(hub, $"no answer within {_options.ConnectTimeout.TotalSeconds} s{_proxy.DescribeProxyFor(hub)}; check the address");
        }
        catch (Exception e) when (e is HttpRequestException or WebSocketException or IOException)
        {
            throw Unreachable(hub, $"{HttpFault.Cause(e, hub)}{_proxy.DescribeProxyFor(hub)}", HttpFault.StatusOf(e));
        }
    }

    /// <inheritdoc />
    public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) => ListNetworksAsync(hub, null, stop);

    private async Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, HubTokenSource? tokens, CancellationToken stop)
    {
        Check(hub);
        return await _lists.ReadAsync(hub, tokens is null ? null : await tokens.ReadAsync(hub, stop), stop);
    }

    /// <summary>The URL of a hub for logs and errors, with the value of <c>access_token</c> (which browsers use to authenticate) redacted.</summary>
    public static string Describe(Uri hub)
    {
        ArgumentNullException.ThrowIfNull(hub);
        return HubAddress.Redact(hub);
    }

    /// <summary>Releases the HTTP clients. Open connections stay open.</summary>
    public void Dispose()
    {
        _http.Dispose();
        _lists.Dispose();
    }

    // The inner exception holds only the cause, because a peer reports the hub's name itself and shows the innermost message.
    private static SignalingException Unreachable(Uri hub, string cause, HttpStatusCode? status = null) => new(
        $"hub {HubAddress.Redact(hub)} cannot be reached: {cause}",
        new IOException(cause, status is null ? null : new HttpRequestException(cause, inner: null, status)));

    private static void Check(Uri hub)
    {
        ArgumentNullException.ThrowIfNull(hub);
        if (!hub.IsAbsoluteUri || hub.Scheme is not ("ws" or "wss" or "http" or "https"))
            throw new SignalingException($"hub URL '{Describe(hub)}' must start with ws://, wss://, http:// or https://");
    }

    private sealed class WithTokens(WebSocketSignalingConnector connector, HubTokenSource tokens) : ISignalingConnector, IRelayConnector
    {
        public Task<SocketChannel> ConnectToRelayAsync(Uri hub, PeerId self, CancellationToken stop) =>
            connector.ConnectToRelayAsync(hub, self, tokens, stop);

        public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop) =>
            connector.ConnectAsync(hub, self, tokens, stop);

        public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) =>
            connector.ListNetworksAsync(hub, tokens, stop);
    }
}
