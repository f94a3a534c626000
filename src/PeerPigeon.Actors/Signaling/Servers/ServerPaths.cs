using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Opens the signaling paths by which members of the home network meet although they do not share their regular hub.</summary>
/// <remarks>
/// A server stays connected to every hub, and a leaf connects to all while its regular hub lists no server. In a managed network without servers,
/// the ordinary members stay at the former hubs, for those that have missed a move. Hubs that precede the regular one are left to the
/// <see cref="SignalingActor"/>, which moves there as soon as it can.
/// </remarks>
internal sealed class ServerPaths
{
    // The regular hub introduces its servers at once, and a server's restart should not cause a connection to every hub.
    private static readonly TimeSpan LeafDelay = TimeSpan.FromSeconds(3);

    private readonly MeshContext _mesh;
    private readonly NetworkName _network;
    private readonly NetworkTopology _topology;
    private readonly HubSignals _signals;
    private readonly IActorContext _context;
    private readonly IActorClock _clock;
    private readonly OrderedDictionary<Uri, IActorRef> _spares = [];
    private readonly HashSet<PeerIdentity> _serversAtHub = [];
    private NetworkProtocol.SpareHubs _hubs = NetworkProtocol.SpareHubs.None;
    private DirectSignalsActor.ServerLinks? _reported;

    public ServerPaths(MeshContext mesh, NetworkName network, NetworkTopology topology, HubSignals signals, IActorContext context, IActorClock clock)
    {
        _mesh = mesh;
        _network = network;
        _topology = topology;
        _signals = signals;
        _context = context;
        _clock = clock;
        Direct = DirectSignalsActor.Props(mesh, network) is { } props ? context.ActorOf(props, "direct-signals") : null;
    }

    /// <summary>The <see cref="DirectSignalsActor"/>; null if there is none.</summary>
    public IActorRef? Direct { get; }

    private bool IsLeaf => _mesh.Settings.NodeType == NodeType.Leaf;

    private bool WantsSpares => _mesh.Settings.NodeType switch
    {
        NodeType.Server => true,
        NodeType.Leaf => _serversAtHub.Count == 0 && !_topology.IsPassive && _topology.HasServers,
        _ => _mesh.ManagedIn(_network)?.Roster.Hubs.IsEmpty == false && !_topology.HasServers,
    };

    private bool IsSeeking => MayLink && (_mesh.Settings.NodeType != NodeType.Member || _topology.AwaitsServer);

    private bool MayLink => !_topology.IsPassive || _topology.SignalsOnlyOverLinks;

    public bool Owns(IActorRef actor) => actor.Equals(Direct) || _spares.ContainsValue(actor);

    public void OnHubs(NetworkProtocol.SpareHubs hubs)
    {
        _hubs = hubs;
        ReviewSpares();
    }

    public void OnHubChanged() => _serversAtHub.Clear();

    /// <summary>Handles a signal of the regular hub.</summary>
    public void OnHubSignal(SignalMessage message)
    {
        if (!IsLeaf)
            return;
        if (message.Kind == SignalKind.PeerDiscovered && PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _))
        {
            bool isServer = _signals.Prove(found.PeerId, found.Capabilities).Contains(Capabilities.Server);
            if (isServer && _topology.IsKnown(found.PeerId))
                _serversAtHub.Add(found.PeerId);
        }
        else if (message.Kind == SignalKind.PeerDisconnected && PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _))
        {
            _serversAtHub.Remove(gone.PeerId);
        }

        ReviewSpares();
    }

    /// <summary>Call it when the links have changed, and when this peer begins or ceases to make offers.</summary>
    public void Review(LinkTable links)
    {
        ReviewSpares();
        IEnumerable<PeerId> linked = IsLeaf
            ? _topology.ServerUplinks
            : _topology.State.Links.Keys.Where(peer => links.Find(peer)?.Capabilities?.Contains(Capabilities.Server) == true);
        ImmutableArray<ILink> servers = [.. linked.Select(server => links.Find(server)?.Link).OfType<ILink>()];
        if (_reported?.IsSeeking == IsSeeking && _reported.Links.SequenceEqual(servers))
            return;
        _reported = new(servers, IsSeeking);
        Direct?.Tell(_reported);
    }

    /// <summary>Sends the next signals for a peer on another path, because its link has closed or its handshake has failed.</summary>
    public void OnPeerDone(PeerId peer)
    {
        if (Direct is not null)
            _signals.ForgetPath(peer, Direct);
    }

    private void ReviewSpares()
    {
        ImmutableArray<Uri> wanted = _hubs.Hubs.IsEmpty || !WantsSpares ? [] : _hubs.Hubs;
        foreach (Uri hub in _spares.Keys.Except(wanted).ToArray())
        {
            _spares.Remove(hub, out IActorRef? actor);
            _signals.ForgetPath(actor!);
            _context.Stop(actor);
        }

        if (wanted.Length > _spares.Count && !_clock.IsRunning(this))
            _clock.Once(this, IsLeaf ? LeafDelay : TimeSpan.Zero, StartSpares);
    }

    private void StartSpares()
    {
        foreach (Uri hub in WantsSpares ? _hubs.Hubs.Where(hub => !_spares.ContainsKey(hub)) : [])
            _spares[hub] = _context.ActorOf(SpareHubActor.Props(_mesh, new SignalingProtocol.Connect(hub, _network, _network, _hubs.IsUnlisted)));
    }
}
