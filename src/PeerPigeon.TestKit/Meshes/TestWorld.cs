using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>
/// A whole network in a test: a hub and peers as users run them, on the test's thread and in virtual time, with links and a hub that can fail.
/// Nothing happens but while the test lets it: <see cref="Advance"/>, <see cref="WaitUntil"/>, <see cref="Run(Func{Task}, TimeSpan?)"/>.
/// </summary>
/// <example>
/// <code>
/// using var world = new TestWorld(seed: 7);
/// TestPeer anna = world.AddPeer("gaming"), ben = world.AddPeer("gaming");
/// world.WaitUntil(() => anna.Mesh.GetPeers().Count == 1);
/// ben.Crash();
/// world.WaitUntil(() => anna.Mesh.IsUsingGlobalFallback);   // half a minute of virtual time, milliseconds of yours
/// </code>
/// </example>
public sealed class TestWorld : IDisposable
{
    private static readonly Config Quiet = HoconConfig.Parse("akka { loglevel = WARNING, stdout-loglevel = WARNING }");

    private readonly SeededRandom _random;
    private readonly SeededKeys _keys;
    private readonly MeshSystem _meshes;
    private readonly Config _config;
    private readonly HubSettings _hubSettings;
    private readonly bool _ownsSystem;
    private readonly List<TestHub> _hubs = [];
    private readonly List<TestPeer> _peers = [];

    /// <summary>A world with a hub and no peers.</summary>
    /// <param name="seed">Everything that is left to chance follows from it: the same seed gives the same run.</param>
    /// <param name="settings">HOCON over the defaults, for every peer and hub; for example <c>peerpigeon.fallback.delay = 2 s</c>.</param>
    public TestWorld(ulong seed = 0, string settings = "")
        : this(
            ActorSystem.Create("world", HoconConfig.Parse(settings).WithFallback(Quiet).WithFallback(DeterministicRuntime.Config(seed))),
            seed) => _ownsSystem = true;

    /// <summary>
    /// A world beside the actors of a test, for example in the system of a <see cref="DeterministicTestKit"/>. It does not end that system.
    /// </summary>
    /// <param name="system">A deterministic one; its configuration holds for every peer and hub.</param>
    /// <param name="seed">Everything that is left to chance in links, hubs and peers follows from it.</param>
    /// <exception cref="ArgumentException">The system runs on threads.</exception>
    public TestWorld(ActorSystem system, ulong seed = 0)
    {
        ArgumentNullException.ThrowIfNull(system);
        System = system;
        Runtime = DeterministicRuntime.Of(system)
            ?? throw new ArgumentException($"the actor system {system.Name} runs on threads; make it with DeterministicRuntime.Config(seed), or use the one of a DeterministicTestKit", nameof(system));
        _random = new(seed);
        _keys = new(_random.Fork());
        _config = system.Settings.Config.WithFallback(MeshSettings.Reference).WithFallback(HubConfig.Reference);
        _hubSettings = HubSettings.From(_config);
        Links = new(Runtime.TimeProvider, _random.NextUInt64());
        _meshes = new(system);
        Hub = AddHub("hub");
    }

    /// <summary>Where the actors live; a service's own may live there too.</summary>
    public ActorSystem System { get; }

    /// <summary>Runs the actors, step by step where that is needed.</summary>
    public DeterministicRuntime Runtime { get; }

    /// <summary>The virtual clock, for services that take one.</summary>
    public TimeProvider Time => Runtime.TimeProvider;

    /// <summary>The links between peers: their latency and losses (<see cref="InMemoryNetwork.Options"/>), and who cannot reach whom.</summary>
    public InMemoryNetwork Links { get; }

    /// <summary>The first hub.</summary>
    public TestHub Hub { get; }

    /// <summary>Every hub.</summary>
    public IReadOnlyList<TestHub> Hubs => _hubs;

    /// <summary>Every peer, in the order of coming.</summary>
    public IReadOnlyList<TestPeer> Peers => _peers;

    /// <summary>Adds a hub.</summary>
    /// <param name="name">Its host: it listens at <c>ws://name.test:3000/</c>.</param>
    public TestHub AddHub(string name) => AddHub(name, _hubSettings);

    /// <summary>Adds the hub of a member for newcomers. The member is at it from now on, and for as long as both are there.</summary>
    internal TestHub AddHubOf(TestPeer member, string name)
    {
        TestHub hub = AddHub(name, _hubSettings with { IsForNewcomers = true });
        ISignalingConnection line = Run(() => hub.Connections.ConnectAsync(hub.Address, member.Id, CancellationToken.None));
        Run(() => MeshNewcomers.MeetAsync(member.Mesh, line));
        return hub;
    }

    private TestHub AddHub(string name, HubSettings settings)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var address = new Uri(string.Create(CultureInfo.InvariantCulture, $"ws://{name}.test:3000/"));
        if (_hubs.Exists(known => known.Address == address))
            throw new ArgumentException($"there is a hub '{name}' already; give each its own name", nameof(name));
        var hub = new TestHub(address, new(System, settings, _random.Fork, _keys, name), new(Runtime.TimeProvider, _random.NextUInt64()));
        _hubs.Add(hub);
        return hub;
    }

    /// <summary>Starts a peer, which connects to the first hub as soon as time passes.</summary>
    /// <param name="network">Its home network.</param>
    /// <exception cref="ValidationException">That cannot be the name of a network.</exception>
    public TestPeer AddPeer(string network) => AddPeer(mesh => mesh.NetworkName = network);

    /// <summary>Starts a peer, which connects as soon as time passes, unless <see cref="MeshOptions.AutoConnect"/> is off.</summary>
    /// <param name="configure">Fills in its options, as for <c>WithPeerPigeon</c>. Without a
    /// <see cref="MeshOptions.SignalingUrl"/> it goes to the first hub.</param>
    /// <exception cref="ValidationException">An option cannot be used.</exception>
    public TestPeer AddPeer(Action<MeshOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new MeshOptions();
        configure(options);
        options.Validate();
        if (options.StatePath is not null)
            throw new ValidationException("StatePath: a peer in a test keeps nothing on disk; it has the same id when it starts again after a crash");
        TestHub hub = options.SignalingUrl is null ? Hub : _hubs.Find(known => known.Address == options.SignalingUrl)
            ?? throw new ValidationException($"SignalingUrl: no hub of this test is at {options.SignalingUrl}; there are {string.Join(", ", _hubs.Select(known => known.Address))}");
        var peer = new TestPeer(this, options, options.PeerId is null ? _keys.Create() : null, hub);
        _peers.Add(peer);
        return peer;
    }

    /// <summary>Cuts the links between some peers and all others; hubs still reach everybody.</summary>
    /// <param name="some">One side.</param>
    /// <returns>Heals it.</returns>
    public IDisposable Partition(params IReadOnlyCollection<TestPeer> some)
    {
        ArgumentNullException.ThrowIfNull(some);
        return Links.Partition([.. some.Select(peer => peer.Id)], [.. _peers.Except(some).Select(peer => peer.Id)]);
    }

    /// <summary>Lets time pass.</summary>
    public void Advance(TimeSpan by) => Runtime.Advance(by);

    /// <summary>Lets time pass until something is so.</summary>
    /// <param name="isSo">Looked at again and again.</param>
    /// <param name="within">Virtual time that it may take; five minutes if null.</param>
    /// <exception cref="TimeoutException">It did not come true; the message tells where every peer stands.</exception>
    public void WaitUntil(Func<bool> isSo, TimeSpan? within = null)
    {
        TimeSpan most = within ?? TimeSpan.FromMinutes(5);
        if (!Runtime.RunUntil(isSo, most))
            throw new TimeoutException($"it was not so within {most} of virtual time (seed {Runtime.Seed}); the peers:\n{string.Join('\n', _peers)}");
    }

    /// <summary>Runs a service's code until it has ended. What it awaits comes back to this world, and time passes as it needs.</summary>
    /// <param name="work">Awaits the mesh, and delays of <see cref="Time"/>.</param>
    /// <param name="within">Virtual time that it may take; five minutes if null.</param>
    /// <exception cref="TimeoutException">It has not ended.</exception>
    public void Run(Func<Task> work, TimeSpan? within = null) => Runtime.Run(work, within ?? TimeSpan.FromMinutes(5));

    /// <inheritdoc cref="Run(Func{Task}, TimeSpan?)" />
    public T Run<T>(Func<Task<T>> work, TimeSpan? within = null) => Runtime.Run(work, within ?? TimeSpan.FromMinutes(5));

    /// <summary>Begins something that goes on while time passes, as a background service does.</summary>
    /// <returns>Ends when it ends.</returns>
    public Task Begin(Func<Task> work) => Runtime.Begin(work);

    /// <summary>Ends every actor of the world, unless they live in somebody else's system.</summary>
    public void Dispose()
    {
        if (_ownsSystem)
            Runtime.Terminate();
    }

    internal (PeerPigeonMesh Mesh, IActorRef Actor) Begin(TestPeer peer, MeshOptions options, IPeerKey? key, ILinkTransport links)
    {
        var ports = new MeshPorts
        {
            Signaling = new HubsOf(this),
            Links = [links],
            Key = key,
            Cipher = key is null ? null : new([], save: null, _random.Fork()),
            Verifier = _keys,
            NewRandom = _random.Fork,
        };
        (PeerPigeonMesh mesh, _, IActorRef actor) = _meshes.Start(
            options, MeshSettings.Parse(_config, options), peer.Id, peer.Hub.Address, ports, formerIds: [],
            options.IsUnlisted(options.AllowGlobalFallback));
        return (mesh, actor);
    }

    /// <summary>The way to whichever hub a peer names.</summary>
    private sealed class HubsOf(TestWorld world) : ISignalingConnector
    {
        public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop) => Find(hub) is { } found
            ? found.Connections.ConnectAsync(hub, self, stop)
            : Task.FromException<ISignalingConnection>(Missing(hub));

        public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) => Find(hub) is { } found
            ? found.Connections.ListNetworksAsync(hub, stop)
            : Task.FromException<ImmutableArray<NetworkListing>>(Missing(hub));

        private TestHub? Find(Uri address) => world._hubs.Find(hub => hub.Address == address);

        private SignalingException Missing(Uri hub) =>
            new($"nothing listens at {WebSocketSignalingConnector.Describe(hub)}; the hubs of this test are {string.Join(", ", world._hubs.Select(known => known.Address))}");
    }
}
