using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A record with readers stays readable for as long as it is renewed, although every encryption key is erased after three weeks.</summary>
[Trait("Tier", "Commit")]
public sealed class RecordReadersTests : MessagingSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Record_outlives_the_keys_that_it_was_written_for(bool isPrivate)
    {
        string? key = isPrivate ? NetworkKey.Create(new Random(1)).ToText() : null;
        (TestPeer writer, TestPeer reader, TestPeer other) = (Member("writer", key), Member("reader", key), Member("other", key));
        DhtValue written = Write(writer, reader);
        List<DhtChange> changes = [];
        World.Run(() => reader.Mesh.Dht.SubscribeAsync("plan", changes.Add));

        PassWeeks(4);

        Assert.All([writer, reader], peer => Assert.Equal(("launch", written.Timestamp), Read(peer)));
        Fails(MeshErrors.NotReadable, () => Read(other));
        Assert.Empty(changes);
    }

    [Fact]
    public void Reader_that_has_been_off_for_weeks_can_read_after_the_next_renewal()
    {
        (TestPeer writer, TestPeer reader, _) = (Member("writer"), Member("reader"), Member("other"));
        DhtValue written = Write(writer, reader);
        reader.Crash();
        writer.Crash();
        writer.Start();      // it no longer knows any key of the reader

        PassWeeks(4);
        reader.Start();
        Pass(30);
        PassMostOfADay();

        Assert.Equal(("launch", written.Timestamp), Read(reader));
    }

    [Fact]
    public void Record_is_readable_after_the_clocks_were_a_month_ahead()
    {
        (TestPeer writer, TestPeer reader) = (Member("writer"), Member("reader"));
        DhtValue written = Write(writer, reader);

        writer.ClockOffset = TimeSpan.FromDays(30);
        reader.ClockOffset = TimeSpan.FromDays(30);
        Pass(7200);
        writer.ClockOffset = TimeSpan.Zero;
        reader.ClockOffset = TimeSpan.Zero;
        Pass(600);

        Assert.All([writer, reader], peer => Assert.Equal(("launch", written.Timestamp), Read(peer)));
    }

    [Fact]
    public void Leaf_that_has_restarted_fetches_the_keys_of_its_readers()
    {
        Member("office", type: NodeType.Server);
        (TestPeer writer, TestPeer reader) = (Member("writer", type: NodeType.Leaf), Member("reader", type: NodeType.Leaf));
        DhtValue written = Write(writer, reader);
        writer.Crash();
        writer.Start();

        PassWeeks(4);

        Assert.Equal(("launch", written.Timestamp), Read(reader));
    }

    private TestPeer Member(string name, string? key = null, NodeType? type = null) =>
        Add(name, mesh => (mesh.SetSecrets(key).StatePath, mesh.NodeType) = (name, type ?? mesh.NodeType));

    private DhtValue Write(TestPeer writer, TestPeer reader)
    {
        Pass(30);
        World.Run(() => writer.Mesh.Dht.PutAsync("plan", "launch", new() { Readers = [reader.Id] }));
        return World.Run(() => reader.Mesh.Dht.GetAsync("plan"))!;
    }

    private (string?, long?) Read(TestPeer peer)
    {
        DhtValue? found = World.Run(() => peer.Mesh.Dht.GetAsync("plan"));
        return ((string?)found?.Value, found?.Timestamp);
    }

    private void PassWeeks(int weeks)
    {
        for (DateTimeOffset end = World.Time.GetUtcNow().AddDays(7 * weeks); World.Time.GetUtcNow() < end;)
            PassMostOfADay();
    }

    // Only the last minutes are simulated. They suffice for the announcement of a new key, and for a renewal.
    private void PassMostOfADay()
    {
        World.Runtime.Scheduler.Skip(TimeSpan.FromHours(20));
        World.Advance(TimeSpan.FromMinutes(15));
    }
}
