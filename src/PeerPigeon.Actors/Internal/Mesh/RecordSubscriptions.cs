using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The application's record subscriptions. Each follows the active network, unless it is home-only. They are replayed to a DHT actor that starts or
/// restarts.
/// </summary>
internal sealed class RecordSubscriptions
{
    private readonly SortedDictionary<long, Subscription> _all = [];

    /// <summary>Adds a subscription.</summary>
    /// <param name="subscribe">What is watched.</param>
    /// <param name="homeOnly">Whether it stays with home.</param>
    /// <param name="maxCount">The maximum number of subscriptions (<c>peerpigeon.dht.watches</c>).</param>
    /// <returns>False: there are too many.</returns>
    public bool TryAdd(DhtProtocol.Subscribe subscribe, bool homeOnly, int maxCount) =>
        _all.Count < maxCount && _all.TryAdd(subscribe.Watch, new(subscribe, homeOnly));

    /// <summary>Removes a subscription.</summary>
    /// <returns>Commands for the networks that may hold it.</returns>
    public NetworkProtocol.ToDht[] End(DhtProtocol.Unsubscribe ended, NetworkName active, NetworkName home)
    {
        _all.Remove(ended.Watch);
        return active == home ? [new(active, ended)] : [new(active, ended), new(home, ended)];
    }

    /// <summary>Moves the subscriptions to the new active network.</summary>
    /// <returns>Commands for the two networks.</returns>
    public IEnumerable<NetworkProtocol.ToDht> Move(NetworkName from, NetworkName to)
    {
        foreach ((DhtProtocol.Subscribe subscribe, bool homeOnly) in _all.Values)
        {
            if (homeOnly)
                continue;
            yield return new(from, new DhtProtocol.Unsubscribe(subscribe.Watch));
            yield return new(to, subscribe);
        }
    }

    /// <summary>Replays the subscriptions to a DHT actor that started or restarted.</summary>
    /// <returns>Commands for that network.</returns>
    public IEnumerable<NetworkProtocol.ToDht> For(NetworkName started, NetworkName active, NetworkName home)
    {
        foreach ((DhtProtocol.Subscribe subscribe, bool homeOnly) in _all.Values)
        {
            if (started == (homeOnly ? home : active))
                yield return new(started, subscribe);
        }
    }

    private sealed record Subscription(DhtProtocol.Subscribe Subscribe, bool HomeOnly);
}
