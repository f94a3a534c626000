using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests.Dht;

public class RecordRulesTests
{
    private static readonly NetworkName Work = NetworkName.Parse("work");
    private static readonly RecordRules Rules = new(Work);
    private static readonly PeerId Alice = Given.Peer(1), Bob = Given.Peer(2);
    private static readonly DhtKey Shared = DhtKey.Plain(Work, "doc");
    private static readonly DhtKey Alices = DhtKey.Owned(Work, Alice, "doc");
    private static readonly DhtKey Law = DhtKey.Owned(Work, Alice, "law", frozen: true);
    private static readonly DateTimeOffset Now = Given.Date;

    [Fact]
    public void Last_writer_wins_on_a_shared_key_and_the_greater_id_breaks_ties()
    {
        ProvenRecord first = Unsigned(Shared, "a", Alice, 10);
        Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "b", Bob, 11), first));
        Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "b", Bob, 10), first));
        Assert.Equal(RecordVerdict.Older, Judge(first, Unsigned(Shared, "b", Bob, 10)));
        Assert.Equal(RecordVerdict.Older, Judge(Unsigned(Shared, "b", Bob, 9), first));
        Assert.Equal(RecordVerdict.Same, Judge(first, first));
    }

    [Fact]
    public void Signed_record_is_not_replaced_by_an_unsigned_one_with_the_same_time_and_publisher()
    {
        ProvenRecord signed = Signed(Shared, "a", Alice, 10);
        for (var version = 1; version < 50; version++)
            Assert.Equal(RecordVerdict.Older, Judge(Unsigned(Shared, $"b{version}", Alice, 10, version), signed));
        Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "b", Bob, 11), signed));      // a shared key is shared
    }

    [Fact]
    public void Unsigned_copy_is_recognised_and_replaced_by_the_signed_one()
    {
        ProvenRecord signed = Signed(Shared, "a", Alice, 10), copy = Unsigned(Shared, "a", Alice, 10);
        Assert.Equal(RecordVerdict.Same, Judge(copy, signed));
        Assert.Equal(RecordVerdict.Accept, Judge(signed, copy));
    }

    [Fact]
    public void Owned_key_accepts_only_its_owners_signature()
    {
        Assert.Equal(RecordVerdict.Accept, Judge(Signed(Alices, "a", Alice, 10), held: null));
        // From a JavaScript peer, or with its signature stripped.
        Assert.Equal(RecordVerdict.NotOwner, Judge(Unsigned(Alices, "a", Alice, 10), held: null));
        Assert.Equal(RecordVerdict.NotOwner, Judge(Signed(Alices, "a", Bob, 10), held: null));
        Assert.Equal(RecordVerdict.NotOwner, Judge(Signed(Alices, "a", Bob, 10, signer: Bob), Signed(Alices, "a", Alice, 5)));
        // Alice with an explicitly set id: her key counts, not the id.
        Assert.Equal(RecordVerdict.Accept, Judge(Signed(Alices, "a", Bob, 10, signer: Alice), held: null));
    }

    [Fact]
    public void Frozen_key_keeps_its_first_value_and_accepts_republishing_it()
    {
        ProvenRecord law = Signed(Law, "a", Alice, 10);
        Assert.Equal(RecordVerdict.Frozen, Judge(Signed(Law, "b", Alice, 11), law));
        Assert.Equal(RecordVerdict.Accept, Judge(Signed(Law, "a", Alice, 11, created: 10), law));
        Assert.Equal(RecordVerdict.Older, Judge(law, Signed(Law, "a", Alice, 11, created: 10)));
        Assert.Equal(RecordVerdict.Accept, Judge(law, Signed(Law, "b", Alice, 11)));      // the earlier write wins even if it arrives later
        Assert.Equal(RecordVerdict.Frozen, Judge(Signed(Law, "b", Alice, 50, created: 11), law));
    }

    [Fact]
    public void Tombstone_rejects_older_records_and_all_records_of_a_frozen_key()
    {
        ProvenRecord gone = new(DhtRecord.Tombstone(Shared, Bob, Ms(10)), RecordProof.Unsigned);
        Assert.Equal(RecordVerdict.Accept, Judge(gone, Unsigned(Shared, "a", Alice, 9)));
        Assert.Equal(RecordVerdict.Tombstoned, Judge(Unsigned(Shared, "a", Alice, 9), gone));
        Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "a", Alice, 11), gone));

        ProvenRecord repealed = new(DhtRecord.Tombstone(Law, Alice, Ms(10)), new(ProofLevel.Verified, Alice));
        Assert.Equal(RecordVerdict.Accept, Judge(repealed, Signed(Law, "a", Alice, 20)));
        Assert.Equal(RecordVerdict.Tombstoned, Judge(Signed(Law, "a", Alice, 20), repealed));
    }

    [Fact]
    public void Tombstone_outlives_every_older_record()
    {
        ProvenRecord gone = new(DhtRecord.Tombstone(Shared, Bob, Ms(10)), RecordProof.Unsigned);
        DhtRecord longest = DhtRecord.Create(Shared, RawJson.FromString("a"), Alice, Ms(9.999));
        Assert.True(longest.Expires < gone.Record.Expires);
    }

    [Fact]
    public void Forged_foreign_oversized_future_and_expired_records_are_always_rejected()
    {
        foreach (ProvenRecord? held in (ProvenRecord?[])[null, Unsigned(Shared, "x", Alice, 0)])
        {
            DhtRecord sound = Unsigned(Shared, "a", Bob, 10).Record;
            Assert.Equal(RecordVerdict.Forged, Judge(new(sound, RecordProof.Forged), held));
            Assert.Equal(RecordVerdict.ForeignNetwork, Judge(Unsigned(DhtKey.Plain(NetworkName.Global, "doc"), "a", Bob, 10), held));
            Assert.Equal(RecordVerdict.TooLarge, Judge(Unsigned(Shared, new('a', 65_535), Bob, 10), held));
            Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, new('a', 65_534), Bob, 10), held));
            Assert.Equal(RecordVerdict.TooFarAhead, Judge(Unsigned(Shared, "a", Bob, 300.001), held));
            Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "a", Bob, 300), held));
            Assert.Equal(RecordVerdict.Expired, Judge(Unsigned(Shared, "a", Bob, -86_400), held));
            Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "a", Bob, 1), held));
        }
    }

    [Fact]
    public void Expired_record_is_treated_as_absent()
    {
        ProvenRecord old = Unsigned(Shared, "a", Bob, -10, lifetime: 10_000);
        Assert.Equal(RecordVerdict.Accept, Judge(Unsigned(Shared, "b", Alice, -20), old));
    }

    private static RecordVerdict Judge(ProvenRecord incoming, ProvenRecord? held) => Rules.Judge(incoming, held, Now);

    private static long Ms(double seconds) => Now.ToUnixTimeMilliseconds() + (long)Math.Round(seconds * 1000);

    private static ProvenRecord Unsigned(
        DhtKey key, string value, PeerId publisher, double seconds, long version = 1, long lifetime = DhtRecord.LifetimeMs) =>
        new(DhtRecord.Create(key, RawJson.FromString(value), publisher, Ms(seconds), version, lifetime), RecordProof.Unsigned);

    private static ProvenRecord Signed(DhtKey key, string value, PeerId publisher, double seconds, PeerId? signer = null, double? created = null)
    {
        PeerId by = signer ?? publisher;
        var record = DhtRecord.Create(key, RawJson.FromString(value), publisher, Ms(seconds), created: created is { } first ? Ms(first) : null);
        return new(record, new(by == publisher ? ProofLevel.Verified : ProofLevel.Unproven, by));
    }
}
