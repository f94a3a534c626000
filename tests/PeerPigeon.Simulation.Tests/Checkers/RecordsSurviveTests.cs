using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

public sealed class RecordsSurviveTests : CheckerBench
{
    private readonly RecordLedger _ledger;
    private readonly RecordsSurvive _checker;
    private readonly SimulatedPeer _one, _two;

    public RecordsSurviveTests()
    {
        _ledger = new(World);
        _checker = new(World, Context.Findings, least: 0.999);
        _checker.Watch(_ledger);
        _one = Peer("gaming");
        _two = Peer("gaming");
        Context.Advance(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void Record_that_another_member_reads_correctly_causes_no_violation()
    {
        TrackedRecord record = Written();
        _ledger.Read(record, _two);
        Context.Advance(TimeSpan.FromSeconds(5));
        _checker.CheckShare(_ledger);

        Assert.Equal((1, 1), (_ledger.Reads, _ledger.Found));
        AssertClean();
    }

    [Fact]
    public void Lost_record_is_detected()
    {
        TrackedRecord record = Written();
        // Both lose their records at the same time.
        _one.Crash();
        _two.Crash();
        _one.Join();
        _two.Join();
        Context.Advance(TimeSpan.FromSeconds(10));
        _ledger.Read(record, _two);
        Context.Advance(TimeSpan.FromSeconds(20));
        _checker.CheckShare(_ledger);

        AssertFound(nameof(RecordsSurvive), "1 of 1 reads did not find");
    }

    [Fact]
    public void Read_of_a_forged_record_is_detected()
    {
        TrackedRecord record = Written();
        DhtKey key = DhtKey.Plain(_one.Home, record.Key);
        DhtRecord planted = DhtRecord.Create(
            key, RawJson.FromString($"{RecordsSurvive.Planted}-1"), _one.Id, World.Now.ToUnixTimeMilliseconds() + 1000);
        _one.TellRouter(
            _one.Home, new Actors.NetworkRouterProtocol.SendRouted(_two.Id, Subtypes.Dht, new RecordMessage.Store(1, [planted.Encode()]).Encode()));
        Context.Advance(TimeSpan.FromSeconds(5));
        _ledger.Read(record, _two);
        Context.Advance(TimeSpan.FromSeconds(5));

        AssertFound(nameof(RecordsSurvive), "read the forged value");
    }

    private TrackedRecord Written()
    {
        TrackedRecord record = _ledger.Add(_one);
        _ledger.Write(record);
        Context.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(1, record.Owners);
        return record;
    }
}
