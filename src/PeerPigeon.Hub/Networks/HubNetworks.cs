using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Tracks the one network that each session is in. It starts a network's actor for the first member and stops it after the last.</summary>
/// <param name="settings">How many networks and unlisted names there may be.</param>
/// <param name="counters">Count evicted unlisted names.</param>
/// <param name="homeCounts">The actor that is notified of each session's networks.</param>
internal sealed class HubNetworks(HubSettings settings, HubCounters counters, IActorRef homeCounts, Func<NetworkName, IActorRef> start)
{
    private readonly int _maxNetworks = settings.Limits.Networks;
    private readonly UnlistedNames _unlisted = new(settings.UnlistedMemory, settings.Limits.UnlistedNames);
    private readonly NetworkCensus _census = new();
    private readonly Dictionary<NetworkName, IActorRef> _actors = [];
    private readonly Dictionary<PeerId, Placement> _placements = [];
    private readonly SortedSet<PeerId> _hubs = [];
    private ImmutableArray<NetworkListing>? _listed;

    /// <summary>The number of non-empty networks, including unlisted ones.</summary>
    public int Count => _census.Count;

    /// <summary>The listed networks, sorted by name.</summary>
    public ImmutableArray<NetworkListing> Listed => _listed ??= _census.List(_unlisted.Contains);

    /// <summary>The placements of the registered hubs, sorted by id.</summary>
    public IEnumerable<Placement> Hubs => _hubs.Select(peer => _placements[peer]);

    public bool IsInAny(PeerId peer) => _placements.ContainsKey(peer);

    /// <summary>The network that the peer is in; null when that is unlisted, or when it is in none.</summary>
    public NetworkName? VisibleOf(PeerId peer) =>
        _placements.TryGetValue(peer, out Placement? placement) && !_unlisted.Contains(placement.Active) ? placement.Active : null;

    /// <summary>Moves the session to the network that it announced, or sends it a refusal if a limit is reached.</summary>
    /// <returns>Whether it is now in a network that it was not in before.</returns>
    public bool Enter(HubSession session, Announcement announcement, MonotonicTime now, DateTimeOffset utcNow)
    {
        NetworkName active = announcement.Network;
        if (!HasRoom(active))
        {
            session.Actor.Tell(new SessionProtocol.EntryRefused(
                Refusal.Networks, $"the hub has {Count} networks, and limits.networks allows {_maxNetworks}; join an existing one"));
            return false;
        }

        Placement? before = _placements.GetValueOrDefault(session.Peer);
        bool isMove = before?.Active != active;
        if (isMove && _census.ActiveIn(active) >= settings.Limits.MembersPerNetwork)
        {
            session.Actor.Tell(new SessionProtocol.EntryRefused(
                Refusal.MembersPerNetwork,
                $"the network has {_census.ActiveIn(active)} members, and limits.members-per-network allows {settings.Limits.MembersPerNetwork}; try again later"));
            return false;
        }

        if (before is not null && isMove)
            RemoveFromNetwork(before, goodbye: null, now);
        else if (before is not null)
            RemovePlacement(before, now);

        Placement placement = new(session, announcement, HomeOf(announcement), utcNow);
        AddPlacement(placement, now);
        homeCounts.Tell(new HomeCountsProtocol.Placed(session, active, placement.Home, announcement.WantsCounts, announcement.TakesCoarseCounts));
        ActorOf(active).Tell(new NetworkProtocol.Join(session, announcement));
        return isMove;
    }

    /// <summary>Takes the peer out of its network, if it is in one.</summary>
    /// <param name="goodbye">The goodbye frame to forward to its contacts first; null if it sent none.</param>
    public void Leave(PeerId peer, ReadOnlyMemory<byte>? goodbye, MonotonicTime now)
    {
        if (!_placements.TryGetValue(peer, out Placement? placement))
            return;
        homeCounts.Tell(new HomeCountsProtocol.Gone(peer));
        RemoveFromNetwork(placement, goodbye, now);
    }

    /// <summary>The unlisted network names.</summary>
    public IEnumerable<NetworkName> Unlisted => _unlisted.All;

    /// <summary>The names that a local session currently wants unlisted.</summary>
    public IEnumerable<NetworkName> RequestedUnlisted => _unlisted.Requested;

    /// <summary>Unlists a name on behalf of another process. It expires as if its last requester had just left.</summary>
    public void Hide(NetworkName name, MonotonicTime now)
    {
        if (!_unlisted.Request(name, now))
            counters.AddUnlistedForgotten();
        _unlisted.Release(name, now);
        _listed = null;
    }

    /// <summary>Lists names again that no session has wanted unlisted for <c>unlisted-memory</c>.</summary>
    public void Expire(MonotonicTime now)
    {
        int unlisted = _unlisted.Count;
        _unlisted.Expire(now);
        if (_unlisted.Count != unlisted)
            _listed = null;
    }

    // Does not notify the counts actor, which learns of a move from the announce that follows.
    private void RemoveFromNetwork(Placement placement, ReadOnlyMemory<byte>? goodbye, MonotonicTime now)
    {
        RemovePlacement(placement, now);
        IActorRef network = _actors[placement.Active];
        network.Tell(new NetworkProtocol.Leave(placement.Session, goodbye));
        if (_census.ActiveIn(placement.Active) > 0)
            return;
        _actors.Remove(placement.Active);
        network.Tell(PoisonPill.Instance);      // queued behind the Leave; the next member gets a new actor
    }

    private void AddPlacement(Placement placement, MonotonicTime now)
    {
        _placements.Add(placement.Session.Peer, placement);
        _census.Enter(placement.Active, placement.Home);
        if (placement.Announcement.IsHub)
            _hubs.Add(placement.Session.Peer);
        foreach (NetworkName name in placement.Unlisted)
        {
            if (!_unlisted.Request(name, now))
                counters.AddUnlistedForgotten();
        }

        _listed = null;
    }

    private void RemovePlacement(Placement placement, MonotonicTime now)
    {
        _placements.Remove(placement.Session.Peer);
        _census.Leave(placement.Active, placement.Home);
        _hubs.Remove(placement.Session.Peer);
        foreach (NetworkName name in placement.Unlisted)
            _unlisted.Release(name, now);
        _listed = null;
    }

    // A peer is counted under the home that it names, if the hub has room for that name beside the network that the peer is in.
    private NetworkName HomeOf(Announcement announcement)
    {
        int taken = _census.Knows(announcement.Network) ? 0 : 1;
        return announcement.Home is { } home && HasRoom(home, taken) ? home : announcement.Network;
    }

    private bool HasRoom(NetworkName name, int taken = 0) => _census.Knows(name) || _census.Count + taken < _maxNetworks;

    private IActorRef ActorOf(NetworkName name)
    {
        if (!_actors.TryGetValue(name, out IActorRef? actor))
        {
            actor = start(name);
            _actors.Add(name, actor);
        }

        return actor;
    }
}
