using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Dht;

/// <summary>Conflict resolution when one of the records is a renewal.</summary>
public class RecordRenewingTests
{
    private static readonly NetworkName Work = NetworkName.Parse("work");
    private static readonly RecordRules Rules = new(Work);
    private static readonly PeerId Alice = Given.Peer(1), Bob = Given.Peer(2);
    private static readonly DhtKey Shared = DhtKey.Plain(Work, "doc");

    [Fact]
    public void Renewal_supersedes_its_own_write_but_no_later_write()
    {
        ProvenRecord first = Signed(DhtRecord.Create(Shared, RawJson.FromString("a"), Alice, Ms(10)));
        ProvenRecord renewed = Signed(first.Record.Renew(Ms(100)));
        ProvenRecord second = Signed(
            DhtRecord.Create(Shared, RawJson.FromString("b"), Bob, Ms(50))), gone = Signed(DhtRecord.Tombstone(Shared, Bob, Ms(50)));

        Assert.Equal(RecordVerdict.Accept, Judge(renewed, first));
        Assert.Equal(RecordVerdict.Older, Judge(first, renewed));
        Assert.Equal(RecordVerdict.Accept, Judge(second, renewed));
        Assert.Equal(RecordVerdict.Older, Judge(renewed, second));
        Assert.Equal(RecordVerdict.Accept, Judge(gone, renewed));
        Assert.Equal(RecordVerdict.Tombstoned, Judge(renewed, gone));
    }

    [Fact]
    public void Fake_renewal_does_not_replace_a_signed_record()
    {
        ProvenRecord signed = Signed(DhtRecord.Create(Shared, RawJson.FromString("a"), Alice, Ms(10)));
        var forged = new ProvenRecord(
            DhtRecord.Create(Shared, RawJson.FromString("b"), Alice, Ms(100), signed.Record.Renew(Ms(100)).Version), RecordProof.Unsigned);

        Assert.Equal(RecordVerdict.Older, Judge(forged, signed));
    }

    [Fact]
    public void Stores_converge_with_renewals_in_any_order()
    {
        var random = new Random(7);
        for (var round = 0; round < 300; round++)
        {
            List<ProvenRecord> all = [];
            for (var i = 0; i < 4; i++)
            {
                DhtRecord record = DhtRecord.Create(
                    Shared, RawJson.FromString($"{random.Next(3)}"), Given.Peer(random.Next(1, 3)), Ms(random.Next(4)));
                all.Add(random.Next(2) == 0 ? Signed(record) : new(record, RecordProof.Unsigned));
                all.Add(Signed(record.Renew(Ms(4 + random.Next(4)))));
            }

            ProvenRecord winner = Held(all);
            for (var order = 0; order < 5; order++)
            {
                ProvenRecord[] shuffled = [.. all];
                random.Shuffle(shuffled);
                Assert.Equal(winner.Mark, Held(shuffled).Mark);
            }
        }
    }

    private static ProvenRecord Held(IEnumerable<ProvenRecord> records)
    {
        var store = new MemoryRecordStore(Rules, new());
        foreach (ProvenRecord record in records)
            store.Put(record, Given.Date);
        return store.Get(Shared, Given.Date)!;
    }

    private static RecordVerdict Judge(ProvenRecord incoming, ProvenRecord held) => Rules.Judge(incoming, held, Given.Date);

    private static long Ms(double seconds) => Given.Date.AddSeconds(seconds).ToUnixTimeMilliseconds();

    private static ProvenRecord Signed(DhtRecord record) => new(record, new(ProofLevel.Verified, record.Publisher));
}
