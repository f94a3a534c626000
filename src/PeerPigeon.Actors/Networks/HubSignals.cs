using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Handles the signaling of one network: peer discovery, offers, answers and ICE candidates, whether a hub, the LAN or the members carry them.
/// </summary>
internal sealed class HubSignals(
    MeshContext mesh, NetworkName network, NetworkTopology topology, RemotePeers peers, LinkDecisions decisions, IActorRef signaling,
    IActorRef self, IActorRef streams, ILoggingAdapter log)
{
    private readonly SealedSignals _sealed = new(mesh, network);
    private readonly SignalPaths _paths = new(signaling, members: self);
    private bool _hasWarnedOfOldKey;

    /// <summary>Null unless the network is managed.</summary>
    public RosterSignals? Roster { get; } = mesh.ManagedIn(network) is { } managed ? new(mesh, managed, network) : null;

    /// <summary>Handles a change or loss of the hub.</summary>
    /// <param name="isMember">Whether it is a member's hub, which reaches only the peers that it introduces.</param>
    public void OnHub(bool isMember) => _paths.OnHub(isMember);

    /// <inheritdoc cref="SignalPaths.OnLanSession" />
    public void OnLanSession(PeerId peer, IActorRef? lan) => _paths.OnLanSession(peer, lan);

    /// <summary>Handles a signal from a hub or a LAN session. Replies to its sender take the same path.</summary>
    /// <param name="by">The actor that owns the hub connection; null for the mesh's regular hub.</param>
    public void Receive(SignalMessage message, IActorRef? by) => On(message, by ?? signaling);

    /// <summary>A link closed. Members may have carried its candidates while the hub was away, but may no longer reach the peer.</summary>
    public void OnLinkClosed(PeerId peer) => _paths.Forget(peer, self);

    /// <inheritdoc cref="SignalPaths.Forget(PeerId, IActorRef)" />
    public void ForgetPath(PeerId peer, IActorRef path) => _paths.Forget(peer, path);

    /// <inheritdoc cref="SignalPaths.Forget(IActorRef)" />
    public void ForgetPath(IActorRef path) => _paths.Forget(path);

    /// <inheritdoc cref="Common.RosterAccess.Prove(PeerId, ImmutableArray{string})" />
    public ImmutableArray<string> Prove(PeerId peer, ImmutableArray<string> capabilities) =>
        mesh.ManagedIn(network)?.Access.Prove(peer, capabilities) ?? capabilities;

    /// <summary>Makes the next offer to a server at the address where it has just answered.</summary>
    public void OnServerAnswered(PeerId server, IActorRef path)
    {
        if (topology.IsOfferUndeliverable(server))
            peers.Find(server)?.Actor.Tell(new RemotePeerProtocol.AbandonHandshake(LinkReasons.OfferedTooEarly));
        _paths.Learn(server, path);
        peers.IntroduceNamed([server], topology.IsKnown);
        topology.OnServerAnswered(server);
        decisions.DecideSoon();
    }

    /// <summary>Links with members that this peer has work for, if no server carries its traffic.</summary>
    public void Want(MemberSelector? selector)
    {
        if (!topology.AwaitsServer)
            return;
        ImmutableArray<PeerId> members = [.. selector is null ? topology.SampleLeaves() : mesh.FindWithoutServer(selector, network)];
        peers.IntroduceNamed(members, topology.IsKnown);
        topology.Want(members);
        decisions.DecideSoon();
    }

    /// <summary>Handles a signal that members forwarded.</summary>
    public void ReceiveFromMesh(SignalMessage message, PeerId from) => On(message with { From = from, Network = network, Target = mesh.Self }, self);

    private void On(SignalMessage message, IActorRef path)
    {
        if (message.From is { } sender)
            _paths.Learn(sender, path);
        switch (message.Kind)
        {
            case SignalKind.PeerDiscovered when PeerDiscoveredData.TryRead(message.Data, out PeerDiscoveredData? found, out _):
                _paths.Learn(found.PeerId, path);
                if (!found.IsHub && !mesh.RefusesAsOutdated(found.PeerId, found.Capabilities, found.Agent))
                    Introduce(found.PeerId, found.Capabilities);
                break;
            case SignalKind.Announce when message.From is { } announced:
                Discover(announced, []);
                break;
            case SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate when message.From is { } from:
                if (_sealed.TryOpen(message.Kind, from, message.Data, out RawJson data))
                    OnOpened(from, message.Kind, data);
                else
                    OnNotOpened(from, message);
                break;
            case SignalKind.ConnectionRejected when message.From is { } refusing:
                OnRejected(refusing, message.Data);
                break;
            case SignalKind.Goodbye when message.From is { } leaving:
                OnGoodbye(leaving);
                break;
            case SignalKind.PeerDisconnected when PeerDisconnectedData.TryRead(message.Data, out PeerDisconnectedData? gone, out _):
                _paths.Forget(gone.PeerId, path);
                OnSessionEnded(gone.PeerId);
                break;
            case SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate or SignalKind.Goodbye or SignalKind.Announce:
                mesh.Counters.Drop(DropReason.SignalWithoutSender);
                break;
            case SignalKind.PeerDiscovered or SignalKind.PeerDisconnected:
                mesh.Counters.Drop(DropReason.MalformedSignal);
                break;
        }
    }

    /// <summary>
    /// Notifies a legacy peer of a failed handshake. Otherwise it keeps its side for a minute or more, and ignores offers until then.
    /// </summary>
    public void NotifyFailed(PeerId peer, string reason)
    {
        bool isHalfOpen = reason is not (LinkReasons.MaxPeersReached or LinkReasons.OfferedTooEarly or LinkReasons.LeftNetwork);
        if (isHalfOpen && topology.Rules.OffersToJavaScript && peers.Find(peer) is { IsNative: false })
            Reject(peer, new RejectionData(RejectionData.Failed, reason));
    }

    private void OnOpened(PeerId from, SignalKind kind, RawJson data)
    {
        if (Roster?.TryReceive(from, data, throughMesh: false) == true)
            return;
        if (StreamLinkSignals.IsWrapped(data))
            streams.Tell(new OnDemandProtocol.Signal(from, kind, data));
        else if (kind != SignalKind.Offer)
            OnAnswer(from, kind, data);
        else if (Roster?.Refuse(from, data) is [_, ..] answers)
            Array.ForEach(answers, answer => Send(from, SignalKind.Answer, answer));
        else
            OnOffer(from, data);
    }

    private void OnNotOpened(PeerId from, SignalMessage message)
    {
        mesh.Counters.Drop(DropReason.NotOpened);
        if (message.Kind == SignalKind.Offer && Roster?.RefuseUnmanaged(from, message.Data) is { } refusal)
            Forward(from, SignalKind.Answer, refusal);
        if (Roster is not null || !_sealed.HasOtherKey || _hasWarnedOfOldKey)
            return;
        _hasWarnedOfOldKey = true;
        MeshLog.KeyOutdated.To(log, network);
    }

    /// <summary>Sends a signal on the path on which the peer was last seen.</summary>
    public void Send(PeerId to, SignalKind kind, RawJson data, bool throughMesh = false) =>
        Forward(to, kind, _sealed.Seal(to, kind, data), throughMesh);

    private void Forward(PeerId to, SignalKind kind, RawJson data, bool throughMesh = false) =>
        (throughMesh ? self : _paths.To(to)).Tell(new SignalingProtocol.SendSignal(to, network, kind, data), self);

    /// <summary>Records a peer that has just connected to the hub, or opened a LAN session.</summary>
    public void Introduce(PeerId peer, ImmutableArray<string> capabilities)
    {
        Discover(peer, capabilities);

        // A server that lost power and restarted has a new session long before its old links time out.
        if (topology.IsUplink(peer))
            peers.Find(peer)?.Probe(hasLeftHub: true);
    }

    /// <summary>Records a discovered peer and schedules a link decision.</summary>
    public void Discover(PeerId peer, ImmutableArray<string> capabilities)
    {
        if (peer.SameBytes(mesh.Self))
            return;
        peers.Introduce(peer, capabilities, topology.IsKnown);
        if (topology.IsOfferUndeliverable(peer))
            peers.Find(peer)?.Actor.Tell(new RemotePeerProtocol.AbandonHandshake(LinkReasons.OfferedTooEarly));
        bool canLink = !PeerFeatures.IsOutdated(capabilities) && mesh.LinkFor(capabilities) is not null
            && Roster?.MayLink(peer, capabilities) != false;
        topology.Discovered(peer, Prove(peer, capabilities), canLink);
        Roster?.OnDiscovered(peer);
        decisions.DecideSoon();
    }

    /// <summary>Records the servers of the member list, which a legacy hub may never introduce to a leaf.</summary>
    public void DiscoverServers(ImmutableArray<MemberFact> members)
    {
        foreach (MemberFact server in members.Where(member => !member.IsSuspected && member.Capabilities.Contains(Capabilities.Server)))
        {
            if (mesh.LinkFor(server.Capabilities) is null)
                continue;
            peers.Introduce(server.Id, server.Capabilities, topology.IsKnown);
            topology.OnServer(server);
        }

        decisions.Arm();
    }

    /// <summary>Records members that a leaf may use while it has no server.</summary>
    public void SuggestUplinks(ImmutableArray<PeerId> members)
    {
        peers.IntroduceNamed(members, topology.IsKnown);
        foreach (PeerId member in members)
            topology.SuggestUplink(member);
        decisions.DecideSoon();
    }

    private void OnOffer(PeerId peer, RawJson offer)
    {
        ILinkTransport? transport = mesh.Ports.Links.FirstOrDefault(link => link.Handles(offer));
        if (transport is null)
        {
            mesh.Counters.Drop(DropReason.UnknownLinkKind);
            return;
        }

        OfferHints hints = OfferHints.Read(offer);
        // The handshake would fail without a proof. Refusing here tells a peer that has lost its key the reason.
        if (hints.IsNative && mesh.Ports.PeerKeys.IsProven(peer) && peers.DeclaresNoKey(peer))
        {
            Send(peer, SignalKind.Answer, new LinkRefusal(MeshErrors.KeyMissing, []).ToAnswer(offer));
            return;
        }

        ImmutableArray<TopologyEffect> effects = topology.Offered(peer, hints);
        if (effects[0] is TopologyEffect.Accept)
        {
            RemotePeer remote = peers.GetOrAdd(peer);
            remote.Begin(new RemotePeerProtocol.TakeOffer(transport, offer, topology.State.Component.Leader, remote.Capabilities));
        }
        else if (effects[0] is TopologyEffect.Refuse refusal)
            Refuse(peer, refusal, hints.IsNative ? offer : null);

        decisions.Perform(effects);
        decisions.Arm();
        if (!topology.HasLinkOrHandshake(peer))
            peers.Retire(peer);
    }

    /// <param name="peer">The peer that sent the offer.</param>
    /// <param name="refusal">Why it is refused.</param>
    /// <param name="offer">The offer, if a native peer made it.</param>
    private void Refuse(PeerId peer, TopologyEffect.Refuse refusal, RawJson? offer)
    {
        if (refusal.Reason == LinkReasons.Shunned)
            mesh.Counters.Drop(DropReason.OfferOfShunned);
        if (offer is { } answered)
        {
            var answer = new LinkRefusal(refusal.Reason, refusal.Try);
            Send(peer, SignalKind.Answer, answer.ToAnswer(answered));
        }
        else if (refusal.Reason == LinkReasons.MaxPeersReached && topology.Rules.OffersToJavaScript)
            RejectAsFull(peer);
    }

    // Without it a legacy peer would not offer to us again for five minutes. Only native hubs forward it.
    private void RejectAsFull(PeerId peer)
    {
        int links = topology.State.Links.Count, max = topology.Rules.MaxPeers;
        Reject(peer, new RejectionData(RejectionData.Full, $"{RejectionData.Full} ({links}/{max} connected)", links, max));
    }

    private void Reject(PeerId peer, RejectionData rejection) => Forward(peer, SignalKind.ConnectionRejected, rejection.ToJson());

    // A full legacy peer sends a rejection. If the hub does not forward it, the offer times out.
    private void OnRejected(PeerId peer, RawJson data)
    {
        if (!RejectionData.TryRead(data, out RejectionData? rejection, out _))
            mesh.Counters.Drop(DropReason.MalformedSignal);
        else if (rejection.Reason == RejectionData.Full && topology.State.Attempts.GetValueOrDefault(peer) is { IsOffer: true })
            peers.Find(peer)?.Actor.Tell(new RemotePeerProtocol.AbandonHandshake(LinkReasons.MaxPeersReached));
    }

    private void OnAnswer(PeerId peer, SignalKind kind, RawJson data)
    {
        if (peers.Find(peer) is { } remote)
            remote.Actor.Tell(new RemotePeerProtocol.TakeSignal(kind, data));
        else
            mesh.Counters.Drop(DropReason.StaleSignal);
    }

    // A native peer that only moves its hub session keeps its links until the switch, and says goodbye on the link itself.
    private void OnGoodbye(PeerId peer)
    {
        if (topology.IsLinked(peer) && peers.Find(peer) is { IsNative: true })
            OnSessionEnded(peer);
        else
            decisions.Perform(topology.LeftNetwork(peer));
        decisions.DecideSoon();
    }

    /// <summary>The peer's hub connection or LAN session has ended. A link may outlive that, so the peer itself is probed.</summary>
    public void OnSessionEnded(PeerId peer)
    {
        if (topology.IsLinked(peer))
            peers.Find(peer)?.Probe(hasLeftHub: true);
        topology.Vanished(peer);
        decisions.DecideSoon();
    }
}
