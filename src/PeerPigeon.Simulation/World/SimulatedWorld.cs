using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// A deterministic simulation of hubs and peers in one actor system, on one thread and in virtual time. Large runs put the peers in parallel shards.
/// The simulated links carry bytes, not objects.
/// </summary>
/// <remarks>Hubs and peers run the production code. Only sockets, clock, disk, randomness and keys are replaced.</remarks>
public sealed partial class SimulatedWorld : IDisposable
{
    private static readonly Config Quiet = HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }");

    private readonly ActorSystem _system;
    private readonly PeerHost _host;
    private readonly ShardScheduler? _shards;
    private readonly SeededKeys _keys;
    private readonly SeededRandom _random;
    private readonly SeededRandom _losses;
    private readonly HubSettings _hubSettings;
    private readonly List<SimulatedHub> _hubs = [];
    private readonly List<SimulatedPeer> _peers = [];
    private readonly List<Participant> _participants = [];
    private readonly Dictionary<PeerId, Participant> _byId = [];
    private readonly Dictionary<NetworkName, List<Participant>> _byHome = [];
    private readonly List<byte[]> _strictIds = [];
    private readonly PriorityQueue<Action, (DateTimeOffset Due, long Order)> _plans = new();
    private int _incarnations;
    private long _planned;

    /// <summary>Creates a world with one native hub and no peers.</summary>
    /// <param name="seed">Determines all random choices.</param>
    /// <param name="trace">Records the events of the peers.</param>
    /// <param name="network">Latency and faults of the links.</param>
    /// <param name="config">Settings that override the defaults.</param>
    /// <param name="shards">The number of shards that run peers in parallel; 0 runs all peers in the world's actor system.</param>
    /// <param name="threads">The number of threads for the shards, at least 1. The outcome does not depend on it.</param>
    /// <exception cref="ArgumentOutOfRangeException">The number of shards is negative, or the number of threads is less than 1.</exception>
    public SimulatedWorld(
        ulong seed, SimulationTrace trace, InMemoryNetworkOptions? network = null, Config? config = null, int shards = 0, int threads = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(shards);
        ArgumentOutOfRangeException.ThrowIfLessThan(threads, 1);
        Trace = trace;
        _random = new(seed);
        Config all = Deterministic(_random)
            .WithFallback(config ?? Config.Empty)
            .WithFallback(MeshSettings.Reference)
            .WithFallback(HubConfig.Reference);
        _system = ActorSystem.Create("world", all);
        Runtime = DeterministicRuntime.Of(_system)!;
        _keys = new(_random.Fork());
        Links = new(Runtime.TimeProvider, _random.NextUInt64(), network);
        _losses = _random.Fork();
        _hubSettings = HubSettings.From(all);
        Hub = (ShippedHub)AddHub("hub");
        _host = new(_system, _keys);
        if (shards > 0)
            _shards = new(Runtime, [.. Enumerable.Range(0, shards).Select(shard => NewShard(shard, all))], threads);
    }

    /// <summary>The thread and clock of this world.</summary>
    public DeterministicRuntime Runtime { get; }

    /// <summary>The links, and their faults.</summary>
    public InMemoryNetwork Links { get; }

    /// <summary>The first hub, which is a native one.</summary>
    public ShippedHub Hub { get; }

    /// <summary>Every hub.</summary>
    public IReadOnlyList<SimulatedHub> Hubs => _hubs;

    /// <summary>The trace of the run so far.</summary>
    public SimulationTrace Trace { get; }

    /// <summary>Every native peer, in the order of joining.</summary>
    public IReadOnlyList<SimulatedPeer> Peers => _peers;

    /// <summary>All participants, including legacy peers and adversaries.</summary>
    public IReadOnlyList<Participant> Everybody => _participants;

    /// <summary>The seeded random number generator for scenarios.</summary>
    public Random Random => _random;

    /// <summary>The number of work items run so far, including those of all shards.</summary>
    public long Steps => Runtime.Steps + (_shards?.Steps ?? 0);

    /// <summary>Virtual time.</summary>
    public DateTimeOffset Now => Runtime.Now;

    /// <summary>The world's actor system.</summary>
    internal ActorSystem System => _system;

    internal Observers Observers { get; } = new();

    /// <summary>Adds another native hub.</summary>
    /// <param name="name">Its host.</param>
    public SimulatedHub AddHub(string name) =>
        Add(new ShippedHub(this, new HubProcess(_system, _hubSettings, _random.Fork, _keys, name), Address(name), _random.NextUInt64()));

    /// <summary>Adds a hub that behaves as 1.1.3's server.</summary>
    /// <param name="name">Its host.</param>
    public SimulatedHub AddLegacyHub(string name) => Add(new LegacyHub(this, _random.Fork(), Address(name), _random.NextUInt64()));

    /// <summary>Adds a peer that behaves like version 1.1.3, and connects it after a delay.</summary>
    /// <param name="network">Its network, which never changes.</param>
    /// <param name="after">When it connects.</param>
    /// <param name="hub">Its hub; the first one if null.</param>
    /// <param name="id">Its id; random if null.</param>
    public LegacyPeer AddLegacyPeer(NetworkName network, TimeSpan after, SimulatedHub? hub = null, PeerId? id = null)
    {
        var peer = new LegacyPeer(this, _participants.Count, id ?? _keys.Create().Id, network, hub ?? Hub, _random.Fork());
        Register(peer);
        After(after, peer.Join);
        return peer;
    }

    /// <summary>Adds an adversary that connects after a delay.</summary>
    internal Adversary AddAdversary(NetworkName network, AdversaryPlan plan, TimeSpan after, PeerId? id = null)
    {
        var adversary = new Adversary(this, _participants.Count, id ?? _keys.Create().Id, network, Hub, plan, _random.Fork());
        Register(adversary);
        After(after, adversary.Join);
        return adversary;
    }

    /// <summary>Creates a peer, and connects it after a delay.</summary>
    /// <param name="options">The peer's options.</param>
    /// <param name="after">When it connects.</param>
    /// <param name="hub">Its hub; the first one if null.</param>
    /// <param name="former">The peer that it was before its id changed; null if none.</param>
    public SimulatedPeer Add(MeshOptions options, TimeSpan after, SimulatedHub? hub = null, SimulatedPeer? former = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        var peer = new SimulatedPeer(this, _participants.Count, _keys.Create(), options, hub ?? Hub)
        {
            FormerIds = former is null ? [] : former.FormerIds.Add(former.Id)
        };
        peer.Start();
        _peers.Add(peer);
        Register(peer);
        After(after, peer.JoinIfRunning);
        return peer;
    }

    /// <summary>Makes a peer without starting it.</summary>
    internal SimulatedPeer AddStopped(MeshOptions options)
    {
        var peer = new SimulatedPeer(this, _participants.Count, _keys.Create(), options, Hub);
        _peers.Add(peer);
        Register(peer);
        return peer;
    }

    /// <summary>Schedules an action that runs as a timer of the actor system, interleaved with its other work.</summary>
    public void After(TimeSpan delay, Action action) => _system.Scheduler.Advanced.ScheduleOnce(delay, action);

    /// <summary>
    /// Schedules an action that runs outside the runtime, for actions that drive the world themselves, such as a crash. All shards must wait for it,
    /// so in a sharded world it is postponed to the next whole second and batched with others.
    /// </summary>
    public void Later(TimeSpan delay, Action action) =>
        _plans.Enqueue(action, (_shards is null ? Now + delay : WholeSecond(Now + delay), ++_planned));

    /// <summary>Advances time, running the actions scheduled with <see cref="Later"/> on the way.</summary>
    public void Advance(TimeSpan by)
    {
        DateTimeOffset end = Now + by;
        while (_plans.TryPeek(out Action? plan, out (DateTimeOffset Due, long Order) head) && head.Due <= end)
        {
            _plans.Dequeue();
            if (head.Due > Now)
                Move(head.Due - Now);
            plan();
        }

        Move(end - Now);
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _shards?.Dispose();
        _host.End();
    }

    /// <summary>Ids that must not be seen in the global network, as they would appear there.</summary>
    internal IReadOnlyList<byte[]> StrictIds => _strictIds;

    /// <summary>All participants with the given home network, in the order in which they were added.</summary>
    internal IReadOnlyList<Participant> MembersOf(NetworkName home) => _byHome.TryGetValue(home, out List<Participant>? members) ? members : [];

    /// <summary>Creates a key that belongs to no participant.</summary>
    internal IPeerKey NewKey() => _keys.Create();

    internal int NextIncarnation() => ++_incarnations;

    internal Participant Find(PeerId id) => _byId[id];

    internal bool TryFind(PeerId id, out Participant? peer) => _byId.TryGetValue(id, out peer);

    internal SimulatedHub? FindHub(Uri address) => _hubs.Find(hub => hub.Address == address);

    /// <summary>Runs the world until it is idle, without advancing time.</summary>
    internal void Settle()
    {
        Runtime.RunUntilIdle();
        _shards?.Settle();
    }

    /// <summary>Exceptions of actors that were not injected. Empty in a sharded world, because shards are at different virtual times.</summary>
    internal IReadOnlyList<string> Faults => _shards is null ? _host.Faults : [];

    /// <summary>
    /// The number of incomplete API calls that started by the given time. Zero in a sharded world, whose shards are at other virtual times.
    /// </summary>
    internal int Unanswered(DateTimeOffset since) => _shards is null ? _host.Unanswered(since) : 0;

    /// <summary>Starts asynchronous work that may call several peers and use their results. Not supported in a sharded world.</summary>
    internal void Begin(Func<Task> action)
    {
        if (_shards is not null)
            throw new InvalidOperationException(
                "in a sharded world, calls complete on other threads; use the Begin and PostToWorld methods of the peer's host");
        _host.Begin(action);
    }

    /// <summary>Where a peer runs.</summary>
    internal PeerHost HostOf(int peer) => _shards?[peer] ?? _host;

    /// <summary>A factory of random number generators for one run of a peer.</summary>
    internal Func<Random> NewRandomFor(SimulatedPeer peer) => peer.Host.NewRandom(_random);

    private static Config Deterministic(SeededRandom random) => Quiet.WithFallback(DeterministicRuntime.Config((ulong)random.NextInt64()));

    private Shard NewShard(int number, Config config) =>
        new(this, ActorSystem.Create($"shard-{number}", Deterministic(_random).WithFallback(config)), _keys.Share());

    private static DateTimeOffset WholeSecond(DateTimeOffset time) =>
        time.AddTicks((TimeSpan.TicksPerSecond - (time.UtcTicks % TimeSpan.TicksPerSecond)) % TimeSpan.TicksPerSecond);

    private void Move(TimeSpan by)
    {
        if (_shards is null)
            Runtime.Advance(by);
        else
            _shards.Advance(by);
    }

    private static Uri Address(string name) => new(string.Create(CultureInfo.InvariantCulture, $"ws://{name}.simulated:3000/"));

    private SimulatedHub Add(SimulatedHub hub)
    {
        _hubs.Add(hub);
        hub.Start();
        return hub;
    }

    private void Register(Participant peer)
    {
        _participants.Add(peer);
        _byId.Add(peer.Id, peer);
        if (_byHome.TryGetValue(peer.Home, out List<Participant>? members))
            members.Add(peer);
        else
            _byHome.Add(peer.Home, [peer]);
        if (peer is SimulatedPeer { IsStrict: true } && peer.Home != NetworkName.Global)
            _strictIds.Add(Encoding.ASCII.GetBytes(peer.IdText));
    }
}
