using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The cluster's replacement for <see cref="HomeCountsActor"/>. It reports the active and home network of each local session to the network entities,
/// and delivers the counts that they push.
/// </summary>
internal sealed class PresenceActor : UntypedActor, IWithTimers
{
    private readonly IActorRef _entities;
    private readonly Dictionary<PeerId, HomeCountsProtocol.Placed> _places = [];
    private readonly Dictionary<NetworkName, CountedNetwork> _networks = [];
    private readonly Dictionary<IActorRef, NetworkName> _names = [];

    public PresenceActor(IActorRef entities) => _entities = entities;

    /// <param name="entities">The shard region of the <see cref="NetworkEntity"/> actors.</param>
    public static Props Props(IActorRef entities) => Akka.Actor.Props.Create<PresenceActor>(entities);

    private sealed record ResendOne(PeerId Peer);

    private sealed record CheckEntity
    {
        public static readonly CheckEntity Instance = new();
    }

    private sealed record CountedNetwork(HashSet<PeerId> Peers, EntityWatch Entity);

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(ProcessReconnected));

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HomeCountsProtocol.Placed m: OnPlaced(m); break;
            case HomeCountsProtocol.Gone m: OnGone(m.Peer); break;
            case NetworkMessages.Deliver m: _places.GetValueOrDefault(m.Peer)?.Session.Send(m.Frame); break;
            case NetworkMessages.Acknowledged m: OnAcknowledged(m.Network); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            case ProcessReconnected m: OnReconnected(m.Address); break;
            case NetworkMessages.Moved m when _places.ContainsKey(m.Peer):
                Timers.StartSingleTimer(m.Peer, new ResendOne(m.Peer), EntityWatch.GracePeriod);
                break;
            case NetworkMessages.Moved: break;
            case ResendOne m: OnResendOne(m.Peer); break;
            case CheckEntity: OnCheckEntity(); break;
            default: Unhandled(message); break;
        }
    }

    private void OnPlaced(HomeCountsProtocol.Placed place)
    {
        PeerId peer = place.Session.Peer;
        foreach (NetworkName left in NamesOf(_places.GetValueOrDefault(peer)).Except(NamesOf(place)).ToArray())
            Leave(left, peer);
        _places[peer] = place;
        foreach (NetworkName name in NamesOf(place).Distinct())
        {
            CountedNetwork network = Find(name);
            network.Peers.Add(peer);
            Tell(name, place, isRejoin: false);
            if (!network.Entity.IsKnown)
                ScheduleCheck();
        }
    }

    private void OnGone(PeerId peer)
    {
        if (!_places.Remove(peer, out HomeCountsProtocol.Placed? place))
            return;
        foreach (NetworkName name in NamesOf(place).Distinct())
            Leave(name, peer);
    }

    private void Leave(NetworkName name, PeerId peer)
    {
        _networks[name].Peers.Remove(peer);
        _entities.Tell(new NetworkMessages.ToNetwork(name, new NetworkMessages.RemovePresence(peer)));
    }

    private void OnAcknowledged(NetworkName name)
    {
        if (!_networks.TryGetValue(name, out CountedNetwork? network))
            return;
        _names[Sender] = name;
        network.Entity.OnAcknowledged(Sender, network.Peers.Count);
    }

    // Keep a network without local members until its entity stops: the entity already knows this process, and would not acknowledge it again.
    private void OnTerminated(IActorRef entity)
    {
        if (!_names.Remove(entity, out NetworkName name) || !_networks.TryGetValue(name, out CountedNetwork? network))
            return;
        network.Entity.OnTerminated(entity);
        if (network.Peers.Count == 0 && !network.Entity.IsKnown)
            _networks.Remove(name);
    }

    private CountedNetwork Find(NetworkName name)
    {
        if (_networks.TryGetValue(name, out CountedNetwork? known))
            return known;
        IUntypedActorContext self = Context;
        CountedNetwork network = new([], new(entity => self.Watch(entity), () => ResendAll(name)));
        _networks.Add(name, network);
        return network;
    }

    private void OnReconnected(Address address)
    {
        foreach ((NetworkName name, CountedNetwork network) in _networks)
        {
            if (network.Entity.OnReconnected(address))
                _entities.Tell(new NetworkMessages.ToNetwork(name, new NetworkMessages.Roster([.. network.Peers])));
        }
    }

    private void ScheduleCheck()
    {
        if (!Timers.IsTimerActive(nameof(CheckEntity)))
            Timers.StartSingleTimer(nameof(CheckEntity), CheckEntity.Instance, EntityWatch.ResendTimeout);
    }

    private void OnCheckEntity()
    {
        foreach ((NetworkName name, _) in _networks.Where(network => !network.Value.Entity.IsKnown && network.Value.Peers.Count > 0).ToArray())
            ResendAll(name);
    }

    private void ResendAll(NetworkName name)
    {
        foreach (PeerId peer in _networks[name].Peers)
            Tell(name, _places[peer], isRejoin: true);
        if (!_networks[name].Entity.IsKnown)
            ScheduleCheck();
    }

    private void OnResendOne(PeerId peer)
    {
        if (!_places.TryGetValue(peer, out HomeCountsProtocol.Placed? place))
            return;
        foreach (NetworkName name in NamesOf(place).Distinct())
            Tell(name, place, isRejoin: true);
    }

    private void Tell(NetworkName name, HomeCountsProtocol.Placed place, bool isRejoin) => _entities.Tell(new NetworkMessages.ToNetwork(
        name,
        new NetworkMessages.AddPresence(place.Session.Peer, place.Active, place.Home, place.WantsCounts, isRejoin)
        {
            TakesCoarseCounts = place.TakesCoarseCounts,
        }));

    private static NetworkName[] NamesOf(HomeCountsProtocol.Placed? place) => place is null ? [] : [place.Active, place.Home];
}
