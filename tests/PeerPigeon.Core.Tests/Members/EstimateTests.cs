using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

[Trait("Tier", "Commit")]
public sealed class EstimateTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(64)]
    public void Network_size_is_exact_while_all_members_fit_into_the_view(int others)
    {
        var bench = new MemberViewFixture();
        for (var peer = 1; peer <= others; peer++)
            bench.Alive(peer);

        Assert.Equal(others + 1, bench.View.Estimate(Given.At(0)));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1000)]
    [InlineData(5000)]
    public void Estimates_in_a_large_network_are_near_the_true_size(int size)
    {
        double[] ratios =
        [
            .. Enumerable.Range(0, 60).Select(self =>
            {
                var bench = new MemberViewFixture(self: self * 7, seed: (ulong)self);
                for (var peer = 0; peer < size; peer++)
                    bench.Alive(peer);
                return bench.View.Estimate(Given.At(1)) / (double)size;
            }).Order(),
        ];

        Assert.InRange(ratios[ratios.Length / 2], 0.85, 1.15);
        Assert.InRange(ratios.Count(ratio => ratio is >= 0.7 and <= 1.3), ratios.Length * 85 / 100, ratios.Length);
        Assert.InRange(ratios[0], 0.4, 1);
        Assert.InRange(ratios[^1], 1, 2.2);
    }

    [Fact]
    public void Size_of_a_shrunk_network_is_exact_again_after_the_departed_leases_expire()
    {
        var bench = new MemberViewFixture();
        for (var peer = 1; peer <= 300; peer++)
            bench.Alive(peer);
        foreach (PeerId gone in bench.Ids.Skip(20).ToArray())
            bench.View.Gone(gone, new(1000, 2), isProven: true);

        int[] left = [.. bench.Ids.Select((_, index) => index)];
        Assert.Equal(left.Length + 1, bench.View.Estimate(Given.At(MemberViewFixture.Lease.TotalSeconds + 1)));
    }

    [Theory]
    [InlineData(10, 60)]
    [InlineData(60, 60)]
    [InlineData(1000, 1000)]
    public void Frequent_announcement_interval_and_lease_grow_with_the_network_size(int members, double seconds)
    {
        MemberRules rules = new MemberRules().Frequent;
        var plan = new AnnouncePlan(rules, new SeededRandom(1));
        plan.Start(Given.At(0));
        Assert.InRange((plan.Due!.Value - Given.Start).TotalSeconds, 0, 0.5);
        plan.Announce(members, Given.At(0));
        Assert.InRange((plan.Due.Value - Given.Start).TotalSeconds, 5, 15);

        TimeSpan lease = plan.Announce(members, Given.At(10));

        Assert.InRange((plan.Due.Value - Given.Start).TotalSeconds, 10 + (seconds * 0.8), 10 + (seconds * 1.2));
        Assert.Equal(TimeSpan.FromSeconds((seconds * 3.6) + 30), lease);
    }

    [Fact]
    public void Refutation_is_immediate_but_rate_limited()
    {
        AnnouncePlan plan = Speaking();
        Assert.True(plan.Refute(isOld: false, Given.At(20)));
        Assert.Equal(Given.At(20), plan.Due);
        plan.Announce(10, Given.At(20));

        Assert.True(plan.Refute(isOld: false, Given.At(20.1)));
        Assert.Equal(Given.At(21), plan.Due);
        plan.Announce(10, Given.At(21));
        Assert.False(plan.Refute(isOld: true, Given.At(22)));
    }

    [Fact]
    public void Unknown_members_trigger_an_early_announcement_once_per_half_interval()
    {
        AnnouncePlan plan = Speaking();
        plan.Announce(10, Given.At(60));
        MonotonicTime? due = plan.Due;

        plan.HeardStranger(10, Given.At(62));
        Assert.Equal(due, plan.Due);
        plan.HeardStranger(10, Given.At(62));
        Assert.InRange((plan.Due!.Value - Given.Start).TotalSeconds, 62, 64);
        plan.Announce(10, plan.Due.Value);
        for (var i = 0; i < 100; i++)
            plan.HeardStranger(10, Given.At(65));
        Assert.InRange((plan.Due.Value - Given.Start).TotalSeconds, 92, 94);
    }

    [Fact]
    public void Few_unknown_members_in_a_large_network_trigger_no_announcement()
    {
        AnnouncePlan plan = Speaking();
        plan.Announce(1000, Given.At(60));
        MonotonicTime due = plan.Due!.Value;

        for (var i = 0; i < 61; i++)
            plan.HeardStranger(1000, Given.At(62));
        for (var i = 0; i < 61; i++)
            plan.HeardStranger(1000, Given.At(2000));
        Assert.Equal(due, plan.Due);
        plan.HeardStranger(1000, Given.At(2000));
        Assert.InRange((plan.Due.Value - Given.Start).TotalSeconds, 2000, 2200);
    }

    [Fact]
    public void Member_seen_within_a_lease_is_not_new()
    {
        var heard = new HeardMembers(100, Given.At(0));
        RingPosition one = RingPosition.OfPeer(Given.Peer(1));

        Assert.True(heard.Note(one, MemberViewFixture.Lease, Given.At(0)));
        Assert.False(heard.Note(one, MemberViewFixture.Lease, Given.At(MemberViewFixture.Lease.TotalSeconds + 1)));
        Assert.True(heard.Note(one, MemberViewFixture.Lease, Given.At((MemberViewFixture.Lease.TotalSeconds * 4) + 1)));
    }

    private static AnnouncePlan Speaking()
    {
        var plan = new AnnouncePlan(new(), new SeededRandom(1));
        plan.Start(Given.At(0));
        plan.Announce(10, Given.At(0));
        plan.Announce(10, Given.At(10));
        return plan;
    }
}
