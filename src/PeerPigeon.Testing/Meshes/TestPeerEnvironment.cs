using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>The environment of one run of a <see cref="TestPeer"/>: a process that can crash, and the links, hubs and LANs of its world.</summary>
internal sealed class TestPeerEnvironment(TestWorld world, TestPeer peer)
    : VirtualEnvironment(world.Runtime, peer.Key, world.Verifier, peer.State), ISignalingConnector
{
    private ILinkTransport? _links;      // null before the start, and after a stop or a crash

    /// <summary>Runs the mesh's actors and the application's handlers.</summary>
    public RuntimeTaskScheduler Process { get; } = peer.Machine?.SystemProcess ?? new(world.Runtime) { Name = peer.Name };

    /// <summary>Null unless the world keeps a journal.</summary>
    public MessageJournal? Messages { get; } =
        world.Journal is { } journal ? new MessageJournal(journal, peer.Name, peer.Owner.OnReceived) : null;

    public override TaskScheduler Scheduler => Process;

    public override Uri? DefaultHub => peer.UsesHub ? peer.Hub.Address : null;

    public override ProcessMemory? SharedMemory => peer.Owner.SharedMemory;

    protected override TimeSpan ClockOffset => peer.ClockOffset;

    public override IHandlers CreateHandlers() => new ProcessHandlers(Process);

    public override HandlerTurns GetTurns(ActorSystem system, int limit) => peer.Owner.Turns ??= new(limit);

    public override Random NewRandom() => world.NewRandom();

    public override MeshPorts Adapt(MeshPorts ports) => ports with { Tap = Messages };

    public override Task<MeshConnectors> OpenConnectorsAsync(ActorSystem system, PeerPigeonMesh mesh, PeerOptions options, MeshSettings settings)
    {
        // No other running mesh has this id, or the start would have failed by now.
        if (peer.Machine is null)
            world.Runtime.AssignProcess(world.Hosts.PathOf(mesh.PeerId), Process);
        _links = world.Links.CreateTransport(mesh.PeerId);
        ILanPort? lan = settings.Lan is null ? null : world.Segment(peer.Lan).PortOf(mesh.PeerId);
        return Task.FromResult(new MeshConnectors(this, [_links], lan, ReleaseLinksAsync));
    }

    /// <summary>Ends all connections without a goodbye.</summary>
    /// <param name="isNoticed">Whether hubs see their connections close.</param>
    public void CutConnections(bool isNoticed)
    {
        if (_links is not null)
            world.Links.Crash(_links);
        _links = null;
        world.Segment(peer.Lan).Crash(peer.Id, isNoticed);
        foreach (TestHub hub in world.Hubs)
            hub.OnCrashed(peer.Id, isNoticed);
    }

    Task<ISignalingConnection> ISignalingConnector.ConnectAsync(Uri hub, PeerId self, CancellationToken stop) => Reach(hub) is { } found
        ? found.Connections.ConnectAsync(found.Address, self, stop)
        : Task.FromException<ISignalingConnection>(Unreachable(hub));

    Task<ImmutableArray<NetworkListing>> ISignalingConnector.ListNetworksAsync(Uri hub, CancellationToken stop) => Reach(hub) is { } found
        ? found.Connections.ListNetworksAsync(found.Address, stop)
        : Task.FromException<ImmutableArray<NetworkListing>>(Unreachable(hub));

    private ValueTask ReleaseLinksAsync()
    {
        ILinkTransport? links = _links;
        _links = null;
        return links?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private TestHub? Reach(Uri hub)
    {
        if (peer.Outages > 0)
            return null;
        if (world.FindHub(hub) is { } named)
            return named;

        // The configuration of a host names the hubs of its deployment.
        return peer.Machine is null ? null : peer.Hub;
    }

    private SignalingException Unreachable(Uri hub) => peer.Outages > 0
        ? new($"{WebSocketSignalingConnector.Describe(hub)} is unreachable, because the test has disconnected this peer")
        : new($"nothing listens at {WebSocketSignalingConnector.Describe(hub)}; the hubs of this test are {world.ListHubs()}");
}
