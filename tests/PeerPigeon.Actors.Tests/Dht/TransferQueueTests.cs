using PeerPigeon.Actors.Records;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class TransferQueueTests
{
    private readonly TransferQueue _queue = new();

    [Fact]
    public void Members_are_served_round_robin_regardless_of_queue_length()
    {
        _queue.Add(Peer(1), [Version("a"), Version("b"), Version("c")]);
        _queue.Add(Peer(2), [Version("d")]);
        List<(PeerId, string)> taken = [];
        while (!_queue.IsEmpty)
        {
            (PeerId peer, var versions) = _queue.Take(maxCount: 1);
            taken.Add((peer, versions.Single().Key));
        }

        Assert.Equal([(Peer(1), "a"), (Peer(2), "d"), (Peer(1), "b"), (Peer(1), "c")], taken);
    }

    [Fact]
    public void Later_version_of_a_key_replaces_the_queued_one()
    {
        _queue.Add(Peer(1), [Version("a", timestamp: 1), Version("b", timestamp: 1)]);
        _queue.Add(Peer(1), [Version("a", timestamp: 2)]);

        Assert.Equal([("b", 1), ("a", 2)], _queue.Take(maxCount: 9).Versions.Select(version => (version.Key, version.Timestamp)));
    }

    private static RecordVersion Version(string key, long timestamp = 1) => new(key, RingPosition.OfPeer(Peer(1)), timestamp, Peer(9), Mark: 1);
}
