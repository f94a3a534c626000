using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>A peer in a test that behaves like a separate process: it can crash, and restart.</summary>
public sealed class TestPeer : IProcessMeshes
{
    private readonly TestWorld _world;
    private readonly MeshOptions? _options;      // null if a host starts the mesh

    // Each start replaces these.
    private TestPeerEnvironment _environment = null!;
    private MeshHost _host = null!;

    private bool _hasMaterializer;

    /// <summary>Creates a peer that is not running yet.</summary>
    internal TestPeer(TestWorld world, string name, MeshOptions options, IPeerKey key, TestHub hub)
    {
        _world = world;
        _options = options;
        Key = key;
        Hub = hub;
        Name = name;
        Process = new TestProcess(world, name, this);
    }

    /// <summary>Creates the peer for a mesh of a host, whose process it shares.</summary>
    internal TestPeer(TestWorld world, string name, VirtualMachine machine, IPeerKey key)
    {
        _world = world;
        Machine = machine;
        Key = key;
        Hub = world.Hub;
        Name = name;
        Process = machine.Process;
    }

    /// <summary>Its name in logs and reports: <see cref="MeshOptions.Name"/>, with a number if the world has another of that name.</summary>
    public string Name { get; }

    /// <summary>The peer's id. As in a host, a restart without a <see cref="MeshOptions.StatePath"/> gives it a new one.</summary>
    public PeerId Id => Mesh.PeerId;

    /// <summary>The hub that it connects to, unless <c>ConnectAsync</c> names another one.</summary>
    public TestHub Hub { get; }

    /// <summary>The mesh API that a service would get by dependency injection. A restart replaces it with a new instance.</summary>
    public IPeerPigeonMesh Mesh => _host.Mesh;

    /// <summary>The mediator and the stream stages of <see cref="Mesh"/>. A restart replaces them too.</summary>
    public MeshPubSub PubSub => GetPubSub();

    /// <summary>Whether the peer's simulated process is running.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>How far the peer's wall clock is ahead, or behind if negative. A change applies at once, and does not affect timers.</summary>
    public TimeSpan ClockOffset { get; set; }

    /// <summary>The clock for the application. It includes <see cref="ClockOffset"/>, and a crash ends its timers and replaces it.</summary>
    public TimeProvider Time => Process.Application.Time;

    /// <summary>Whether the simulated disk refuses documents, durable messages and roster changes.</summary>
    /// <exception cref="InvalidOperationException">The peer has no <see cref="MeshOptions.StatePath"/>.</exception>
    public bool IsDiskFull
    {
        get => RequiredState.IsFull;
        set => RequiredState.IsFull = value;
    }

    /// <summary>The approximate size of the documents, durable messages and roster on the simulated disk.</summary>
    /// <exception cref="InvalidOperationException">The peer has no <see cref="MeshOptions.StatePath"/>.</exception>
    public long DiskBytes => RequiredState.Bytes;

    /// <summary>The number of rows that documents and durable messages take on the simulated disk, including their history.</summary>
    /// <exception cref="InvalidOperationException">The peer has no <see cref="MeshOptions.StatePath"/>.</exception>
    public int DiskRows => RequiredState.Disk.Rows;

    /// <summary>The name of its room; null for a peer that was added to the world directly.</summary>
    internal string? Room { get; init; }

    /// <summary>Null unless it belongs to a <see cref="TestHost"/>.</summary>
    internal VirtualMachine? Machine { get; }

    /// <summary>The identity key of its current or latest run, unless its options give an id.</summary>
    internal IPeerKey Key { get; private set; }

    /// <summary>The life cycle of its current or latest run.</summary>
    internal MeshHost Host => _host;

    /// <summary>Completes when that run has started.</summary>
    internal Task Started { get; private set; } = Task.CompletedTask;

    /// <summary>The name of the peer's LAN.</summary>
    internal string Lan { get; init; } = "lan";

    /// <summary>Whether the peer is given the address of <see cref="Hub"/>.</summary>
    internal bool UsesHub { get; init; } = true;

    /// <summary>The simulated state directory; null without <see cref="MeshOptions.StatePath"/>.</summary>
    internal VirtualStateDirectory? State { get; init; }

    /// <summary>The number of undisposed results of <see cref="BeginOutage"/>.</summary>
    internal int Outages { get; set; }

    internal TestProcess Process { get; }

    /// <summary>The process that the faults of a scenario hit: its own, or that of the service whose room it is.</summary>
    internal TestProcess Owner
    {
        get => field ?? Process;
        init;
    }

    /// <summary>What a pause has to hold back.</summary>
    internal IEnumerable<RuntimeTaskScheduler> Schedulers => [_environment.Process, Process.Application.Process];

    IReadOnlyList<TestPeer> IProcessMeshes.Peers => [this];

    private VirtualStateDirectory RequiredState =>
        State ?? throw new InvalidOperationException($"the peer {Id} has no disk; set MeshOptions.StatePath to any text to give it one");

    /// <summary>Runs the application's start now, and again at each restart. Register handlers and create actors in it.</summary>
    /// <remarks>
    /// It runs inside the world, before the peer connects. The actors that it creates belong to this peer's process. After a crash, other actors
    /// that watch them get no <c>Terminated</c>.
    /// </remarks>
    /// <returns>This peer.</returns>
    public TestPeer OnStart(Action<TestPeer> start)
    {
        ArgumentNullException.ThrowIfNull(start);
        Process.OnStart(() => start(this));
        return this;
    }

    /// <summary>Begins asynchronous work now, and again at each restart, as <c>Begin</c> does. It may run for as long as the process.</summary>
    /// <returns>This peer.</returns>
    public TestPeer OnStart(Func<TestPeer, Task> start)
    {
        ArgumentNullException.ThrowIfNull(start);
        Process.OnStart(() => start(this));
        return this;
    }

    /// <summary>Creates an actor in this process. A crash ends it and its children without <c>PostStop</c>; a clean stop stops it first.</summary>
    /// <param name="props">The actor.</param>
    /// <param name="name">Unique in this process. All processes share one actor system, so its path is <c>/user/{name}@{process}</c>.</param>
    /// <exception cref="InvalidOperationException">The process is not running.</exception>
    public IActorRef ActorOf(Props props, string? name = null) => Process.ActorOf(props, name);

    /// <summary>Starts background work, such as a subscription loop, as a part of this process, so that a crash stops it.</summary>
    /// <returns>
    /// A task that completes when the work does, which is never after a crash. If it fails and no code observes that, disposing the world throws.
    /// </returns>
    /// <exception cref="InvalidOperationException">The process is not running.</exception>
    public Task Begin(Func<Task> work) => Process.Begin(work);

    /// <summary>Simulates a crash: the peer sends no goodbye, and its unsent messages are lost.</summary>
    /// <remarks>
    /// Its actors, its handlers and the work of <see cref="Begin"/> never run again. An actor or a handler may crash its own peer: it then runs on
    /// to its next <c>await</c> or return, but nothing that it sends or stores through the mesh has an effect.
    /// </remarks>
    /// <param name="isNoticed">True if the hub sees the connection close, as when a process dies. False simulates a power failure, which the hub
    /// detects after a minute or two.</param>
    public void Crash(bool isNoticed = true) => Process.Crash(isNoticed);

    /// <summary>Stops the peer as a host does: its running handlers finish within 30 s, its actors stop, and it sends a goodbye.</summary>
    /// <remarks>Inside the world, the call only begins the stop.</remarks>
    public void Leave() => _ = Process.Leave();

    /// <summary>Suspends the process, as a debugger or a long garbage collection does. Its links stay open, and messages wait for it.</summary>
    /// <returns>A handle that resumes the process when disposed.</returns>
    public IDisposable Pause() => Process.Pause();

    /// <summary>Restarts the peer after it has crashed or left. It keeps its options, and runs its start callbacks.</summary>
    /// <remarks>
    /// If <see cref="MeshOptions.StatePath"/> is set to any text, it also keeps its id, documents, durable messages, records, encryption
    /// keys, and its saved network and fallback choice on a simulated disk of its own. No file is written.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The peer belongs to a room or a host.</exception>
    public void Start()
    {
        if (Machine is not null)
            throw new InvalidOperationException($"the peer {Id} belongs to the host '{Process.Name}'; start that host instead");
        if (Room is not null)
            throw new InvalidOperationException($"the peer {Id} belongs to the room '{Room}'; open that room again instead");
        Process.Start();
    }

    /// <summary>Takes a backup of the documents, durable messages, roster and saved choices on the simulated disk.</summary>
    /// <remarks>A restore leaves the records unchanged, and gives the peer a new encryption key, as an old backup would.</remarks>
    /// <returns>An action that crashes the peer if it is running, and restores the backup. Call <see cref="Start"/> afterwards.</returns>
    /// <exception cref="InvalidOperationException">The peer has no <see cref="MeshOptions.StatePath"/>.</exception>
    public Action BackUp()
    {
        Action restore = RequiredState.BackUp();
        return () =>
        {
            Crash();
            restore();
        };
    }

    /// <inheritdoc />
    public override string ToString() => $"{Name}, {PeerDescription.Of(Mesh, IsRunning)}";

    // A room connects after its set-up callback instead.
    void IProcessMeshes.Start()
    {
        bool losesKey = _host is not null && State is null;
        if (losesKey)
            Key = _world.NewKey();
        CreateMesh(environment => VirtualHosts.Create(environment, _options!, Room));
        Started = _world.Hosts.Start(_host!);
        IsRunning = true;
        if (losesKey)
            _world.OnIdsChanged();
        if (_options!.AutoConnect && Room is null)
            _ = _world.Runtime.Within(_world.Runtime.Tasks, _host!.AutoConnectAsync);
    }

    Task IProcessMeshes.StopAsync() => _host.StopAsync(VirtualHosts.ShutdownTimeout);

    /// <summary>Creates the mesh that its host is about to start.</summary>
    internal void CreateHostedMesh(PeerOptions options)
    {
        CreateMesh(environment => MeshHost.CreateIn(environment, options, Room));
        IsRunning = true;
    }

    /// <inheritdoc cref="TestWorld.Disconnect" />
    internal IDisposable BeginOutage()
    {
        Outages++;
        foreach (TestHub hub in _world.Hubs)
            hub.Connections.Cut(Id);
        IDisposable partition = _world.FollowIds(() => [Id], _world.Links.Partition);
        return new Cleanup(() =>
        {
            Outages--;
            partition.Dispose();
        });
    }

    /// <summary>The first step of a crash: the application's code stops running.</summary>
    internal void Halt()
    {
        _environment.Messages?.Stop();
        _environment.Process.End();
        Process.Application.End();
    }

    /// <summary>Takes the place of <see cref="Leave"/> for a room, which closes while the world is being driven.</summary>
    internal async Task CloseAsync()
    {
        Process.Application.IsStopping = true;
        await _host.StopAsync(VirtualHosts.ShutdownTimeout);
        OnClosed();
    }

    internal void OnClosed()
    {
        if (IsRunning)
            _environment.Messages?.Stop();
        IsRunning = false;
    }

    /// <summary>The second step of a crash: the disk and the network are gone.</summary>
    internal void CutOff(bool isNoticed)
    {
        IsRunning = false;
        State?.Crash();
        _environment.CutConnections(isNoticed);

        // The host's services watch this end, and what it starts there must belong to the dead process.
        if (Machine is not null)
            _world.Runtime.Within(_environment.Process, _host.Mesh.View.Ending.End);
    }

    private void CreateMesh(Func<TestPeerEnvironment, MeshHost> create)
    {
        TestPeerEnvironment environment = new(_world, this);
        _host = create(environment);
        _environment = environment;
        _world.Names.Assign(Id, Name);
        environment.Messages?.Watch(_host.Mesh);
    }

    private MeshPubSub GetPubSub()
    {
        if (!_hasMaterializer)
        {
            _world.StartMaterializer();
            _hasMaterializer = !_world.Runtime.Thread.IsDriving;
        }

        return _host.PubSub!;
    }
}
