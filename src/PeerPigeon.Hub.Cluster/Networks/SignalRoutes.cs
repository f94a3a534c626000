using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Caches which signals can go directly to their target's process. The first signals between two members go through the network's entity, which makes
/// them contacts. Direct routing starts only after the last of those has arrived, so signals stay in order.
/// </summary>
/// <param name="capacity">The maximum number of cached pairs and targets. Evicted ones are routed through the entity again.</param>
internal sealed class SignalRoutes(int capacity)
{
    private readonly Dictionary<PeerId, IActorRef> _processes = [];
    private readonly Dictionary<(PeerId From, PeerId Target), (long Last, bool HasArrived)> _pairs = [];
    private long _number;

    /// <summary>The process to send a signal to directly; null if it must go through the entity.</summary>
    public IActorRef? Find(PeerId from, PeerId target) =>
        _pairs.TryGetValue((from, target), out (long Last, bool HasArrived) pair) && pair.HasArrived ? _processes.GetValueOrDefault(target) : null;

    /// <summary>Records a signal sent through the entity.</summary>
    /// <returns>Its number.</returns>
    public long OnSent(PeerId from, PeerId target)
    {
        if (_pairs.Count >= capacity)
            _pairs.Clear();
        _pairs[(from, target)] = (++_number, false);
        return _number;
    }

    /// <summary>Records that a signal sent through the entity has arrived.</summary>
    public void OnReached(PeerId from, PeerId target, long number, IActorRef process)
    {
        if (!_pairs.TryGetValue((from, target), out (long Last, bool HasArrived) pair) || pair.Last != number)
            return;
        _pairs[(from, target)] = (number, true);
        if (_processes.Count >= capacity)
            _processes.Clear();
        _processes[target] = process;
    }

    /// <summary>Removes the route to a member that has moved or left.</summary>
    public void Forget(PeerId target) => _processes.Remove(target);

    /// <summary>Removes all routes to a process that is gone.</summary>
    public void Forget(IActorRef process)
    {
        foreach (PeerId peer in _processes.Where(place => place.Value.Equals(process)).Select(place => place.Key).ToArray())
            _processes.Remove(peer);
    }
}
