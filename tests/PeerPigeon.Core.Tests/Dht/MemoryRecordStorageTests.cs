using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Dht;

public class MemoryRecordStorageTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 21, 0, 0, 0, TimeSpan.Zero);
    private static readonly NetworkName Team = NetworkName.Parse("team"), Work = NetworkName.Parse("work");

    [Fact]
    public async Task Reopened_store_keeps_its_records_until_the_network_is_forgotten()
    {
        await using var storage = new MemoryRecordStorage();
        Assert.False(storage.Knows(Team));
        IRecordStore first = await Open(storage, Team);
        Assert.Equal(RecordVerdict.Accept, first.Put(Record("short", lifetime: 1000), Now));
        Assert.Equal(RecordVerdict.Accept, first.Put(Record("long", DhtRecord.LifetimeMs), Now));

        IRecordStore again = await Open(storage, Team, Now.AddSeconds(2));
        Assert.Equal("team:long", Assert.Single(again.Records()).Record.StoredKey);
        Assert.Empty((await Open(storage, Work)).Records());

        storage.Forget(Team);
        Assert.Equal((false, true), (storage.Knows(Team), storage.Knows(Work)));
        Assert.Empty((await Open(storage, Team)).Records());
    }

    private static async Task<IRecordStore> Open(MemoryRecordStorage storage, NetworkName network, DateTimeOffset? now = null) =>
        await storage.OpenAsync(new(network), new(), now ?? Now);

    private static ProvenRecord Record(string name, long lifetime) => new(
        DhtRecord.Create(
            DhtKey.Plain(Team, name), RawJson.FromString("value"), PeerId.Parse(new string('a', PeerId.TextLength)),
            Now.ToUnixTimeMilliseconds(), lifetime: lifetime),
        RecordProof.Unsigned);
}
