using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class SuspicionTests
{
    private readonly MemberViewFixture _bench = new();

    public SuspicionTests() => _bench.Alive(1, sequence: 3);

    [Theory]
    [InlineData(1, 30)]
    [InlineData(2, 17.5)]
    [InlineData(4, 5)]
    [InlineData(9, 5)]
    public void Suspicion_timeout_shrinks_with_more_suspecters(int suspecters, double seconds)
    {
        for (var by = 1; by <= suspecters; by++)
            _bench.Suspect(1, by: 100 + by, at: 0, sequence: 3);
        Assert.True(_bench.Fact(1).IsSuspected);

        _bench.Run(until: seconds - 0.1);
        Assert.Single(_bench.Ids);
        _bench.Run(until: seconds + 0.1);
        Assert.Empty(_bench.Ids);
    }

    [Fact]
    public void One_suspecter_counts_once()
    {
        Assert.Equal(SuspicionVerdict.Noted, _bench.Suspect(1, by: 2, sequence: 3));
        Assert.Equal(SuspicionVerdict.Known, _bench.Suspect(1, by: 2, sequence: 3));

        _bench.Run(until: 29);
        Assert.Single(_bench.Ids);
    }

    [Fact]
    public void Worse_local_health_lengthens_the_suspicion_timeout()
    {
        _bench.Suspect(1, by: 2, sequence: 3);

        _bench.Run(until: 149, factor: 5);
        Assert.Single(_bench.Ids);
        _bench.Run(until: 151, factor: 5);
        Assert.Empty(_bench.Ids);
    }

    [Fact]
    public void Newer_announcement_refutes_a_suspicion_and_older_suspicions_are_ignored()
    {
        _bench.Suspect(1, by: 2, sequence: 3);

        _bench.Alive(1, sequence: 4, at: 1);

        Assert.False(_bench.Fact(1).IsSuspected);
        Assert.Equal(SuspicionVerdict.Refuted, _bench.Suspect(1, by: 3, at: 2, sequence: 3));
        _bench.Run(until: 200);
        Assert.Single(_bench.Ids);
    }

    [Fact]
    public void Suspicion_about_a_missed_announcement_counts_until_the_next_announcement()
    {
        Assert.Equal(SuspicionVerdict.Noted, _bench.Suspect(1, by: 2, incarnation: 999_999, sequence: 99));

        Assert.Equal(MemberVerdict.Renewed, _bench.Alive(1, sequence: 4, at: 1));
        Assert.False(_bench.Fact(1).IsSuspected);
    }

    [Fact]
    public void Neighbour_is_not_removed_while_its_link_is_open()
    {
        _bench.View.Linked(Given.Peer(1));

        Assert.Equal(SuspicionVerdict.Linked, _bench.Suspect(1, by: 2, sequence: 3));
        _bench.Run(until: 10_000);
        Assert.Single(_bench.Ids);

        _bench.View.Unlinked(Given.Peer(1));
        _bench.Run(until: 10_000);
        Assert.Empty(_bench.Ids);
    }

    [Fact]
    public void Unknown_member_is_not_suspected()
    {
        Assert.Equal(SuspicionVerdict.Unknown, _bench.Suspect(7, by: 2));
        Assert.Null(_bench.View.Doubt(Given.Peer(7)));
    }

    [Fact]
    public void Expired_lease_leads_to_suspicion_and_then_removal()
    {
        double lease = MemberViewFixture.Lease.TotalSeconds;

        _bench.Run(until: lease + 0.1);
        Assert.True(_bench.Fact(1).IsSuspected);
        _bench.Run(until: lease + 29);
        Assert.Single(_bench.Ids);
        _bench.Run(until: lease + 31);
        Assert.Empty(_bench.Ids);
        Assert.Equal(MemberVerdict.Returned, _bench.Alive(1, sequence: 4, at: lease + 40));
    }

    [Fact]
    public void Member_with_enough_suspecters_is_not_reported_again()
    {
        Assert.Equal(new MemberNotice.Suspect(Given.Peer(1), 1000, 3), _bench.View.Doubt(Given.Peer(1)));

        for (var by = 1; by <= _bench.Rules.Suspecters; by++)
            _bench.Suspect(1, by: 100 + by, sequence: 3);
        Assert.Null(_bench.View.Doubt(Given.Peer(1)));
    }

    [Fact]
    public void Departed_member_listed_by_a_neighbour_is_suspected_once_a_minute()
    {
        _bench.View.Gone(Given.Peer(1), new(1000, 4), isProven: true);
        KnownMember old = new(Given.Peer(1), 1000, 3), newer = new(Given.Peer(1), 1001, 1);

        Assert.Empty(_bench.View.Contradict([newer], Given.At(0)));
        Assert.Equal(new MemberNotice.Suspect(Given.Peer(1), 1000, 3), Assert.Single(_bench.View.Contradict([old], Given.At(0))));
        Assert.Empty(_bench.View.Contradict([old], Given.At(59)));
        Assert.Single(_bench.View.Contradict([old], Given.At(61)));
    }

    [Fact]
    public void Health_worsens_with_each_lost_link_and_recovers_in_time()
    {
        var health = new OwnHealth();
        Assert.Equal(1, health.Factor(links: 3, Given.At(0)));

        for (var i = 0; i < 10; i++)
            health.Worsen(Given.At(0));
        Assert.Equal(5, health.Factor(links: 3, Given.At(1)));
        Assert.Equal(4, health.Factor(links: 3, Given.At(31)));
        Assert.Equal(1, health.Factor(links: 3, Given.At(200)));
        Assert.Equal(5, health.Factor(links: 0, Given.At(200)));
    }
}
