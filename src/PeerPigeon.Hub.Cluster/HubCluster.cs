using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Implements <see cref="IHubCluster"/> with Akka.Cluster and sharding. The hub spans all cluster members, or those with a role.</summary>
internal sealed class HubCluster : IHubCluster
{
    private const string Ids = "/user/hub/ids";
    private const string SyncPath = "/user/hub/news";
    private static readonly TimeSpan AnswerWait = TimeSpan.FromSeconds(2);

    // Nothing is stored: shards move when members join or leave, and the processes then send their state again. Idle id registries and networks must
    // not be passivated, because most of their traffic bypasses them.
    private static readonly Config Sharding = HoconConfig.Parse(
        "state-store-mode = ddata, remember-entities = off, passivate-idle-entity-after = off");

    private readonly ExtendedActorSystem _system;
    private readonly Akka.Cluster.Cluster _cluster;
    private readonly string? _role;
    private readonly bool _isStandalone;
    private readonly Action<ActorSystem>? _onStart;
    private readonly BrokenConnections _broken = new();
    private IActorRef _registries = ActorRefs.Nobody;
    private IActorRef _networks = ActorRefs.Nobody;

    /// <param name="system">The actor system of this process.</param>
    /// <param name="role">The role of the members that run the hub; null for all members.</param>
    /// <param name="isStandalone">Whether the actor system runs only the hub.</param>
    /// <param name="onStart">Starts the actors that form the cluster; null if the host forms it.</param>
    public HubCluster(ExtendedActorSystem system, string? role, bool isStandalone, Action<ActorSystem>? onStart = null)
    {
        if (system.Provider is not IClusterActorRefProvider)
        {
            throw new ConfigurationException(
                $"actor system '{system.Name}' is not a member of a cluster: call WithClustering before WithPeerPigeonHubCluster, or use WithPeerPigeonHub");
        }

        _system = system;
        _cluster = Akka.Cluster.Cluster.Get(system);
        _role = role;
        _isStandalone = isStandalone;
        _onStart = onStart;
        if (role is not null && !_cluster.SelfRoles.Contains(role))
            throw new ConfigurationException($"this member of the cluster does not have the role '{role}' that its hub requires; add it to akka.cluster.roles");
    }

    /// <inheritdoc />
    /// <remarks>False on the minority side of a partition, which is about to be downed, so that clients go to another process.</remarks>
    public bool IsMember
    {
        get
        {
            if (_cluster.IsTerminated || _cluster.SelfMember.Status is not (MemberStatus.Up or MemberStatus.Leaving))
                return false;
            ClusterEvent.CurrentClusterState state = _cluster.State;
            return 2 * state.Unreachable.Count <= state.Members.Count;
        }
    }

    /// <inheritdoc />
    public void Start(HubContext context)
    {
        CheckFrameSize(context.Settings.Limits.MessageBytes);
        ClusterSharding sharding = ClusterSharding.Get(_system);      // this also loads sharding's default configuration
        ClusterShardingSettings settings = ClusterShardingSettings.Create(
            Sharding.WithFallback(_system.Settings.Config.GetConfig("akka.cluster.sharding")),
            _system.Settings.Config.GetConfig("akka.cluster.singleton")).WithRole(_role);
        _registries = sharding.Start("peerpigeon-hub-ids", IdRegistryActor.Props(), settings, new IdRegistryExtractor());
        _networks = sharding.Start("peerpigeon-hub-networks", NetworkEntity.Props(context), settings, new NetworkExtractor());
        _system.ActorOf(ClusterListenerActor.Props(_broken, _role, _isStandalone), "peerpigeon-hub-reunions");
        if (context.Relay is { } relay)
            relay.Cluster = new RelayActor.Port(_system.ActorOf(RelayActor.Props(relay, () => Others($"/user/{RelayActor.Name}")), RelayActor.Name));
        _onStart?.Invoke(_system);
        CoordinatedShutdown.Get(_system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "peerpigeon-hub", async () =>
        {
            await HubExtension.Of(_system).StopAsync();
            return Done.Instance;
        });
    }

    /// <inheritdoc />
    Props IHubCluster.Ids(HubContext context) => IdClaimsActor.Props(context, _registries, () => Others(Ids));

    /// <inheritdoc />
    public Props Network(NetworkName network, HubContext context) => NetworkProxyActor.Props(network, context, _networks);

    /// <inheritdoc />
    public Props HomeCounts(HubContext context) => PresenceActor.Props(_networks);

    /// <inheritdoc />
    public Props Sync(HubContext context) => HubSyncActor.Props(() => Others(SyncPath), address => At(address, SyncPath), context);

    /// <inheritdoc />
    public async Task<IReadOnlyList<HubSyncMessages.Networks>> AskOthersAsync() =>
        [.. (await Task.WhenAll(Others(SyncPath).Select(AskAsync))).OfType<HubSyncMessages.Networks>()];

    private static async Task<HubSyncMessages.Networks?> AskAsync(ActorSelection other)
    {
        try
        {
            return await other.Ask<HubSyncMessages.Networks>(HubSyncMessages.GetNetworks.Instance, AnswerWait);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private ImmutableArray<ActorSelection> Others(string path)
    {
        ClusterEvent.CurrentClusterState state = _cluster.State;
        return state.Members
            .Where(member => member.Status == MemberStatus.Up && !member.Address.Equals(_cluster.SelfAddress)
                && (_role is null || member.HasRole(_role)) && !state.Unreachable.Contains(member) && !_broken.Contains(member.Address))
            .Select(member => At(member.Address, path)).ToImmutableArray();
    }

    private ActorSelection At(Address address, string path) => _system.ActorSelection(address + path);

    private void CheckFrameSize(long messageBytes)
    {
        const string Key = "akka.remote.dot-netty.tcp.maximum-frame-size";
        const int Overhead = 4_096;      // envelope overhead for a client's message between processes
        if (_system.Settings.Config.GetByteSize(Key) is { } most && most < messageBytes + Overhead)
        {
            throw new ConfigurationException(
                $"{Key} is {most} bytes, and a client may send {messageBytes} (peerpigeon.hub.limits.message-bytes): raise the first to "
                + $"{messageBytes + Overhead} at least, or lower the second");
        }
    }
}
