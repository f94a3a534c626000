using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Handles what a network's <see cref="RemotePeerActor"/>s report: links that open and close, and frames for other actors.</summary>
/// <param name="onClosedWhileLeaving">Called when a link or handshake has ended in the phase <see cref="NetworkPhase.Leaving"/>.</param>
internal sealed class RemotePeerEvents(NetworkActorContext context, NetworkLinks links, PeerDiscovery discovery, Action onClosedWhileLeaving)
{
    // Short, because an upgraded peer returns with the same id, and a legacy hub does not report its version.
    private static readonly TimeSpan OutdatedPause = TimeSpan.FromSeconds(30);

    private readonly NetworkTopology _topology = links.Topology;
    private readonly RemotePeers _peers = links.Peers;
    private readonly LinkDecisions _decisions = links.Decisions;

    /// <returns>False if the message is no event of a remote peer actor.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        switch (message)
        {
            // Also from a retired actor, because the mesh actor has to release the frame.
            case BinaryHeard m: context.MeshActor.Tell(new NetworkProtocol.BinaryArrived(context.Network, m.Peer, m.Bytes, m.Frame)); break;
            case IEvent m when !_peers.IsCurrent(m.Peer, sender): context.Log.Debug("{Event} of a retired actor ignored", m); break;
            case SignalReady m: discovery.Send(m); break;
            case HandshakeFailed m: OnHandshakeFailed(m); break;
            case LinkOpened m: OnOpened(m); break;
            case LinkClosed m: OnClosed(m); break;
            case HelloHeard m: OnHello(m); break;
            case HandoverHeard m: OnHandover(m); break;
            case KeyMissed: context.MeshActor.Tell(new NetworkProtocol.KeyMissed()); break;
            case StreamHeard m: context.MeshActor.Tell(new NetworkProtocol.StreamArrived(m.Stream)); break;
            case ProbeOverdue m: context.Members.Tell(m); break;
            case MembersHeard m: context.Members.Tell(new MembersProtocol.Told(m.Peer, m.Told)); break;
            default: return false;
        }

        return true;
    }

    /// <summary>A remote peer actor has failed, and has reported the end of neither its link nor its handshake.</summary>
    public void OnPeerActorGone(IActorRef actor)
    {
        if (_peers.FindByActor(actor) is not { } remote)
            return;
        if (links.Table.Contains(remote.Id))
            OnClosed(new LinkClosed(remote.Id, Kind: "", LinkReasons.InternalFault, OnPurpose: false, LeftNetwork: false));
        _topology.Failed(remote.Id, LinkReasons.InternalFault, []);
        RetireIfUnused(remote.Id);
    }

    private void OnOpened(LinkOpened opened)
    {
        LinkRole role = _topology.Opened(opened.Peer);
        RemotePeer remote = _peers.GetOrAdd(opened.Peer);
        if (role != LinkRole.Peer)
            remote.Actor.Tell(new TellLinks(0));      // the hello has to precede a leaf's interest
        if (opened.Link.IsProven)
            context.Mesh.Ports.PeerKeys.AddProvenOnLink(opened.Peer);
        links.Publisher.Open(remote, opened, role, context.Clock.UtcNow);
        links.CloseImpostors();
        links.Graylist.OnLinked(opened.Peer);
        context.MeshActor.Tell(new NetworkProtocol.PeerJoined(context.Network, opened.Peer, opened.Link, opened.IsOutgoing) { Links = links.Table });
        if (context.Phase == NetworkPhase.Leaving)
            remote.Actor.Tell(new LeaveLink());
        _decisions.Decide();
        links.Counts.SendToNew(opened.Peer);
        discovery.ReviewServerPaths();
    }

    private void OnClosed(LinkClosed closed)
    {
        links.Graylist.OnUnlinked(closed.Peer);
        links.Publisher.Close(closed);
        discovery.OnLinkClosed(closed.Peer);
        context.MeshActor.Tell(new NetworkProtocol.PeerGone(context.Network, closed.Peer, closed.Kind, closed.Reason) { Links = links.Table });
        _topology.Lost(closed.Peer, closed.OnPurpose);

        // The offer of a peer that has left and returned comes through the hub, so it can overtake the goodbye on its old link.
        bool hasReturned = _topology.State.Attempts.GetValueOrDefault(closed.Peer) is { IsOffer: false };
        if (closed.LeftNetwork && !hasReturned)
            _decisions.Perform(_topology.LeftNetwork(closed.Peer));
        else
            discovery.Lan?.Reintroduce();
        OnPeerDone(closed.Peer);
    }

    private void OnHandshakeFailed(HandshakeFailed failed)
    {
        // The actor has been given another handshake since, which retiring it would end without the peer's knowledge.
        if (failed.Command != _peers.Find(failed.Peer)?.Handshakes)
            return;
        _peers.IntroduceNamed(failed.Try, _topology.IsKnown);
        discovery.OnHandshakeFailed(failed);
        links.Failures.Add(failed);
        _topology.Failed(failed.Peer, failed.Reason, failed.Try);
        OnPeerDone(failed.Peer);
    }

    private void OnPeerDone(PeerId peer)
    {
        RetireIfUnused(peer);
        discovery.OnPeerDone(peer);
        if (context.Phase == NetworkPhase.Leaving)
        {
            onClosedWhileLeaving();
            return;
        }

        discovery.IntroduceMembers();
        _decisions.DecideSoon();
    }

    private void OnHello(HelloHeard hello)
    {
        RemotePeer remote = _peers.GetOrAdd(hello.Peer);
        if (context.Mesh.RefusesAsOutdated(hello.Peer, hello.Capabilities, hello.Agent))
        {
            _topology.Ban(hello.Peer, context.Clock.Now + OutdatedPause);
            remote.Actor.Tell(new LeaveLink());
            return;
        }

        bool isKnown = remote.IsNative && remote.Agent == hello.Agent && remote.Capabilities.SequenceEqual(hello.Capabilities);
        if (!isKnown)
            Identify(remote, hello);
        _topology.OnHello(hello, discovery.IsServer(hello));
        discovery.ReviewServerPaths();
        _decisions.Arm();
    }

    private void Identify(RemotePeer remote, HelloHeard hello)
    {
        // A peer that was taken for a legacy peer has not been sent a hello yet.
        if (!remote.IsNative)
            remote.Actor.Tell(new TellLinks(_topology.AdvertisedLinks));
        remote.Capabilities = hello.Capabilities;
        remote.Agent = hello.Agent;
        links.Publisher.Identify(remote, hello.Agent);
        context.MeshActor.Tell(new NetworkProtocol.PeerAgent(context.Network, hello.Peer, hello.Agent) { Links = links.Table });
    }

    private void OnHandover(HandoverHeard handover)
    {
        _topology.HandedOver(handover.Peer, handover.Peers);
        _peers.IntroduceNamed(handover.Peers, _topology.IsKnown);
        _decisions.Decide();
    }

    private void RetireIfUnused(PeerId peer)
    {
        if (!_topology.HasLinkOrHandshake(peer))
            _peers.Retire(peer);
    }
}
