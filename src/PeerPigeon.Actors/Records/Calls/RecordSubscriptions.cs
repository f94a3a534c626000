using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>The application's record subscriptions. Each is in one network at a time, and is replayed when the DHT of that network starts.</summary>
internal sealed class RecordSubscriptions
{
    private readonly SortedDictionary<long, Subscription> _all = [];

    /// <summary>Adds a subscription.</summary>
    /// <returns>The command for its network; null if there are <paramref name="maxCount"/> subscriptions already.</returns>
    public ToDht? TryAdd(DhtProtocol.Subscribe subscribe, InFallback rule, NetworkName network, int maxCount)
    {
        // Only the call fails during a fallback. A subscription that has begun stays home.
        Subscription added = new(subscribe, rule == InFallback.Fails ? InFallback.StaysHome : rule, new RecordWatch(network, subscribe.Changed));
        return _all.Count < maxCount && _all.TryAdd(subscribe.Watch, added) ? added.Start : null;
    }

    /// <summary>Removes a subscription.</summary>
    public ToDht[] End(DhtProtocol.Unsubscribe ended) => _all.Remove(ended.Watch, out Subscription? removed) ? [removed.Stop] : [];

    /// <summary>Moves each subscription to the network in which it would begin now.</summary>
    public List<ToDht> Follow(MeshStatus status)
    {
        List<ToDht> commands = [];
        foreach (Subscription subscription in _all.Values)
        {
            NetworkName network = NetworkRules.Select(subscription.Rule, status);
            if (network == subscription.State.Network)
                continue;
            commands.Add(subscription.Stop);
            subscription.State.MoveTo(network);
            commands.Add(subscription.Start);
        }

        return commands;
    }

    /// <summary>The commands for a DHT actor that has started or restarted.</summary>
    public IEnumerable<ToDht> In(NetworkName network) => _all.Values.Where(one => one.State.Network == network).Select(one => one.Start);

    private sealed record Subscription(DhtProtocol.Subscribe Request, InFallback Rule, RecordWatch State)
    {
        public ToDht Start => new(State.Network, Request with { Name = Request.NameIn?.Invoke(State.Network) ?? Request.Name, State = State });

        public ToDht Stop => new(State.Network, new DhtProtocol.Unsubscribe(Request.Watch));
    }
}
