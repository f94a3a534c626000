using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Tracks the members that watch keys of one shard, each until its lease expires.</summary>
internal sealed class KeyWatchers(DhtSettings settings, MeshCounters counters)
{
    private readonly SortedDictionary<string, SortedDictionary<PeerIdentity, MonotonicTime>> _byKey = new(StringComparer.Ordinal);

    /// <summary>Adds or renews a member's watch on a key; an expiry time in the past removes it.</summary>
    public void Watch(string key, PeerId peer, MonotonicTime until, MonotonicTime now)
    {
        bool known = _byKey.TryGetValue(key, out SortedDictionary<PeerIdentity, MonotonicTime>? watchers);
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

            watchers = [];
            _byKey[key] = watchers;
        }

        if (watchers!.ContainsKey(peer) || watchers.Count < settings.Watchers)
            watchers[peer] = until;
        else
            counters.Drop(DropReason.DhtBusy);
    }

    /// <summary>Returns the current watchers of a key.</summary>
    public ImmutableArray<PeerId> Of(string key, MonotonicTime now) =>
        _byKey.Count > 0 && _byKey.TryGetValue(key, out SortedDictionary<PeerIdentity, MonotonicTime>? watchers)
            ? [.. watchers.Where(watcher => watcher.Value > now).Select(watcher => watcher.Key.Id)]
            : [];

    /// <summary>Removes expired watches.</summary>
    public void Sweep(MonotonicTime now)
    {
        foreach ((string key, SortedDictionary<PeerIdentity, MonotonicTime> watchers) in _byKey.ToArray())
        {
            foreach (PeerIdentity peer in watchers.Where(watcher => watcher.Value <= now).Select(watcher => watcher.Key).ToArray())
                watchers.Remove(peer);
            if (watchers.Count == 0)
                _byKey.Remove(key);
        }
    }
}
