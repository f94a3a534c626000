using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.TestKit;

/// <summary>A simulated process that opens rooms. Pass its <see cref="Registry"/> to the code under test.</summary>
/// <remarks>
/// Await <c>OpenAsync</c> and <c>DisposeAsync</c> in an actor, in <see cref="Begin"/> or inside <see cref="TestWorld.Run(Func{Task}, TimeSpan?)"/>.
/// A room whose options name no hub uses the first one. Each <see cref="MeshOptions.StatePath"/> is a simulated directory of this service.
/// </remarks>
public sealed class TestService : IRoomEnvironment, IProcessMeshes
{
    private readonly TestWorld _world;
    private readonly IServiceProvider? _services;
    private readonly List<TestPeer> _peers = [];
    private readonly StateDirectories _directories = new();

    internal TestService(TestWorld world, string name, IServiceProvider? services)
    {
        _world = world;
        _services = services;
        Registry = new(this);
        Process = new TestProcess(world, name, this);
        Process.StartNow();
    }

    /// <summary>Its name in logs and reports, which is unique in the world.</summary>
    public string Name => Process.Name;

    /// <summary>The registry that a service would get by dependency injection.</summary>
    public MeshRegistry Registry { get; }

    /// <summary>The peers of its rooms, for partitions, outages and disk faults.</summary>
    public IReadOnlyList<TestPeer> Peers => [.. _peers];

    /// <summary>False from <see cref="Crash"/> or <see cref="Leave"/> until <see cref="Start"/>.</summary>
    public bool IsRunning => Process.IsRunning;

    /// <inheritdoc cref="TestPeer.Time" />
    public TimeProvider Time => Process.Application.Time;

    /// <summary>How far the wall clock of the service and of its rooms is ahead, or behind if negative.</summary>
    public TimeSpan ClockOffset
    {
        get;
        set
        {
            field = value;
            _peers.ForEach(peer => peer.ClockOffset = value);
        }
    }

    internal TestProcess Process { get; }

    TaskScheduler IRoomEnvironment.Scheduler => _world.Runtime.Tasks;

    IServiceProvider? IRoomEnvironment.Services => _services;

    /// <summary>Runs the application's start now, and again at each <see cref="Start"/>. Open rooms and create actors in it.</summary>
    /// <returns>This service.</returns>
    public TestService OnStart(Action<TestService> start)
    {
        ArgumentNullException.ThrowIfNull(start);
        Process.OnStart(() => start(this));
        return this;
    }

    /// <inheritdoc cref="TestPeer.OnStart(Func{TestPeer, Task})" path="/summary" />
    /// <returns>This service.</returns>
    public TestService OnStart(Func<TestService, Task> start)
    {
        ArgumentNullException.ThrowIfNull(start);
        Process.OnStart(() => start(this));
        return this;
    }

    /// <inheritdoc cref="TestPeer.ActorOf" />
    public IActorRef ActorOf(Props props, string? name = null) => Process.ActorOf(props, name);

    /// <inheritdoc cref="TestPeer.Begin" />
    public Task Begin(Func<Task> work) => Process.Begin(work);

    /// <summary>Ends all rooms without a goodbye, and the service's own actors and work. The rooms can be opened again, with their state.</summary>
    /// <inheritdoc cref="TestPeer.Crash" path="/param" />
    public void Crash(bool isNoticed = true)
    {
        if (!_world.Runtime.Thread.IsInside)
            _world.Runtime.RunUntilIdle();      // lets rooms finish opening
        Process.Crash(isNoticed);
    }

    /// <summary>Stops the service's own actors, and then closes all rooms together, as a stopping host does.</summary>
    public void Leave() => _ = Process.Leave();

    /// <summary>Restarts the service after it has crashed or left, and runs its start callbacks.</summary>
    public void Start() => Process.Start();

    /// <inheritdoc cref="TestPeer.Pause" />
    public IDisposable Pause() => Process.Pause();

    void IProcessMeshes.Start()
    {
        // The application opens its rooms itself.
    }

    async Task IProcessMeshes.StopAsync()
    {
        foreach (Task closed in Registry.Rooms.Select(room => room.DisposeAsync().AsTask()).ToArray())
            await closed;
    }

    async Task<MeshHost> IRoomEnvironment.StartAsync(string name, PeerOptions options)
    {
        TestPeer peer = _world.AddRoom(this, name, options.ToMeshOptions(), _directories.Find(options.StatePath, _peers));
        _peers.Add(peer);
        _directories.Assign(options.StatePath, peer);
        _world.OnIdsChanged();

        MeshHost mesh = peer.Host;
        await peer.Started;
        return mesh;
    }

    async Task IRoomEnvironment.CloseAsync(string name, MeshHost mesh)
    {
        TestPeer peer = _peers.Single(one => one.Host == mesh);
        await peer.CloseAsync();
        _peers.Remove(peer);
        _world.RemoveRoom(peer);
    }

    bool IRoomEnvironment.DeleteState(string name, PeerOptions options) => _directories.Delete(options.StatePath, _peers);
}
