using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Members that watch keys of one shard, each until its lease is over.</summary>
internal sealed class KeyWatchers(DhtSettings settings, MeshCounters counters)
{
    private readonly SortedDictionary<string, SortedDictionary<PeerIdentity, DateTimeOffset>> _byKey = new(StringComparer.Ordinal);

    /// <summary>A member watches a key until then; it watches no more if that has passed.</summary>
    public void Watch(string key, PeerId peer, DateTimeOffset until, DateTimeOffset now)
    {
        bool known = _byKey.TryGetValue(key, out SortedDictionary<PeerIdentity, DateTimeOffset>? watchers);
        if (until <= now)
        {
            watchers?.Remove(peer);
            return;
        }

        if (!known)
        {
            if (_byKey.Count >= settings.Watches)
            {
                counters.Drop(DropReason.DhtBusy);
                return;
            }

            _byKey[key] = watchers = [];
        }

        if (watchers!.ContainsKey(peer) || watchers.Count < settings.Watchers)
            watchers[peer] = until;
        else
            counters.Drop(DropReason.DhtBusy);
    }

    /// <summary>Who watches a key now.</summary>
    public ImmutableArray<PeerId> Of(string key, DateTimeOffset now) =>
        _byKey.Count > 0 && _byKey.TryGetValue(key, out SortedDictionary<PeerIdentity, DateTimeOffset>? watchers)
            ? [.. watchers.Where(watcher => watcher.Value > now).Select(watcher => watcher.Key.Id)]
            : [];

    /// <summary>Forgets whose lease is over.</summary>
    public void Sweep(DateTimeOffset now)
    {
        foreach ((string key, SortedDictionary<PeerIdentity, DateTimeOffset> watchers) in _byKey.ToArray())
        {
            foreach (PeerIdentity peer in watchers.Where(watcher => watcher.Value <= now).Select(watcher => watcher.Key).ToArray())
                watchers.Remove(peer);
            if (watchers.Count == 0)
                _byKey.Remove(key);
        }
    }
}
