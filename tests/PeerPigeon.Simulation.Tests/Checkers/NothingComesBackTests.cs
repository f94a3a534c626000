using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class NothingComesBackTests : CheckerBench
{
    private readonly NothingComesBack _records;
    private readonly SimulatedPeer _one, _two;

    public NothingComesBackTests()
    {
        _records = new(World, Context.Findings);
        _one = Peer("gaming");
        _two = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
        _records.Write(_one, "a");
        Context.Advance(TimeSpan.FromSeconds(5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ordered_writes_and_reads_cause_no_violation(bool deletes)
    {
        Change(deletes);
        _records.IsHealed = true;
        _records.ExpectAgreement(Context, [_one, _two], TimeSpan.FromMinutes(1));

        Assert.Equal((2, 2), (_records.Writes, _records.Reads));
        AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Resurrected_older_value_is_detected(bool deletes)
    {
        Change(deletes);
        _records.Read(_two, "a");
        Context.Advance(TimeSpan.FromSeconds(5));

        BringBack();
        _records.Read(_two, "a");
        Context.Advance(TimeSpan.FromSeconds(5));

        AssertFound(nameof(NothingComesBack), "read write 1 of 2 (value-1) for a after it had read the later write 2 of 2");
    }

    [Fact]
    public void Members_that_read_different_values_are_detected()
    {
        _one.AllowFallback(false);
        _two.AllowFallback(false);
        _records.IsHealed = true;
        using (World.Partition([_one]))
        {
            Change(deletes: false);
            _records.ExpectAgreement(Context, [_one, _two], TimeSpan.FromMinutes(1));
        }

        AssertFound(nameof(NothingComesBack), "different values for a");
    }

    [Fact]
    public void Empty_read_of_a_partitioned_peer_does_not_count_as_seeing_a_remote_deletion()
    {
        _one.AllowFallback(false);
        _two.AllowFallback(false);
        _one.Crash();       // loses all its records
        using (World.Partition([_one]))
        {
            _one.Join();
            _one.AllowFallback(false);
            Change(deletes: true);
            _records.Read(_one, "a");
            Context.Advance(TimeSpan.FromSeconds(20));
        }

        Context.Advance(TimeSpan.FromSeconds(30));
        BringBack();
        _records.Read(_one, "a");
        Context.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(1, _records.Reads);
        Assert.Empty(Found(nameof(NothingComesBack)));
    }

    // As if a peer renewed the first value and presented that as a new write.
    private void BringBack()
    {
        _records.IsHealed = true;
        var old = DhtRecord.Create(DhtKey.Plain(_one.Home, "a"), RawJson.FromString("value-1"), _one.Id, World.Now.ToUnixTimeMilliseconds());
        _one.TellRouter(
            _one.Home, new Actors.NetworkRouterProtocol.SendRouted(_two.Id, Subtypes.Dht, new RecordMessage.Store(1, [old.Encode()]).Encode()));
        Context.Advance(TimeSpan.FromSeconds(5));
    }

    private void Change(bool deletes)
    {
        if (deletes)
            _records.Delete(_two, "a");
        else
            _records.Write(_two, "a");
        Context.Advance(TimeSpan.FromSeconds(5));
    }
}
