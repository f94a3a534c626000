using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Internal.Composition.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>A simulated process that opens rooms. Pass its <see cref="Registry"/> to the code under test.</summary>
/// <remarks>
/// Await <c>OpenAsync</c> and <c>DisposeAsync</c> in an actor or inside <see cref="TestWorld.Run(Func{Task}, TimeSpan?)"/>. A room whose options
/// name no hub uses the first one. Each <see cref="MeshOptions.StatePath"/> is a simulated directory of this service.
/// </remarks>
public sealed class TestService : IRoomEnvironment
{
    private readonly TestWorld _world;
    private readonly IServiceProvider? _services;
    private readonly List<TestPeer> _peers = [];
    private readonly Dictionary<string, TestPeer> _directories = new(StringComparer.Ordinal);

    internal TestService(TestWorld world, IServiceProvider? services)
    {
        _world = world;
        _services = services;
        Registry = new(this);
    }

    /// <summary>The registry that a service would get by dependency injection.</summary>
    public MeshRegistry Registry { get; }

    /// <summary>The peers of its rooms, for partitions, outages and disk faults.</summary>
    public IReadOnlyList<TestPeer> Peers => [.. _peers];

    TaskScheduler IRoomEnvironment.Scheduler => _world.Runtime.Tasks;

    IServiceProvider? IRoomEnvironment.Services => _services;

    /// <summary>Ends all rooms without a goodbye. They can then be opened again, with their state. The test's own actors keep running.</summary>
    /// <inheritdoc cref="TestPeer.Crash" path="/param" />
    public void Crash(bool isNoticed = true)
    {
        _world.Runtime.RunUntilIdle();      // lets rooms finish opening
        TestPeer.CrashTogether(_world, [.. _peers.Where(peer => peer.IsRunning)], isNoticed);
    }

    /// <summary>Closes all rooms together, as a stopping host does.</summary>
    public void Leave() => _world.Run(() => Task.WhenAll(Registry.Rooms.Select(room => room.DisposeAsync().AsTask())));

    async Task<IRoomMesh> IRoomEnvironment.StartAsync(string name, MeshOptions options)
    {
        TestPeer? earlier = options.StatePath is null ? null : _directories.GetValueOrDefault(options.StatePath);
        if (earlier is not null && _peers.Contains(earlier))
            throw new IOException($"state directory '{options.StatePath}' is in use by the room '{earlier.Room}'; give each a directory of its own");

        TestPeer peer = _world.AddRoom(name, options, earlier?.State);
        _peers.Add(peer);
        if (options.StatePath is not null)
            _directories[options.StatePath] = peer;

        SimulatedRoom room = new(this, peer);
        await peer.Started;
        return room;
    }

    private sealed class SimulatedRoom(TestService service, TestPeer peer) : IRoomMesh
    {
        public PeerPigeonMesh Mesh => peer.Host.Mesh;

        public MeshPubSub PubSub { get; } = peer.PubSub;

        public ActorSystem System => service._world.System;

        public Task AutoConnectAsync() => peer.Host.AutoConnectAsync();

        public async Task CloseAsync()
        {
            await peer.CloseAsync();
            service._peers.Remove(peer);
            service._world.RemoveRoom(peer);
        }
    }
}
