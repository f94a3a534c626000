using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// The cluster's replacement for <see cref="HomeCountsActor"/>. It reports the active and home network of each local session to the network entities,
/// and delivers the counts that they push.
/// </summary>
internal sealed class SeatsActor : UntypedActor, IWithTimers
{
    private readonly IActorRef _entities;
    private readonly Dictionary<PeerId, HomeCountsProtocol.Placed> _places = [];
    private readonly Dictionary<NetworkName, CountedNetwork> _networks = [];
    private readonly Dictionary<IActorRef, NetworkName> _names = [];

    public SeatsActor(IActorRef entities) => _entities = entities;

    /// <param name="entities">The shard region of the <see cref="NetworkEntity"/> actors.</param>
    public static Props Props(IActorRef entities) => Akka.Actor.Props.Create<SeatsActor>(entities);

    private sealed record TellOne(PeerId Peer);

    private sealed record Look
    {
        public static readonly Look Instance = new();
    }

    private sealed record CountedNetwork(HashSet<PeerId> Peers, EntityWatch Entity);

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(Reunion));

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HomeCountsProtocol.Placed m: OnPlaced(m); break;
            case HomeCountsProtocol.Gone m: OnGone(m.Peer); break;
            case NetworkMessages.Deliver m: _places.GetValueOrDefault(m.Peer)?.Session.Send(m.Frame); break;
            case NetworkMessages.Begun m: OnBegun(m.Network); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            case Reunion m: OnReunion(m.Address); break;
            case NetworkMessages.Moved m when _places.ContainsKey(m.Peer):
                Timers.StartSingleTimer(m.Peer, new TellOne(m.Peer), EntityWatch.Doubt);
                break;
            case NetworkMessages.Moved: break;
            case TellOne m: OnTellOne(m.Peer); break;
            case Look: OnLook(); break;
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
            Tell(name, place, isAgain: false);
            if (!network.Entity.IsThere)
                LookLater();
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
        _entities.Tell(new NetworkMessages.ToNetwork(name, new NetworkMessages.Unseat(peer)));
    }

    private void OnBegun(NetworkName name)
    {
        if (!_networks.TryGetValue(name, out CountedNetwork? network))
            return;
        _names[Sender] = name;
        network.Entity.OnBegun(Sender, network.Peers.Count);
    }

    // Keep a network without local members until its entity stops: the entity already knows this process, and would not acknowledge it again.
    private void OnTerminated(IActorRef entity)
    {
        if (!_names.Remove(entity, out NetworkName name) || !_networks.TryGetValue(name, out CountedNetwork? network))
            return;
        network.Entity.OnTerminated(entity);
        if (network.Peers.Count == 0 && !network.Entity.IsThere)
            _networks.Remove(name);
    }

    private CountedNetwork Find(NetworkName name)
    {
        if (_networks.TryGetValue(name, out CountedNetwork? known))
            return known;
        IUntypedActorContext self = Context;
        CountedNetwork network = new([], new(entity => self.Watch(entity), () => TellAgain(name)));
        _networks.Add(name, network);
        return network;
    }

    private void OnReunion(Address address)
    {
        foreach ((NetworkName name, CountedNetwork network) in _networks)
        {
            if (network.Entity.OnReunion(address))
                _entities.Tell(new NetworkMessages.ToNetwork(name, new NetworkMessages.Roster([.. network.Peers])));
        }
    }

    private void LookLater()
    {
        if (!Timers.IsTimerActive(nameof(Look)))
            Timers.StartSingleTimer(nameof(Look), Look.Instance, EntityWatch.Patience);
    }

    private void OnLook()
    {
        foreach ((NetworkName name, _) in _networks.Where(network => !network.Value.Entity.IsThere && network.Value.Peers.Count > 0).ToArray())
            TellAgain(name);
    }

    private void TellAgain(NetworkName name)
    {
        foreach (PeerId peer in _networks[name].Peers)
            Tell(name, _places[peer], isAgain: true);
        if (!_networks[name].Entity.IsThere)
            LookLater();
    }

    private void OnTellOne(PeerId peer)
    {
        if (!_places.TryGetValue(peer, out HomeCountsProtocol.Placed? place))
            return;
        foreach (NetworkName name in NamesOf(place).Distinct())
            Tell(name, place, isAgain: true);
    }

    private void Tell(NetworkName name, HomeCountsProtocol.Placed place, bool isAgain) => _entities.Tell(new NetworkMessages.ToNetwork(
        name, new NetworkMessages.Seat(place.Session.Peer, place.Active, place.Home, place.WantsCounts, isAgain)));

    private static NetworkName[] NamesOf(HomeCountsProtocol.Placed? place) => place is null ? [] : [place.Active, place.Home];
}
