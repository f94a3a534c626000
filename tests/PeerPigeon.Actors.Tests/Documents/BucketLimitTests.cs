using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Quotas, the room for own writes, and the number of buckets.</summary>
[Trait("Tier", "Commit")]
public sealed class BucketLimitTests() : BucketBench("peerpigeon.storage { bytes = 1 MiB, max-buckets = 3, bucket-bytes { \"logs.eu\" = 128 KiB } }")
{
    private static readonly string Photo = new('x', 50_000);

    [Fact]
    public void Quota_limits_one_bucket_and_leaves_the_others_their_room()
    {
        SimulatedPeer peer = Add("logs.eu", "photos");
        Put(peer, "logs.eu", "1", Photo);
        Put(peer, "logs.eu", "2", Photo);

        MeshException refused = Assert.Throws<MeshException>(() => Put(peer, "logs.eu", "3", Photo));
        Put(peer, "photos", "1", Photo);

        Assert.Equal(MeshErrors.StoreFull, refused.Code);
        Assert.Contains("quota of 131072 (storage.bucket-bytes)", refused.Message, StringComparison.Ordinal);
        Assert.Equal((131_072, null), (UsageOf(peer, "logs.eu").Quota, UsageOf(peer, "photos").Quota));
    }

    [Fact]
    public void Equal_limits_converge_until_the_store_is_full_and_own_writes_still_fit()
    {
        SimulatedPeer server = Add("default", "photos"), sensor = Add("default", "photos");
        Assert.Equal(20, Fill(server, "photos"));
        World.Advance(Minute);
        Assert.Equal(Usage(server).Bytes, Usage(sensor).Bytes);

        int own = Fill(sensor, "default");

        Assert.Equal(5, own);
        Assert.InRange(Usage(sensor).Bytes, 1 << 20, 5 << 18);
    }

    [Fact]
    public void Buckets_of_other_members_are_bounded_and_do_not_lock_the_application_out()
    {
        SimulatedPeer all = Add("*"), greedy = Add("a", "b", "c", "d", "e");
        foreach (string bucket in (string[])["a", "b", "c", "d", "e"])
            Put(greedy, bucket, "x", "1");
        World.Advance(5 * Minute);
        Assert.Equal(1 + 3, Usage(all).Buckets.Length);

        foreach (string bucket in (string[])["f", "g", "h"])
            Put(all, bucket, "x", "1");

        Assert.Equal(MeshErrors.StoreFull, Refused(() => Put(all, "i", "x", "1")));
    }

    [Fact]
    public void Empty_buckets_are_evicted_at_the_limit()
    {
        SimulatedPeer all = Add("*"), idle = Add("a", "b", "c");
        World.Advance(Minute);
        idle.Leave();
        World.Advance(2 * Minute);

        SimulatedPeer shop = Add("sales");
        Put(shop, "sales", "monday", "7");
        World.Advance(Minute);

        Assert.Contains(Usage(all).Buckets, bucket => bucket.Name == "sales");
    }

    private int Fill(SimulatedPeer peer, string bucket)
    {
        var count = 0;
        Assert.Equal(MeshErrors.StoreFull, Refused(() =>
        {
            for (; count < 100; count++)
                Put(peer, bucket, $"{count}", Photo);
        }));
        return count;
    }
}
