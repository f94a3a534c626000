using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Streams;
using Microsoft.Extensions.Hosting;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Core;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>
/// A complete network in a test: the production hub and peers, running on the test's thread in virtual time, with fault injection for links and hubs.
/// It only runs while the test drives it with <see cref="Advance"/>, <see cref="WaitUntil"/> or <see cref="Run(Func{Task}, TimeSpan?)"/>.
/// </summary>
/// <remarks>A <see cref="RealTimeWorld"/> runs code that needs real threads, sockets or files. With <c>akka.loglevel</c> and
/// <c>akka.stdout-loglevel</c> at <c>INFO</c>, the log also shows the faults.</remarks>
/// <example>
/// <code>
/// using var world = new TestWorld(seed: 7);
/// TestPeer anna = world.AddPeer("gaming"), ben = world.AddPeer("gaming");
/// world.WaitUntil(() => anna.Mesh.GetPeers().Count == 1);
/// ben.Crash();
/// world.WaitUntil(() => anna.Mesh.IsUsingGlobalFallback);   // half a minute of virtual time, milliseconds of real time
/// </code>
/// </example>
public sealed class TestWorld : IDisposable
{
    private static readonly Config Quiet = HoconConfig.Parse("akka { loglevel = WARNING, stdout-loglevel = WARNING }");

    private readonly SeededRandom _random;
    private readonly SeededKeys _keys;
    private readonly HubSettings _hubSettings;
    private readonly bool _ownsSystem;
    private readonly List<TestHub> _hubs = [];
    private readonly List<TestPeer> _peers = [];
    private readonly List<TestProcess> _processes = [];
    private readonly List<TestDatabase> _databases = [];
    private readonly List<string> _faults = [];
    private readonly ILoggingAdapter _log;
    private readonly TestService _defaultService;
    private readonly Dictionary<string, MemoryLan> _segments = new(StringComparer.Ordinal);

    /// <summary>Creates a world with one hub and no peers.</summary>
    /// <param name="seed">Determines all random choices: the same seed produces the same run.</param>
    /// <param name="settings">HOCON that overrides the defaults of every peer and hub, for example <c>peerpigeon.fallback.delay = 2 s</c>.</param>
    public TestWorld(ulong seed = 0, string settings = "")
        : this(
            ActorSystem.Create("world", HoconConfig.Parse(settings).WithFallback(Quiet).WithFallback(DeterministicRuntime.Config(seed))),
            seed) => _ownsSystem = true;

    /// <summary>
    /// Creates a world in an existing actor system, such as that of a <c>DeterministicTestKit</c>. Disposing the world does not terminate that
    /// system.
    /// </summary>
    /// <param name="system">A deterministic actor system. Its configuration applies to every peer and hub.</param>
    /// <param name="seed">
    /// Determines all random choices of links, hubs and peers, and also the order of the actors if the system has no seed. With 0, the world takes
    /// the seed of the system.
    /// </param>
    /// <exception cref="ArgumentException">The actor system is not deterministic.</exception>
    public TestWorld(ActorSystem system, ulong seed = 0)
    {
        ArgumentNullException.ThrowIfNull(system);
        System = system;
        Runtime = DeterministicRuntime.Of(system)
            ?? throw new ArgumentException(
                $"the actor system {system.Name} is not deterministic; create it with DeterministicRuntime.Config(seed), "
                + "or use DeterministicTestKit.Sys",
                nameof(system));
        if (Runtime.Seed == 0 && seed != 0)
            Runtime.Reseed(seed);
        Seed = seed == 0 ? Runtime.Seed : seed;
        Runtime.NamePeers = Names.Replace;
        Runtime.DescribeWorld = Describe;
        _log = Logging.GetLogger(system, nameof(TestWorld));
        UnknownSettings.Warn(system);
        _random = new(Seed);
        _keys = new(_random.Fork());
        _hubSettings = HubSettings.From(system.Settings.Config.WithFallback(HubConfig.Reference));
        Links = new(Runtime.TimeProvider, _random.NextUInt64());
        Hosts = new VirtualHosts(system);
        Hub = AddHub("hub");
        _defaultService = new TestService(this, "test", services: null);
        SystemMeshes.Of(system).Registry = _defaultService.Registry;
    }

    /// <summary>The seed that replays this world.</summary>
    public ulong Seed { get; }

    /// <summary>The actor system of the hubs and peers. The service under test may create its own actors in it.</summary>
    public ActorSystem System { get; }

    /// <summary>The runtime that drives the actors, for tests that need single steps.</summary>
    public DeterministicRuntime Runtime { get; }

    /// <summary>The virtual clock, for services that take a time provider.</summary>
    public TimeProvider Time => Runtime.TimeProvider;

    /// <summary>The links between peers, with their latency and loss (<see cref="InMemoryNetwork.Options"/>) and partitions.</summary>
    public InMemoryNetwork Links { get; }

    /// <summary>The first hub.</summary>
    public TestHub Hub { get; }

    /// <summary>All hubs, in the order in which they were added.</summary>
    public IReadOnlyList<TestHub> Hubs => _hubs;

    /// <summary>All peers, in the order in which they were added. A room is one of them until it closes.</summary>
    public IReadOnlyList<TestPeer> Peers => _peers;

    /// <summary>Adds a hub.</summary>
    /// <param name="name">The host name: the hub listens at <c>ws://name.test:3000/</c>.</param>
    public TestHub AddHub(string name) => AddHub(name, _hubSettings);

    /// <summary>Adds a newcomer hub that a member hosts. The member stays connected to it for as long as both are running.</summary>
    internal TestHub AddHubOf(TestPeer member, string name)
    {
        TestHub hub = AddHub(name, _hubSettings with { IsForNewcomers = true });
        ISignalingConnection connection = Run(() => hub.Connections.ConnectAsync(hub.Address, member.Id, CancellationToken.None));
        Run(() => MeshNewcomers.MeetAsync(member.Mesh, connection));
        return hub;
    }

    private TestHub AddHub(string name, HubSettings settings)
    {
        Uri address = TestHub.NewAddress(name, _hubs);
        HubProcess process = new(System, settings, _random.Fork, _keys, name);
        TestHub hub = new(address, process, new InMemorySignaling(Runtime.TimeProvider, _random.NextUInt64()));
        hub.Changed += change => Note(hub.Name, change);
        _hubs.Add(hub);
        return hub;
    }

    /// <summary>Starts a peer, which connects to the first hub as soon as time passes.</summary>
    /// <param name="network">Its home network.</param>
    /// <exception cref="ValidationException">The network name is invalid.</exception>
    public TestPeer AddPeer(string network) => AddPeer(mesh => mesh.NetworkName = network);

    /// <summary>Starts a peer, which connects as soon as time passes, unless <see cref="MeshOptions.AutoConnect"/> is off.</summary>
    /// <param name="configure">Sets the peer's options, as for <c>WithPeerPigeon</c>. If they name no hub, the peer uses the first one.</param>
    /// <exception cref="ValidationException">An option is invalid or not supported in a test.</exception>
    public TestPeer AddPeer(Action<MeshOptions> configure) => AddPeerInLan("lan", configure);

    /// <summary>Like <see cref="AddPeer(Action{MeshOptions})"/>, for a world with several LANs.</summary>
    /// <param name="lan">
    /// The name of the peer's LAN. Peers with <see cref="MeshOptions.LanDiscovery"/> find those in the same one, also while the hub is stopped.
    /// Peers that are added without a name are in <c>lan</c>.
    /// </param>
    /// <param name="configure">Sets the peer's options.</param>
    /// <param name="usesHub">False for a peer that has no hub URL, and relies on LAN discovery.</param>
    public TestPeer AddPeerInLan(string lan, Action<MeshOptions> configure, bool usesHub = true) => Add(lan, configure, usesHub, recoveryKey: null);

    /// <summary>Creates a managed network, and starts its first admin. Add members with <see cref="MeshOptions.Invitation"/>.</summary>
    /// <param name="configure">Sets the options of <see cref="MeshRoster.CreateNetwork"/>. The hub is optional.</param>
    /// <exception cref="ValidationException">An option is missing or invalid.</exception>
    public TestPeer AddFirstAdmin(Action<MeshOptions> configure) => Add("lan", configure, usesHub: true, RecoveryKey);

    /// <summary>Adds a simulated process that opens rooms at run time.</summary>
    /// <remarks>A host's default options for rooms do not apply to it. To test those, use <c>AddHost</c>.</remarks>
    /// <param name="services">The services for the scoped handlers of its rooms.</param>
    public TestService AddService(IServiceProvider? services = null) => AddNamedService("service", services);

    /// <summary>Like <see cref="AddService"/>, with a name for logs and reports.</summary>
    /// <param name="name">It gets a number if the world has another process of that name.</param>
    /// <param name="services">The services for the scoped handlers of its rooms.</param>
    public TestService AddNamedService(string name, IServiceProvider? services = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        StartMaterializer();
        TestService service = new(this, Names.Reserve(name), services);
        _processes.Add(service.Process);
        return service;
    }

    /// <summary>Starts a .NET host with your own registrations: hosted services, meshes, rooms, actors, the outbox and the inbox.</summary>
    /// <remarks>Time advances until the host has started. An exception of its start is passed on.</remarks>
    /// <param name="name">Its name in logs and reports. It gets a number if the world has another process of that name.</param>
    /// <param name="configure">Runs now, and again at each restart. The builder has no configuration; its content root is the test's folder.</param>
    public TestHost AddHost(string name, Action<HostApplicationBuilder> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(configure);
        TestHost host = new(this, Names.Reserve(name), configure);
        _processes.Add(host.Process);
        host.WaitForStart();
        return host;
    }

    /// <summary>Adds an empty SQLite database, which outlasts every crash. Disposing the world deletes it.</summary>
    public TestDatabase AddDatabase()
    {
        _databases.Add(new TestDatabase(Runtime));
        return _databases[^1];
    }

    /// <summary>Raised before a new room connects, or a peer that has restarted with a new id.</summary>
    private event Action? IdsChanged;

    /// <summary>The peers, services and hosts that the test has added.</summary>
    internal IReadOnlyList<TestProcess> Processes => _processes;

    internal bool HasDatabase => _databases.Count > 0;

    internal PeerNames Names { get; } = new();

    /// <summary>Null unless a scenario records what happens.</summary>
    internal RunJournal? Journal { get; set; }

    /// <summary>The recovery key of this world's managed networks.</summary>
    internal IPeerKey RecoveryKey => field ??= _keys.Create();

    internal ISignatureVerifier Verifier => _keys;

    /// <summary>Starts and crashes the meshes of all peers.</summary>
    internal VirtualHosts Hosts { get; }

    internal Random NewRandom() => _random.Fork();

    internal IPeerKey NewKey() => _keys.Create();

    private TestPeer Add(string lan, Action<MeshOptions> configure, bool usesHub, IPeerKey? recoveryKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(lan);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new MeshOptions();
        configure(options);
        options.Validate();
        TestHub hub = HubOf(options);
        IPeerKey key = _keys.Create();
        VirtualStateDirectory? state = CreateState(options.StatePath, key);
        if (recoveryKey is not null)
        {
            options.SignalingUrl = hub.Address;
            options.RequireManagedNetwork = true;
            ManagedSetup.ValidateFounder(options.Freeze());
            ManagedSetup.Create(options.Freeze(), state!.Roster, (key, recoveryKey, _keys), NewRandom(), Time.GetUtcNow());
        }

        TestPeer peer = Start(new TestPeer(this, Names.Reserve(options.Name ?? "peer"), options, key, hub)
        {
            State = state,
            Lan = lan,
            UsesHub = usesHub,
        });
        _processes.Add(peer.Process);
        return peer;
    }

    /// <summary>Starts the peer of a room, without connecting it.</summary>
    /// <param name="name">The name of the room.</param>
    /// <param name="state">The state directory that an earlier room has left at its path, if any.</param>
    internal TestPeer AddRoom(TestService service, string name, MeshOptions options, VirtualStateDirectory? state)
    {
        IPeerKey key = state?.Key ?? _keys.Create();
        string label = service == _defaultService ? name : $"{service.Name}/{name}";
        return Start(new TestPeer(this, label, options, key, HubOf(options))
        {
            State = state ?? CreateState(options.StatePath, key),
            Room = name,
            Owner = service.Process,
            ClockOffset = service.ClockOffset,
        });
    }

    /// <summary>Creates the peer of a mesh that a host is about to start.</summary>
    /// <param name="state">The state directory that an earlier mesh has left at its path, if any.</param>
    internal TestPeer AddHostedPeer(VirtualMachine machine, PeerOptions options, string? room, VirtualStateDirectory? state)
    {
        IPeerKey key = state?.Key ?? _keys.Create();
        TestProcess host = machine.Process;
        TestPeer peer = new(this, room is null ? host.Name : $"{host.Name}/{room}", machine, key)
        {
            State = state ?? CreateState(options.StatePath, key),
            Room = room,
            ClockOffset = host.Meshes.ClockOffset,
        };
        peer.CreateHostedMesh(options);
        _peers.Add(peer);
        return peer;
    }

    internal void OnIdsChanged() => IdsChanged?.Invoke();

    /// <summary>Keeps a fault of links, which know only ids, on peers whose ids change. No frame passes between its end and its repetition.</summary>
    internal IDisposable FollowIds(Func<IEnumerable<PeerId>> findIds, Func<PeerId[], IDisposable> inject)
    {
        PeerId[] ids = [.. findIds()];
        IDisposable rule = inject(ids);
        IdsChanged += Update;
        return new Cleanup(() =>
        {
            IdsChanged -= Update;
            rule.Dispose();
        });

        void Update()
        {
            if (ids.SequenceEqual(findIds()))
                return;
            rule.Dispose();
            ids = [.. findIds()];
            rule = inject(ids);
        }
    }

    private TestPeer Start(TestPeer peer)
    {
        peer.Process.StartNow();
        _peers.Add(peer);
        return peer;
    }

    private VirtualStateDirectory? CreateState(string? path, IPeerKey key)
    {
        if (path is null)
            return null;
        VirtualDisk disk = new(Time.GetUtcNow, (delay, action) => System.Scheduler.Advanced.ScheduleOnce(delay, action));
        return new VirtualStateDirectory(key, disk);
    }

    internal void RemoveRoom(TestPeer peer) => _peers.Remove(peer);

    // Running a stream blocks its thread until the materializer's actor has started, and a world has only one thread.
    internal void StartMaterializer()
    {
        _ = System.Materializer();
        if (!Runtime.Thread.IsDriving)
            Runtime.RunUntilIdle();
    }

    internal TestHub? FindHub(Uri address) => _hubs.Find(hub => hub.Address == address);

    /// <summary>The addresses of all hubs, for error messages.</summary>
    internal string ListHubs() => string.Join(", ", _hubs.Select(hub => hub.Address));

    // SignalingUrls may list hubs that the test does not have. They behave like hubs that are down.
    private TestHub HubOf(MeshOptions options)
    {
        if (options.SignalingUrl is { } url && FindHub(url) is null)
            throw new ValidationException($"SignalingUrl: this test has no hub at {url}; use one of {ListHubs()}");
        return options.Freeze().Hubs.Select(FindHub).FirstOrDefault(hub => hub is not null) ?? Hub;
    }

    /// <summary>Cuts the links between the given peers and all others, also those added later. Hub connections are not affected.</summary>
    /// <param name="some">The peers on one side of the partition.</param>
    /// <returns>A handle that heals the partition when disposed.</returns>
    public IDisposable Partition(params IReadOnlyCollection<TestPeer> some)
    {
        ArgumentNullException.ThrowIfNull(some);
        return Track(NamesOf(some), "is cut off from the other peers", FollowIds(() => some.Select(peer => peer.Id), Links.Partition));
    }

    /// <summary>Drops what the given peers send to all others, until their links time out. The other direction and the hubs stay open.</summary>
    /// <param name="senders">The peers whose traffic is lost.</param>
    /// <returns>A handle that heals the partition when disposed.</returns>
    public IDisposable PartitionOneWay(params IReadOnlyCollection<TestPeer> senders)
    {
        ArgumentNullException.ThrowIfNull(senders);
        return Track(NamesOf(senders), "cannot send to the other peers", FollowIds(() => senders.Select(peer => peer.Id), Links.PartitionOneWay));
    }

    /// <summary>Simulates an outage of a peer's line: it reaches neither a hub nor another peer, also after a restart.</summary>
    /// <returns>A handle that ends the outage when disposed.</returns>
    public IDisposable Disconnect(TestPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        return Track(peer.Name, "is offline", peer.BeginOutage());
    }

    /// <summary>Advances virtual time.</summary>
    public void Advance(TimeSpan by) => Runtime.Advance(by);

    /// <summary>Advances virtual time until a condition holds.</summary>
    /// <param name="isSo">The condition, which is evaluated before each step.</param>
    /// <param name="within">The timeout in virtual time; five minutes if null.</param>
    /// <exception cref="TimeoutException">The condition did not become true. The message lists the state of every peer.</exception>
    public void WaitUntil(Func<bool> isSo, TimeSpan? within = null)
    {
        TimeSpan timeout = within ?? TimeSpan.FromMinutes(5);
        bool isMet = Runtime.RunUntil(isSo, timeout);
        if (!isMet)
        {
            string seeds = Seed == Runtime.Seed ? $"seed {Seed}" : $"seed {Seed}, in an actor system with the seed {Runtime.Seed}";
            throw Runtime.TimedOut($"the condition was not met within {timeout} of virtual time ({seeds})");
        }
    }

    /// <summary>Runs asynchronous code to completion. Its continuations run in this world, and virtual time advances as needed.</summary>
    /// <param name="work">May await calls of the mesh and delays that use <see cref="Time"/>.</param>
    /// <param name="within">The timeout in virtual time; five minutes if null.</param>
    /// <exception cref="TimeoutException">The work did not complete in time.</exception>
    public void Run(Func<Task> work, TimeSpan? within = null) => Runtime.Run(work, within ?? TimeSpan.FromMinutes(5));

    /// <inheritdoc cref="Run(Func{Task}, TimeSpan?)" />
    public T Run<T>(Func<Task<T>> work, TimeSpan? within = null) => Runtime.Run(work, within ?? TimeSpan.FromMinutes(5));

    /// <summary>Starts background work that makes progress whenever the world is driven. See also <see cref="TestPeer.Begin"/>.</summary>
    /// <returns>A task that completes when the work does. If it fails and no code observes that, <see cref="Dispose"/> throws.</returns>
    public Task Begin(Func<Task> work) => Runtime.Begin(work);

    /// <inheritdoc cref="DeterministicRuntime.AllowException{TException}" />
    public void AllowException<TException>()
        where TException : Exception => Runtime.AllowException<TException>();

    /// <summary>Terminates the actor system, unless it was passed to the constructor.</summary>
    /// <exception cref="InvalidOperationException">An actor, a handler or background work has failed, and no code has observed that.</exception>
    public void Dispose()
    {
        using IDisposable databases = Cleanup.Of(_databases.Select(database => new Cleanup(database.Delete)));

        // The actor systems of hosts do not end with that of the world.
        foreach (TestProcess host in _processes.Where(process => process.Meshes is TestHost && !Runtime.Thread.HasFailed))
            host.Crash(isNoticed: true);
        if (_ownsSystem)
            Runtime.Terminate();
        else if (Runtime.TakeFailure() is { } unobserved)
            throw unobserved;
    }

    /// <summary>Logs what the test does to a process or a hub.</summary>
    internal void Note(string subject, string change)
    {
        _log.Info("{Subject} {Change}", subject, change);
        Journal?.Add(JournalKind.Fault, subject, change);
    }

    /// <summary>Lists a fault in logs and timeouts until the returned handle ends it.</summary>
    internal IDisposable Track(string subject, string state, IDisposable fault)
    {
        string description = $"{subject} {state}";
        _faults.Add(description);
        Note(subject, state);
        return new Cleanup(() =>
        {
            fault.Dispose();
            _faults.Remove(description);
            Note(subject, $"has recovered (it {state})");
        });
    }

    /// <summary>The LAN of this name.</summary>
    internal MemoryLan Segment(string name)
    {
        if (!_segments.ContainsKey(name))
            _segments.Add(name, new MemoryLan(Links));
        return _segments[name];
    }

    private static string NamesOf(IEnumerable<TestPeer> peers) => string.Join(" + ", peers.Select(peer => peer.Name));

    private string Describe()
    {
        string[] faults = [.. _faults, .. _hubs.Where(hub => !hub.IsUp).Select(hub => $"{hub.Name} is down")];
        string peers = $"; at {VirtualTimeLogger.FormatTime(Runtime.Elapsed)}, the peers:\n{string.Join('\n', _peers)}";
        return faults.Length == 0 ? peers : $"{peers}\nthe active faults:\n{string.Join('\n', faults)}";
    }
}
