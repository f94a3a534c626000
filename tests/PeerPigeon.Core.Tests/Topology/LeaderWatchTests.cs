namespace PeerPigeon.Core.Tests;

public sealed class LeaderWatchTests
{
    [Fact]
    public void Beacon_of_a_greater_id_is_dropped_after_a_smaller_one()
    {
        var watch = new LeaderWatch(TimeSpan.FromSeconds(10));

        Assert.True(watch.Heard(Given.Peer(5), Given.Start));
        Assert.False(watch.Heard(Given.Peer(6), Given.At(9.999)));
        Assert.True(watch.Heard(Given.Peer(5), Given.At(9.999)));
        Assert.True(watch.Heard(Given.Peer(4), Given.At(10)));
        Assert.True(watch.IsLeader(Given.Peer(4)));
    }

    [Fact]
    public void Expired_leader_does_not_block_other_beacons()
    {
        var watch = new LeaderWatch(TimeSpan.FromSeconds(10));
        watch.Heard(Given.Peer(5), Given.Start);

        Assert.True(watch.Heard(Given.Peer(6), Given.At(10)));
    }
}
