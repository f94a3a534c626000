using Akka.Actor;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>How a network finds peers and exchanges signals with them: through hubs, the LAN, a server's address, or other members.</summary>
internal sealed class PeerDiscovery
{
    private readonly NetworkActorContext _context;
    private readonly NetworkLinks _links;
    private readonly NetworkTopology _topology;
    private readonly HubSignals _signals;
    private readonly MeshSignals _meshSignals;
    private readonly Newcomers _newcomers;
    private readonly IActorRef? _lanActor;
    private readonly ServerPaths? _servers;      // null in the fallback network, and if this peer does not track servers
    private IActorRef? _bootstrap;

    /// <param name="signaling">The connection to the regular hub.</param>
    public PeerDiscovery(NetworkActorContext context, NetworkLinks links, IActorRef signaling)
    {
        MeshContext mesh = context.Mesh;
        _context = context;
        _links = links;
        _topology = links.Topology;
        _signals = new(mesh, context.Network, _topology, links.Peers, links.Decisions, signaling, context.Actor.Self, context.Streams, context.Log);
        _meshSignals = new(mesh, _topology, _signals, context.Router, context.Random);
        _newcomers = new(_topology, links.Decisions, context.Clock, context.Random);
        HubReports = new(_topology, context.Members, context.Managed);
        if (mesh.IsFallbackNetwork)
            return;
        if (mesh.Ports.Lan is not null)
        {
            _lanActor = context.Actor.ActorOf(LanActor.Props(mesh, context.Network, context.MeshActor), "lan");
            Lan = new(context.Network, _topology, _signals, _newcomers, _lanActor);
        }

        if (context.TracksServers)
            _servers = new(mesh, context.Network, _topology, _signals, context.Actor, context.Clock);
    }

    public HubReports HubReports { get; }

    /// <summary>Null without LAN discovery, and in the fallback network.</summary>
    public LanNeighbours? Lan { get; }

    /// <returns>False if the message is about neither signals nor their paths.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        switch (message)
        {
            // Incoming signals
            case TakeSignal m: OnSignal(m); break;
            case MeshSignalReceived m: _meshSignals.Receive(m.From, m.Payload); break;
            case DirectSignalsActor.SignalReceived m: _signals.Receive(m.Signal, sender); break;

            // Outgoing signals
            case OnDemandProtocol.Signal m: _signals.Send(m.Peer, m.Kind, m.Data, m.ThroughMesh); break;
            case SignalingProtocol.SignalUnsent m: _meshSignals.Send(m.Signal); break;
            case SignalingProtocol.SendSignal m: _meshSignals.Send(m); break;
            case RosterProtocol.Signal m: _meshSignals.Send(m); break;

            // Paths that open and close
            case HubAvailability m: OnHub(m); break;
            case SpareHubs m: _servers?.OnHubs(m); break;
            case SpareHubActor.Lost: _signals.ForgetPath(sender); break;
            case DirectSignalsActor.ServerAnswered m: _signals.OnServerAnswered(m.Server, sender); break;
            case LanProtocol.Found m: Lan!.OnFound(m); break;
            case LanProtocol.Lost m: Lan!.OnLost(m.Peer); break;
            case MeetNewcomers m: OnMeetNewcomers(m, sender); break;

            // Peers that other parts of the mesh want to reach
            case MembersWanted m: _signals.Want(m.Members); break;
            case RosterProtocol.SuggestUplinks m: _signals.SuggestUplinks(m.Members); break;
            default: return false;
        }

        return true;
    }

    /// <summary>Whether a child of the network actor is one of the signaling paths.</summary>
    public bool Owns(IActorRef child) => child.Equals(_lanActor) || _servers?.Owns(child) == true;

    public void Send(RemotePeerProtocol.SignalReady signal) => _signals.Send(signal.Peer, signal.Kind, signal.Data);

    /// <summary>Whether a neighbour declares that it is a server, and the roster, if there is one, allows that.</summary>
    public bool IsServer(RemotePeerProtocol.HelloHeard hello) => _signals.Prove(hello.Peer, hello.Capabilities).Contains(Capabilities.Server);

    /// <inheritdoc cref="ServerPaths.Review" />
    public void ReviewServerPaths() => _servers?.Review(_links.Table);

    public void OnMembers(MembersProtocol.MembersChanged changed)
    {
        bool awaitedServer = _topology.AwaitsServer;
        _topology.OnMembers(changed);
        if (_topology.AwaitsServer != awaitedServer)
        {
            ReviewServerPaths();
            _links.Decisions.DecideSoon();
        }

        _meshSignals.OnMembers(changed.Members);
        _newcomers.OnMembers(changed.Members);
        Lan?.OnMembers(changed);
        if (_context.Mesh.Settings.NodeType == NodeType.Leaf)
            _signals.DiscoverServers(changed.Members);
    }

    public void OnLinkClosed(PeerId peer) => _signals.OnLinkClosed(peer);

    public void OnHandshakeFailed(RemotePeerProtocol.HandshakeFailed failed)
    {
        _signals.NotifyFailed(failed.Peer, failed.Reason);
        if (failed.Reason == LinkReasons.SameComponent)
            _newcomers.Remove(failed.Peer);
        Lan?.OnHandshakeFailed(failed);
    }

    /// <summary>A link has closed, or a handshake has failed.</summary>
    public void OnPeerDone(PeerId peer)
    {
        _servers?.OnPeerDone(peer);
        ReviewServerPaths();
    }

    /// <inheritdoc cref="MeshSignals.IntroduceMembers" />
    public void IntroduceMembers() => _meshSignals.IntroduceMembers();

    private void OnSignal(TakeSignal signal)
    {
        _signals.Receive(signal.Message, signal.By);
        bool isFromRegularHub = signal.By is null;
        if (!isFromRegularHub)
        {
            _newcomers.OnSignal(signal.Message);
            return;
        }

        HubReports.OnSignal(signal.Message);
        Lan?.OnHubSignal(signal.Message);
        _servers?.OnHubSignal(signal.Message);
        bool isIntroduction = signal.Message.Kind is SignalKind.PeerDiscovered or SignalKind.NetworkCounts;
        if (isIntroduction && HubReports.KnowsSmallNetwork)
            _links.Decisions.Decide();
    }

    private void OnHub(HubAvailability hub)
    {
        _servers?.OnHubChanged();
        if (!hub.IsGone)
            _topology.OnHubJoined();
        _meshSignals.OnHub(hub);
        HubReports.OnHub(hub);
        Lan?.OnHub(hub);
        bool hadNoPath = _topology.SignalsOnlyOverLinks;
        _topology.SignalsOnlyOverLinks = hub.IsGone && Lan is null && _bootstrap is null;
        ReviewServerPaths();
        if (hadNoPath && !hub.IsGone)
            _links.Decisions.DecideSoon();
    }

    private void OnMeetNewcomers(MeetNewcomers meet, IActorRef caller)
    {
        if (_bootstrap is not null)
            _context.Actor.Stop(_bootstrap);
        _bootstrap = _context.Actor.ActorOf(BootstrapActor.Props(_context.Mesh, _context.Network, meet.Hub));
        _topology.SignalsOnlyOverLinks = false;
        caller.Tell(new MeshProtocol.Done());
    }
}
