namespace PeerPigeon.Protocol.Tests.Dht;

public class DhtRecordRenewingTests
{
    private const long Now = 1795346092639, Hour = 3_600_000;

    private static readonly NetworkName Work = NetworkName.Parse("work");
    private static readonly DhtRecord Doc = DhtRecord.Create(
        DhtKey.Plain(Work, "doc"), Golden.Json("7"), Golden.PeerA, Now, version: 3, space: RecordSpace.Public);

    [Fact]
    public void Renewal_extends_the_lifetime_by_a_day_and_keeps_the_original_write_time()
    {
        DhtRecord renewed = Doc.Renew(Now + (8 * Hour)), again = renewed.Renew(Now + (16 * Hour));

        foreach ((DhtRecord record, long timestamp) in ((DhtRecord, long)[])[(renewed, Now + (8 * Hour)), (again, Now + (16 * Hour))])
        {
            Assert.Equal(
                (true, Now, timestamp, timestamp + DhtRecord.LifetimeMs), (record.IsRenewal, record.Written, record.Timestamp, record.Expires));
            Assert.Equal((Doc.Key, Doc.Value, Doc.Publisher, Doc.Space), (record.Key, record.Value, record.Publisher, record.Space));
        }

        Assert.Equal((false, Now), (Doc.IsRenewal, Doc.Written));
    }

    // 0.1.0 reads, keeps and signs these fields; it accepts a created time only on frozen keys.
    [Fact]
    public void A_renewal_has_the_bytes_that_other_builds_accept()
    {
        const long later = Now + Hour;
        Assert.Equal(
            $$"""{"key":"work:doc","value":7,"networkName":"work","timestamp":{{later}},"publisher":"{{Golden.A}}","space":"public","version":{{(1L << 52) + (Now * 1024)}},"expires":{{later + DhtRecord.LifetimeMs}}}""",
            Doc.Renew(later).Encode().ToString());
        Assert.True(DhtRecord.TryRead(Doc.Renew(later).Encode(), out DhtRecord? read, out _));
        Assert.Equal((Now, Doc.Renew(later).Fingerprint), (read.Written, read.Fingerprint));
    }

    [Fact]
    public void Renewed_tombstone_stays_a_tombstone()
    {
        DhtRecord gone = DhtRecord.Tombstone(Doc.Key, Golden.PeerB, Now).Renew(Now + Hour);

        Assert.True(DhtRecord.TryRead(gone.Encode(), out DhtRecord? read, out _));
        Assert.Equal((true, true, Now), (read.IsTombstone, read.IsRenewal, read.Written));
    }

    [Fact]
    public void A_frozen_value_is_renewed_under_the_time_when_it_was_first_written()
    {
        DhtRecord law = DhtRecord.Create(
            DhtKey.Owned(Work, Golden.PeerA, "law", frozen: true), Golden.Json("7"), Golden.PeerA, Now, version: 2, created: Now - 5);
        DhtRecord renewed = law.Renew(Now + Hour);

        Assert.Equal((Now - 5, 2L, false), (renewed.Created, renewed.Version, renewed.IsRenewal));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData((1L << 52) - 2, (1L << 52) - 1)]
    [InlineData((1L << 52) - 1, 1)]
    [InlineData((1L << 53) - 1, 1)]
    public void Next_version_increments_and_never_reaches_the_renewal_range(long version, long next) =>
        Assert.Equal(next, DhtRecord.Create(Doc.Key, Doc.Value, Doc.Publisher, Now, version).NextVersion);

    [Fact]
    public void Renewal_version_incremented_by_an_older_build_counts_as_a_write()
    {
        DhtRecord write = DhtRecord.Create(Doc.Key, Doc.Value, Golden.PeerB, Now + (2 * Hour), Doc.Renew(Now + Hour).Version + 1);

        Assert.Equal((false, Now + (2 * Hour)), (write.IsRenewal, write.Written));
    }

    [Fact]
    public void Write_time_after_the_timestamp_is_not_a_renewal()
    {
        long version = Doc.Renew(Now + Hour).Version;
        DhtRecord early = DhtRecord.Create(Doc.Key, Doc.Value, Doc.Publisher, Now - 1, version);

        Assert.Equal((false, Now - 1), (early.IsRenewal, early.Written));
        Assert.Throws<ArgumentException>(() => Doc.Renew(Now));
    }

    [Fact]
    public void Write_keeps_its_own_time_after_a_renewal_from_a_fast_clock()
    {
        const long ahead = Now + Hour;
        DhtRecord renewal = Doc.Renew(ahead);
        DhtRecord early = Write(renewal, Now + 5), late = Write(renewal, Now + 6), next = Write(late, Now + 7), after = Write(next, ahead + 9);

        Assert.Equal([(Now + 5, ahead + 1), (Now + 6, ahead + 1), (Now + 7, ahead + 2), (ahead + 9, ahead + 9)], Times(early, late, next, after));
        Assert.Equal((true, false, 1L), (next.IsRenewal, after.IsRenewal, after.Version));
    }

    [Fact]
    public void Write_from_a_slow_clock_is_later_than_the_record_it_replaces() =>
        Assert.Equal([(Now + 1, Now + 1), (Now + 1, Now + Hour + 1)], Times(Write(Doc, Now - 50), Write(Doc.Renew(Now + Hour), Now - 50)));

    private static DhtRecord Write(DhtRecord seen, long now)
    {
        (long timestamp, long version) = seen.Next(now);
        return DhtRecord.Create(Doc.Key, Doc.Value, Golden.PeerB, timestamp, version);
    }

    private static (long Written, long Timestamp)[] Times(params DhtRecord[] records) => [.. records.Select(r => (r.Written, r.Timestamp))];
}
