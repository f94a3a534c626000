using PeerPigeon.Actors;
using PeerPigeon.Actors.Compatibility.V030;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>A peer in a test that behaves like a separate process: it can crash, and restart with the same id.</summary>
public sealed class TestPeer
{
    // Links and hub connections have a resolution of one millisecond.
    private static readonly TimeSpan DisconnectDelay = TimeSpan.FromMilliseconds(2);

    private readonly TestWorld _world;
    private readonly MeshOptions _options;

    // Each start replaces these.
    private TestPeerEnvironment _environment = null!;
    private MeshHost _host = null!;

    private bool _hasMaterializer;

    /// <summary>Creates a peer that is not running yet.</summary>
    internal TestPeer(TestWorld world, MeshOptions options, IPeerKey key, TestHub hub)
    {
        _world = world;
        _options = options;
        Key = key;
        Hub = hub;
    }

    /// <summary>The peer's id, which stays the same across restarts.</summary>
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

    /// <summary>The clock for this peer's application. It includes <see cref="ClockOffset"/>, and a crash ends its timers and replaces it.</summary>
    public TimeProvider Time { get; private set; } = null!;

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

    /// <summary>The identity key of all its runs, unless its options give an id.</summary>
    internal IPeerKey Key { get; }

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

    /// <summary>The number of undisposed results of <see cref="TestWorld.Disconnect"/>.</summary>
    internal int Outages { get; set; }

    /// <summary>The earlier version that the peer imitates, from its next start.</summary>
    internal StandIn? StandIn { get; set; }

    private VirtualStateDirectory RequiredState =>
        State ?? throw new InvalidOperationException($"the peer {Id} has no disk; set MeshOptions.StatePath to any text to give it one");

    /// <summary>Starts background work, such as a subscription loop, as a part of this peer's process, so that a crash stops it.</summary>
    /// <returns>A task that completes when the work does, which is never if the peer crashes first.</returns>
    /// <exception cref="InvalidOperationException">The peer is not running.</exception>
    public Task Begin(Func<Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return IsRunning
            ? _world.Begin(() => _environment.Process.Enter(work, static work => work()))
            : throw new InvalidOperationException($"the peer {Id} is not running; call Start first");
    }

    /// <summary>Simulates a crash: the peer sends no goodbye, and its unsent messages are lost.</summary>
    /// <remarks>Its handlers, and the work of <see cref="Begin"/>, never resume from their current <c>await</c>.</remarks>
    /// <param name="isNoticed">True if the hub sees the connection close, as when a process dies. False simulates a power failure, which the hub
    /// detects after a minute or two.</param>
    public void Crash(bool isNoticed = true)
    {
        if (IsRunning)
            CrashTogether(_world, [this], isNoticed);
    }

    /// <summary>Stops the peer as a host does: its running handlers finish within 30 s, it sends a goodbye, and its process ends.</summary>
    public void Leave()
    {
        if (!IsRunning)
            return;
        _world.Run(() => _host.StopAsync(VirtualHosts.ShutdownTimeout));
        Crash();
    }

    /// <summary>Restarts the peer after it has crashed or left. It keeps its id and options.</summary>
    /// <remarks>
    /// If <see cref="MeshOptions.StatePath"/> is set to any text, it also keeps its documents, durable messages, records, encryption keys,
    /// and its saved network and fallback choice on a simulated disk of its own. No file is written.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The peer belongs to a room.</exception>
    public void Start()
    {
        if (Room is not null)
            throw new InvalidOperationException($"the peer {Id} belongs to the room '{Room}'; open that room again instead");
        if (!IsRunning)
            StartProcess();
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
    public override string ToString() => PeerDescription.Of(Mesh, IsRunning);

    /// <summary>Crashes running peers in one instant, as the meshes of one process.</summary>
    internal static void CrashTogether(TestWorld world, TestPeer[] peers, bool isNoticed)
    {
        // Throws before anything has changed if called from an actor or an event handler.
        world.Runtime.RunUntilIdle(maxSteps: 0);
        Array.ForEach(peers, peer => peer._environment.Process.HasEnded = true);
        world.Advance(TimeSpan.Zero);
        Array.ForEach(peers, peer => peer.CutOff(isNoticed));

        // Disconnect the peers before stopping their actors, so that messages sent during shutdown are not delivered.
        world.Advance(DisconnectDelay);
        world.Hosts.Abort([.. peers.Select(peer => peer._host)]);
    }

    /// <summary>Starts a new run of the peer. A room connects after its set-up callback instead.</summary>
    internal void StartProcess()
    {
        TestPeerEnvironment environment = new(_world, this);
        MeshHost host = VirtualHosts.Create(environment, _options, Room);
        Started = _world.Hosts.Start(host);
        _environment = environment;
        _host = host;
        Time = new ProcessTime(_world.Time, environment.Process, () => ClockOffset);
        IsRunning = true;
        if (_options.AutoConnect && Room is null)
            _ = _world.Begin(host.AutoConnectAsync);
    }

    /// <summary>Takes the place of <see cref="Leave"/> for a room, which closes while the world is being driven.</summary>
    internal async Task CloseAsync()
    {
        await _host.StopAsync(VirtualHosts.ShutdownTimeout);
        IsRunning = false;
    }

    private void CutOff(bool isNoticed)
    {
        IsRunning = false;
        State?.Crash();
        _environment.CutConnections(isNoticed);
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
