using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>Applies the roster of a managed network to its topology: removed members, named servers, and this peer's own admission.</summary>
internal sealed class RosterChanges(NetworkActorContext context, ManagedNetwork managed, NetworkLinks links, PeerDiscovery discovery)
{
    private readonly NetworkTopology _topology = links.Topology;
    private readonly RosterWatch? _watch = RosterWatch.Start(managed, context.Actor.Self);
    private Roster? _reviewed;

    public void Start()
    {
        context.Mesh.Roster?.Tell(new RosterProtocol.NetworkStarted(context.Actor.Self));
        ReviewServers(managed.Roster);
    }

    public void Stop() => _watch?.Stop();

    public void OnChanged()
    {
        // The link to a removed member closes by itself. This keeps the topology from offering a new one.
        foreach (PeerId removed in _topology.State.Known.Keys.Where(peer => managed.Roster.RemovalOf(peer) is not null))
            links.Decisions.Perform(_topology.LeftNetwork(removed));
        ReviewServers(managed.Roster);
        discovery.HubReports.Report();
        ReviewAdmission();
    }

    private void ReviewAdmission()
    {
        if (_topology.IsWaiting == managed.Admission.IsWaiting)
            return;
        _topology.IsWaiting = managed.Admission.IsWaiting;
        discovery.Lan?.Reintroduce();
        links.Decisions.Decide();
    }

    // The hub introduces only a few of the members that claim to be servers, so a leaf also knows the named ones by itself.
    private void ReviewServers(Roster roster)
    {
        if (context.Mesh.Settings.NodeType != NodeType.Leaf || roster == _reviewed)
            return;
        _reviewed = roster;
        ImmutableArray<PeerId> named = [.. roster.NamedServers.Select(server => server.Id)];
        links.Peers.IntroduceNamed(named, _topology.IsKnown);
        foreach (PeerId member in roster.Members.Select(member => member.Id))
        {
            if (named.Contains(member))
                _topology.SetServer(member, isServer: true);
            else if (!roster.MayServe(member))
                _topology.SetServer(member, isServer: false);
        }

        discovery.ReviewServerPaths();
        links.Decisions.DecideSoon();
    }
}
