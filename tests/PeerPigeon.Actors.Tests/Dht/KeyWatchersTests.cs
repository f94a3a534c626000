using PeerPigeon.Actors.Records;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class KeyWatchersTests : IDisposable
{
    private readonly VirtualActors _actors = new("dht { watches = 1, watchers = 2 }");
    private readonly MonotonicTime _now = MonotonicTime.Start;
    private readonly KeyWatchers _watchers;

    public KeyWatchersTests() => _watchers = new(_actors.Mesh.Settings.Dht, _actors.Mesh.Counters);

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Key_at_its_watcher_limit_refuses_new_watchers_and_renews_existing_leases()
    {
        Watch("a", peer: 1, seconds: 10);
        Watch("a", peer: 2, seconds: 10);
        Watch("a", peer: 3, seconds: 10);
        Watch("a", peer: 1, seconds: 30);

        Assert.Equal([Peer(1), Peer(2)], Watchers("a"));
        Assert.Equal([Peer(1)], Watchers("a", at: 20));
        Assert.Equal(1, _actors.Drops(DropReason.DhtBusy));
    }

    [Fact]
    public void Expired_leases_make_room_for_other_keys()
    {
        Watch("a", peer: 1, seconds: 10);
        Watch("b", peer: 1, seconds: 10);
        _watchers.Sweep(_now + TimeSpan.FromSeconds(10));
        Watch("c", peer: 1, seconds: 20);

        Assert.Empty(Watchers("b"));
        Assert.Equal([Peer(1)], Watchers("c"));
    }

    private PeerId[] Watchers(string key, int at = 0) => [.. _watchers.Of(key, _now + TimeSpan.FromSeconds(at))];

    private void Watch(string key, int peer, int seconds) => _watchers.Watch(key, Peer(peer), _now + TimeSpan.FromSeconds(seconds), _now);
}
