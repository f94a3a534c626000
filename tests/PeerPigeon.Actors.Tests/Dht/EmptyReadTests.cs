using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A read reports a record as absent only if the holders of its key have been heard.</summary>
public sealed class EmptyReadTests : MessagingSpec
{
    [Fact]
    public void First_read_of_a_joining_peer_finds_the_record()
    {
        TestPeer writer = Add("writer");
        World.Run(() => writer.Mesh.Dht.PutAsync("score", 7));
        Pass(5);

        Assert.Equal(7, Read(Add("reader"), "score"));
    }

    [Fact]
    public void Peer_that_is_alone_reads_null_at_once() => Assert.InRange(SecondsOf(() => Assert.Null(Read(Add("reader"), "score"))), 0, 1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Record_is_found_at_its_publisher_after_all_holders_are_gone(bool haveCrashed)
    {
        TestPeer[] nearest = AddByDistance(9, "score");
        World.Run(() => nearest[^1].Mesh.Dht.PutAsync("score", 7));

        Array.ForEach(nearest[..3], haveCrashed ? holder => holder.Crash() : holder => holder.Leave());
        Pass(1.5);

        Assert.Equal(7, Read(nearest[3], "score"));
    }

    [Fact]
    public void Missing_key_is_busy_after_a_holder_has_failed_and_absent_later()
    {
        TestPeer[] nearest = AddByDistance(4, "score");

        nearest[0].Crash();

        Fails(MeshErrors.Busy, () => Read(nearest[3], "score"));
        Pass(40);
        Assert.Null(Read(nearest[3], "score"));
    }

    [Fact]
    public void Missing_key_is_absent_after_one_holder_has_stopped()
    {
        TestPeer[] nearest = AddByDistance(4, "score");

        nearest[0].Leave();
        Pass(3);

        Assert.Null(Read(nearest[3], "score"));
    }

    private TestPeer[] AddByDistance(int count, string name)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, count).Select(number => Add($"member-{number}"))];
        Pass(30);
        RingPosition key = RingPosition.OfKey($"fleet:{name}");
        return [.. peers.OrderBy(peer => RingPosition.OfPeer(peer.Id), Comparer<RingPosition>.Create(key.Nearer))];
    }

    private int? Read(TestPeer peer, string name) => World.Run(() => peer.Mesh.Dht.GetAsync<int?>(name));
}
