using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>Which of its hub's NAT traversal services a peer uses.</summary>
/// <param name="UsesRelay">Whether links may go through the hub's relay.</param>
/// <param name="UsesIceServers">Whether to use the STUN and TURN servers that the hub names.</param>
/// <param name="IsRelayOnly">Whether links must not use a direct path.</param>
internal sealed record NatTraversalOptions(bool UsesRelay, bool UsesIceServers, bool IsRelayOnly = false);

/// <summary>Applies what the hub of one local peer offers (STUN, TURN, its relay) to that peer's WebRTC links. Thread-safe.</summary>
internal sealed class NatTraversal : IDisposable
{
    private readonly Dictionary<NetworkName, RelayPool> _relays = [];
    private readonly Lock _gate = new();
    private readonly PeerId _self;
    private readonly PeerEndpoints? _endpoints;
    private readonly IRelayConnector _connector;
    private readonly NatTraversalOptions _options;
    private readonly NetworkMonitor? _monitor;
    private readonly TimeProvider _time;
    private ProvidedServers _provided = ProvidedServers.None;
    private Uri? _hub;
    private bool _hubHasRelay;
    private bool _isDisposed;

    /// <param name="endpoints">Its WebRTC endpoints; null if it has no links on our own stack.</param>
    /// <param name="connector">Reaches the relay.</param>
    /// <param name="options">Which services it uses.</param>
    /// <param name="monitor">Reports changes of this machine's addresses.</param>
    public NatTraversal(
        PeerId self, PeerEndpoints? endpoints, IRelayConnector connector, NatTraversalOptions options, NetworkMonitor? monitor, TimeProvider time)
    {
        _self = self;
        _endpoints = endpoints;
        _connector = connector;
        _options = options;
        _monitor = monitor;
        _time = time;
        endpoints?.PathSilent += OnPathSilent;
        monitor?.Changed += OnNetworkChanged;
    }

    /// <summary>The peer's address may have changed, so its signalling connection may be dead. True: the machine's own addresses did.</summary>
    public event Action<bool>? HubSuspected;

    /// <summary>Whether the hub's <see cref="IceServersData"/> would be used.</summary>
    public bool WantsIceServers => _endpoints is not null && _options.UsesIceServers;

    /// <summary>The URLs of the STUN servers that the hub has named.</summary>
    public IEnumerable<string> StunServers
    {
        get
        {
            lock (_gate)
                return _provided.Servers.Where(server => server.Username is null).SelectMany(server => server.Urls);
        }
    }

    /// <summary>A hub has accepted the peer.</summary>
    /// <param name="description">What it offers; null for a legacy hub.</param>
    public void OnHubJoined(Uri hub, HubDescription? description)
    {
        bool isRejoin;
        lock (_gate)
        {
            isRejoin = _hub is not null;
            _hub = hub;
            _hubHasRelay = description?.Capabilities.Contains(Capabilities.Relay) == true;
            foreach (RelayPool relay in _relays.Values)
                relay.UseHub(_hubHasRelay ? hub : null);
        }

        if (description?.Capabilities.Contains(Capabilities.IceServers) != true)
            Provide(ProvidedServers.None);
        // A broken connection often means a new address, and candidates that were sent meanwhile are lost.
        if (isRejoin)
            _endpoints?.OnNetworkChanged();
    }

    /// <summary>The hub has named its servers. Entries that this version cannot use are skipped.</summary>
    public void OnIceServers(Uri hub, IceServersData data)
    {
        IEnumerable<RtcIceServer> servers = StunServersOf(hub, data).Take(1).Concat(OtherServersOf(data));
        Provide(new(
            [.. servers.Select(server => server.ToIceServer()).Where(server => server.IsValid())],
            IPAddress.TryParse(data.Address, out IPAddress? address) ? address : null));
    }

    /// <summary>The peer disconnects: STUN stops. Relays stay, because closing links still send their goodbyes through them.</summary>
    public void OnHubLeft()
    {
        lock (_gate)
            Provide(new([.. _provided.Servers.Where(server => server.Username is not null)], PublicAddress: null));
    }

    /// <summary>The relay for links of one network; null if the peer uses none.</summary>
    public IPacketRelay? RelayFor(NetworkName network)
    {
        lock (_gate)
        {
            if (!_options.UsesRelay || _isDisposed)
                return null;
            if (!_relays.TryGetValue(network, out RelayPool? relay))
            {
                _relays.Add(network, relay = new(() => new(_connector, _self, network, _time)));
                relay.UseHub(_hubHasRelay ? _hub : null);
            }

            return relay;
        }
    }

    /// <summary>Explains why two peers that exchanged their descriptions found no path.</summary>
    public LinkDiagnosis Diagnose(NetworkName network, RemoteStack remote)
    {
        lock (_gate)
        {
            RelayPool? relay = _relays.GetValueOrDefault(network);
            UdpStatus udp = _options.IsRelayOnly ? UdpStatus.RelayOnly
                : _endpoints?.IsMapped == true ? UdpStatus.Works
                : _provided.Servers.IsEmpty ? UdpStatus.Unknown
                : UdpStatus.Blocked;
            RelayStatus status = !_options.UsesRelay || _endpoints is null ? RelayStatus.TurnedOff
                : !_hubHasRelay ? RelayStatus.NotOffered
                : relay is { IsConnected: true } ? RelayStatus.Connected
                : RelayStatus.Failed;
            return PathDiagnosis.Explain(udp, remote, status, relay?.Fault, _endpoints?.TurnFault);
        }
    }

    public void Dispose()
    {
        _endpoints?.PathSilent -= OnPathSilent;
        _monitor?.Changed -= OnNetworkChanged;
        lock (_gate)
        {
            _isDisposed = true;
            foreach (RelayPool relay in _relays.Values)
                relay.Dispose();
        }
    }

    /// <summary>The hub's own STUN server, once for each of its ports.</summary>
    public static IEnumerable<RtcIceServer> StunServersOf(Uri hub, IceServersData data) =>
        data.StunPorts.Select(port => new RtcIceServer(IsTurn: false, data.StunHost ?? hub.IdnHost, port, IsTcp: false, null, null));

    /// <summary>The other servers that the hub names, without those that this version cannot use.</summary>
    public static IEnumerable<RtcIceServer> OtherServersOf(IceServersData data) => data.Servers
        .Select(text => RtcIceServer.TryParse(text, out RtcIceServer? server, out _) && server.ToIceServer().IsValid() ? server : null)
        .OfType<RtcIceServer>();

    private void Provide(ProvidedServers servers)
    {
        lock (_gate)
        {
            _provided = servers;
            _endpoints?.Provide(servers);
        }
    }

    private void OnPathSilent() => Verify(hasNetworkChanged: false);

    private void OnNetworkChanged()
    {
        _endpoints?.OnNetworkChanged();
        Verify(hasNetworkChanged: true);
    }

    private void Verify(bool hasNetworkChanged)
    {
        lock (_gate)
        {
            foreach (RelayPool relay in _relays.Values)
                relay.Verify(hasNetworkChanged);
        }

        HubSuspected?.Invoke(hasNetworkChanged);
    }
}
