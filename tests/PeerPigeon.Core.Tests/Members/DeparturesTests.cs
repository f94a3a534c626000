using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class DeparturesTests
{
    [Fact]
    public void Member_that_departed_twice_is_remembered_as_long_as_others()
    {
        var departures = new Departures(capacity: 3);
        RingPosition[] positions = [.. Enumerable.Range(1, 5).Select(i => RingPosition.OfPeer(Peer(i)))];
        Add(1);
        Add(2);
        departures.Remove(positions[0]);
        Add(1);

        Add(3);
        Assert.NotNull(departures.Find(positions[0]));
        Add(4);

        Assert.Null(departures.Find(positions[1]));
        Assert.Equal([1, 3, 4], departures.Newest().Select(member => (int)member.Sequence));

        void Add(int peer) => departures.Add(positions[peer - 1], new(Peer(peer), 1, peer));
    }

    private static PeerId Peer(int number) => PeerId.Parse($"{number:x40}");
}
