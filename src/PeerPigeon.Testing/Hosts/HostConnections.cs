using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>The environment of one run of a host: its machine's clock, and simulated links and hub connections.</summary>
internal sealed class HostConnections(RealTimeWorld world, TestMachine machine, MemoryLan lan) : MachineEnvironment, ISignalingConnector
{
    private readonly Lock _gate = new();
    private readonly List<(PeerId Peer, ILinkTransport Links)> _meshes = [];
    private bool _isCut;

    public override Func<DateTimeOffset> WallClock => machine.Time.GetUtcNow;

    public override long MemoryBytes => MemoryBudget.AmpleBytes;

    public override ProcessMemory? SharedMemory => null;

    public override Task<MeshConnectors> OpenConnectorsAsync(ActorSystem system, PeerPigeonMesh mesh, PeerOptions options, MeshSettings settings)
    {
        PeerId self = mesh.PeerId;
        lock (_gate)
        {
            if (_isCut)
                throw new IOException($"machine '{machine.Name}' has crashed");
            world.Partitions.Place(self, machine);
            ILinkTransport links = world.Links.CreateTransport(self);
            _meshes.Add((self, links));
            ILanPort? lanPort = settings.Lan is null ? null : lan.PortOf(self);
            return Task.FromResult(new MeshConnectors(this, [links], lanPort, () => ReleaseAsync(self, links)));
        }
    }

    /// <summary>Ends all connections without a goodbye, and refuses new ones.</summary>
    /// <param name="isNoticed">Whether hubs see their connections close.</param>
    public void Cut(bool isNoticed)
    {
        lock (_gate)
        {
            if (_isCut)
                return;
            _isCut = true;
        }

        foreach ((PeerId peer, ILinkTransport links) in _meshes)
        {
            world.Links.Crash(links);
            lan.Crash(peer, isNoticed);
            foreach (TestHub hub in world.Hubs)
                hub.OnCrashed(peer, isNoticed);
        }
    }

    public async Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop)
    {
        TestHub found = Reach(hub);
        ISignalingConnection connection = await found.Connections.ConnectAsync(found.Address, self, stop);
        if (IsOnline)
            return connection;
        connection.Close("the line went down during the handshake");
        throw Unreachable(hub);
    }

    public async Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop)
    {
        TestHub found = Reach(hub);
        return await found.Connections.ListNetworksAsync(found.Address, stop);
    }

    private bool IsOnline => !Volatile.Read(ref _isCut) && world.Partitions.ReachesHubs(machine);

    private ValueTask ReleaseAsync(PeerId peer, ILinkTransport links)
    {
        lock (_gate)
        {
            if (_isCut)
                return ValueTask.CompletedTask;
            _meshes.Remove((peer, links));
        }

        return links.DisposeAsync();
    }

    private TestHub Reach(Uri hub) => IsOnline ? world.Hubs.FirstOrDefault(known => known.Address == hub) ?? world.Hub : throw Unreachable(hub);

    private SignalingException Unreachable(Uri hub) =>
        new($"{WebSocketSignalingConnector.Describe(hub)} is unreachable, because the test has disconnected machine '{machine.Name}'");
}
