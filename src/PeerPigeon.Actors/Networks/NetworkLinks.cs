using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>The links of one network, and the decisions to open and close them. It handles the router's reports that inform those.</summary>
internal sealed class NetworkLinks
{
    private static readonly TimeSpan NewLinkPeriod = TimeSpan.FromSeconds(30);

    private readonly NetworkActorContext _context;

    public NetworkLinks(NetworkActorContext context)
    {
        MeshContext mesh = context.Mesh;
        NetworkName network = context.Network;
        TopologyRules rules = mesh.Settings.Topology with { OffersToJavaScript = mesh.LinkFor([]) is not null };
        ImmutableArray<string> nativeBaseline =
        [
            Capabilities.Topology, Capabilities.Level, Capabilities.Probe, .. mesh.Ports.Links.Select(link => MeshContext.LinkCapability(link.Kind)),
        ];
        _context = context;
        Topology = new(mesh.Self, rules, mesh.Settings.NodeType, context.Random, context.Clock)
        {
            KnowsServer = KnowsServer,
            IsWaiting = context.Managed?.Admission.IsWaiting == true,
        };
        Publisher = new(network, Topology, context.Router, context.Members, context.Dht);
        Peers = new(rules.KnownPeers, nativeBaseline, context.Actor, PropsFor, Publisher);
        Counts = new(Topology, Peers, mesh.Settings.TopologyTimes.Tick, context.Clock);
        Graylist = new(mesh, network, Topology, Peers, context.Router, context.Log, context.Clock);
        Failures = new(network, Topology, context.Clock, isManaged: context.Managed is not null);
        Decisions = new(context, Topology, Peers, Graylist, Counts, Failures);
    }

    public NetworkTopology Topology { get; }

    public LinkPublisher Publisher { get; }

    public RemotePeers Peers { get; }

    public LinkCounts Counts { get; }

    public Graylist Graylist { get; }

    public FailedHandshakes Failures { get; }

    public LinkDecisions Decisions { get; }

    /// <summary>It lists a link until that has closed, unlike the <see cref="Topology"/>.</summary>
    public LinkTable Table => Publisher.Table;

    /// <returns>False if the message is no report about the links.</returns>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case NetworkRouterProtocol.BeaconHeard m: OnBeacon(m); break;
            case NetworkRouterProtocol.BeaconRepeated m: Topology.OnDuplicateBeacon(m); break;
            case NetworkRouterProtocol.BeaconSent m: Topology.SentBeacon(m.Id); break;
            case NetworkRouterProtocol.WakeReceived: OnWake(); break;
            case NetworkRouterProtocol.NeighbourKeyLearned: CloseImpostors(); break;
            case NetworkRouterProtocol.CatchUpWanted m: OnCatchUpWanted(m.Origin); break;
            case ScoringProtocol.Misbehaved m: OnMisbehaved(m); break;
            case ScoringProtocol.DeservedWell m: Graylist.Credit(m); break;
            case ScoringProtocol.Yield m: Topology.OnGossip(m); break;
            case MembersProtocol.ProbeWanted m: Probe(m.Peer); break;
            default: return false;
        }

        return true;
    }

    /// <summary>The peer, if it has an open link.</summary>
    public RemotePeer? FindLinked(PeerId peer) => Topology.IsLinked(peer) ? Peers.Find(peer) : null;

    /// <summary>Closes the links that opened without a proof, before the key behind their peer's id became known.</summary>
    public void CloseImpostors()
    {
        foreach (PeerId peer in Topology.Links)
        {
            if (Table.Find(peer) is { Link.IsProven: false } link && _context.Mesh.Ports.PeerKeys.IsProven(peer))
                link.Actor.Tell(new RemotePeerProtocol.CloseLink(MeshErrors.KeyMissing, Notify: true));
        }
    }

    /// <summary>Abandons all handshakes, hands the neighbours over to each other, and has each link close after it has sent its queue.</summary>
    public void LeaveAll()
    {
        Decisions.Perform([.. Topology.Attempts.Select(peer => new TopologyEffect.Abandon(peer, LinkReasons.LeftNetwork))]);
        Decisions.Perform(Topology.ChainNeighbours());
        foreach (PeerId peer in Topology.Links)
            Peers.Find(peer)!.Actor.Tell(new RemotePeerProtocol.LeaveLink());
    }

    private Props PropsFor(PeerId peer) => RemotePeerActor.Props(_context.Mesh, _context.Network, peer, _context.Router, _context.Streams);

    // Any stranger can run a server in "global", so nobody waits for one there.
    private bool KnowsServer() =>
        !_context.Network.IsGlobal && _context.TracksServers && _context.Mesh.Ports.Members.HasServer(_context.Network, _context.Managed?.Roster);

    private void OnBeacon(NetworkRouterProtocol.BeaconHeard received)
    {
        bool hasNewLeader = Topology.OnBeacon(received);
        if (hasNewLeader)
            _context.Members.Tell(new MembersProtocol.MayHaveMerged { Leader = Topology.State.Component.Leader });
    }

    private void OnCatchUpWanted(PeerId origin)
    {
        ImmutableArray<TopologyEffect> effects = Topology.CatchUpWith(origin);
        Peers.IntroduceNamed([origin], Topology.IsKnown);
        Decisions.Perform(effects);
        Decisions.Arm();
    }

    private void OnWake()
    {
        Topology.OnWake();
        Decisions.Decide();
    }

    private void OnMisbehaved(ScoringProtocol.Misbehaved report)
    {
        if (Graylist.Charge(report))
            Decisions.Arm();
    }

    // A new link first carries the member list. On a slow line that delays every answer, and its replacement would only start over.
    // A leaf has few links, and reopening them all would add to the load of a congested server.
    private void Probe(PeerId peer)
    {
        bool isEstablished = Topology.State.Links.TryGetValue(peer, out OpenLink? link)
            && _context.Clock.Now - link.OpenedAt >= NewLinkPeriod;
        FindLinked(peer)?.Probe(allowsSlowLine: !isEstablished);
    }
}
