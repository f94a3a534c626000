using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>
/// Several processes of one hub in virtual time, on one thread: the production actors, with a fake of Akka's sharding that loses entities on request.
/// </summary>
internal sealed class VirtualCluster : IDisposable
{
    private readonly ActorSystem _system;
    private readonly IActorRef _registries;
    private readonly IActorRef _networks;
    private readonly List<VirtualProcess> _processes = [];

    public VirtualCluster(int processes = 2, string hubSettings = "", ulong seed = 1)
    {
        Config config = HoconConfig.Parse($"peerpigeon.hub {{ {hubSettings} }}\nakka.loglevel = WARNING").WithFallback(DeterministicRuntime.Config(seed));
        _system = ActorSystem.Create("cluster", config);
        Time = DeterministicRuntime.Of(_system)!;
        _registries = _system.ActorOf(Shards.Props(new IdRegistryExtractor(), IdRegistryActor.Props()), "books");
        _networks = _system.ActorOf(Shards.Props(new NetworkExtractor(), Props.Create(() => new EntityOfFirst(_processes))), "networks");
        for (var i = 0; i < processes; i++)
        {
            VirtualProcess process = new(this, i);
            _processes.Add(process);
            process.Gate = HubGate.Start(
                _system, HubSettings.From(config), new Random((int)seed + i), process.Name, verifier: null, process, reportsUptime: false);
        }

        Time.RunUntilIdle();
    }

    public DeterministicRuntime Time { get; }

    /// <summary>Whether the processes count as members of the cluster, and so accept clients.</summary>
    public bool IsFormed { get; set; } = true;

    public HubGate this[int process] => _processes[process].Gate;

    public VirtualClient Connect(int process, int id) => Connect(process, VirtualClient.Name(id));

    public VirtualClient Connect(int process, string id)
    {
        VirtualClient client = new(id, this[process], Time);
        Time.RunUntilIdle();
        return client;
    }

    public VirtualClient Join(int process, int id, string network, string moreData = "")
    {
        VirtualClient client = Connect(process, id);
        client.Announce(network, moreData);
        return client;
    }

    /// <summary>Connects a process to a legacy hub.</summary>
    public void Federate(int process, ISignalingConnector connector) =>
        _system.ActorOf(LegacyHubActor.Props(new("ws://legacy.test"), this[process], connector, new Random(1)));

    /// <summary>Crashes a process, without notifying its clients.</summary>
    public void Kill(int process)
    {
        _processes[process].IsThere = false;
        _system.ActorSelection($"/user/{_processes[process].Name}").Tell(PoisonPill.Instance, ActorRefs.NoSender);
        Time.RunUntilIdle();
    }

    /// <summary>Freezes a process before the cluster has marked it unreachable.</summary>
    public void Freeze(int process)
    {
        IActorRefProvider actors = ((ExtendedActorSystem)_system).Provider;
        ((IInternalActorRef)actors.ResolveActorRef($"{actors.RootPath}/user/{_processes[process].Name}")).Suspend();
        Time.RunUntilIdle();
    }

    /// <summary>Restarts the id registries and network entities, as when the process that hosts them ends.</summary>
    public void LoseEntities()
    {
        _registries.Tell(Shards.Lose.Instance);
        _networks.Tell(Shards.Lose.Instance);
        Time.RunUntilIdle();
    }

    /// <summary>Makes the id registries unreachable, so that messages to them are buffered.</summary>
    public void CutOffRegistries() => _registries.Tell(Shards.Wait.Instance);

    /// <summary>Delivers the buffered messages to the registries, latest first, because each process sends independently.</summary>
    public void RestoreRegistries()
    {
        _registries.Tell(Shards.GoOn.Instance);
        Time.RunUntilIdle();
    }

    /// <summary>Starts or stops dropping messages to the network entities.</summary>
    public void DropNetworkMessages(bool isLost) => _networks.Tell(new Shards.Drop(isLost));

    /// <summary>All processes reach each other again.</summary>
    public void Reconnect()
    {
        _system.EventStream.Publish(new ProcessReconnected(_registries.Path.Address));
        Time.RunUntilIdle();
    }

    public void Dispose() => Time.Terminate();

    private sealed class VirtualProcess(VirtualCluster cluster, int number) : IHubCluster
    {
        public string Name { get; } = $"hub-{number}";

        public bool IsThere { get; set; } = true;

        public HubContext Context { get; private set; } = null!;

        public HubGate Gate { get; set; } = null!;

        public bool IsMember => cluster.IsFormed;

        public void Start(HubContext context) => Context = context;

        public Props Ids(HubContext context) => IdClaimsActor.Props(context, cluster._registries, () => Others("ids"));

        public Props Network(NetworkName network, HubContext context) => NetworkProxyActor.Props(network, context, cluster._networks);

        public Props HomeCounts(HubContext context) => PresenceActor.Props(cluster._networks);

        public Props Sync(HubContext context) => HubSyncActor.Props(() => Others("news"), _ => Others("news")[0], context);

        public async Task<IReadOnlyList<HubSyncMessages.Networks>> AskOthersAsync() =>
            await Task.WhenAll(Others("news").Select(other => other.AskWithin<HubSyncMessages.Networks>(
                cluster._system.Scheduler, HubSyncMessages.GetNetworks.Instance, TimeSpan.FromSeconds(1), CancellationToken.None)));

        private ActorSelection[] Others(string actor) => [.. cluster._processes
            .Where(process => process != this && process.IsThere)
            .Select(process => cluster._system.ActorSelection($"/user/{process.Name}/{actor}"))];
    }

    // An entity has the settings and counters of the process that it runs in: here the first.
    private sealed class EntityOfFirst(List<VirtualProcess> processes) : UntypedActor
    {
        private readonly IActorRef _entity = Context.ActorOf(NetworkEntity.Props(processes[0].Context));

        protected override void OnReceive(object message)
        {
            if (message is Passivate)
                Context.Parent.Tell(message);
            else
                _entity.Forward(message);
        }
    }

    private sealed class Shards(IMessageExtractor extractor, Props entity) : UntypedActor
    {
        private readonly Dictionary<string, IActorRef> _entities = [];
        private bool _isDropping;
        private Stack<(object Message, IActorRef Sender)>? _waiting;
        private int _started;

        public static Props Props(IMessageExtractor extractor, Props entity) => Akka.Actor.Props.Create<Shards>(extractor, entity);

        public sealed record Lose
        {
            public static readonly Lose Instance = new();
        }

        public sealed record Wait
        {
            public static readonly Wait Instance = new();
        }

        public sealed record Drop(bool IsOn);

        public sealed record GoOn
        {
            public static readonly GoOn Instance = new();
        }

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case Lose:
                    foreach (IActorRef child in _entities.Values)
                        Context.Stop(child);
                    _entities.Clear();
                    break;
                case Wait:
                    _waiting = [];
                    break;
                case Drop drop:
                    _isDropping = drop.IsOn;
                    break;
                case GoOn:
                    foreach (IGrouping<IActorRef, (object Message, IActorRef Sender)> process in _waiting!.GroupBy(waiting => waiting.Sender))
                    {
                        foreach ((object waited, IActorRef sender) in process.Reverse())
                            Find(extractor.EntityId(waited)!).Tell(waited, sender);
                    }

                    _waiting = null;
                    break;
                case Passivate passivate:
                    // Like Cluster Sharding, it ignores an entity that it has lost meanwhile.
                    if (_entities.FirstOrDefault(known => known.Value.Equals(Sender)).Key is not { } id)
                        break;
                    _entities.Remove(id);
                    Sender.Tell(passivate.StopMessage);
                    break;
                default:
                    if (_isDropping)
                        break;
                    if (_waiting is not null)
                        _waiting.Push((message, Sender));
                    else
                        Find(extractor.EntityId(message)!).Forward(message);
                    break;
            }
        }

        private IActorRef Find(string id)
        {
            if (!_entities.TryGetValue(id, out IActorRef? known))
                _entities.Add(id, known = Context.ActorOf(entity, $"{id}-{++_started}"));      // the name of a stopping actor is still in use
            return known;
        }
    }
}
