namespace PeerPigeon.Hub.Tests;

/// <summary>Many peers join one network, one per millisecond. Introductions reach members in few writes and in bounded time.</summary>
[Trait("Tier", "Commit")]
public sealed class IntroductionBatchSpecs
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void Large_batch_waits_while_peers_keep_joining_but_not_beyond_the_longest_wait()
    {
        using VirtualHub hub = new("introductions.top-up = 0");
        List<VirtualClient> members = Gather(hub);
        List<int> deliveries = [];
        for (var elapsed = 0; elapsed <= 2 * IntroductionBatcher.LongestWait.TotalMilliseconds + 10; elapsed++)
        {
            VirtualClient newcomer = hub.Join(HubClient.Name(members.Count + 1), "gaming");
            Assert.Equal(20, newcomer.Of("peer-discovered").Count());
            members.Add(newcomer);
            long waiting = Waiting(hub, members);
            hub.Time.Advance(Millisecond);
            if (waiting > 0 && Waiting(hub, members) == 0)
                deliveries.Add(elapsed + 1);
        }

        Assert.Equal([250, 500], deliveries);
    }

    [Fact]
    public void Large_batch_is_sent_as_soon_as_joins_pause()
    {
        using VirtualHub hub = new("introductions.top-up = 0");
        List<VirtualClient> members = Gather(hub);
        for (var i = 0; i < 2 * IntroductionBatcher.Interval.TotalMilliseconds; i++)
        {
            hub.Time.Advance(Millisecond);
            members.Add(hub.Join(HubClient.Name(members.Count + 1), "gaming"));
        }

        Assert.NotEqual(0, Waiting(hub, members));
        hub.Time.Advance(IntroductionBatcher.QuietPeriod);
        Assert.Equal(0, Waiting(hub, members));
    }

    [Fact]
    public void Member_that_is_queued_repeatedly_does_not_make_a_batch_large()
    {
        using VirtualHub hub = new("introductions.top-up = 0");
        VirtualClient[] members = [.. Enumerable.Range(1, 20).Select(i => hub.Join(HubClient.Name(i), "gaming"))];
        hub.Time.Advance(IntroductionBatcher.LongestWait);
        for (var i = 0; i < IntroductionBatcher.Interval.TotalMilliseconds; i++)
        {
            foreach (VirtualClient other in members[1..])
                members[0].Offer(other, "gaming");      // its queued introductions are sent before the offer
            members[0].Announce("gaming");
            hub.Time.Advance(Millisecond);
        }

        Assert.Equal(hub.Gate.Counters.Introduced, members.Sum(member => member.Of("peer-discovered").Count()));
    }

    private static List<VirtualClient> Gather(VirtualHub hub)
    {
        List<VirtualClient> members = [.. Enumerable.Range(1, 2 * IntroductionBatcher.LargeBatch).Select(i => hub.Join(HubClient.Name(i), "gaming"))];
        hub.Time.Advance(IntroductionBatcher.LongestWait);
        return members;
    }

    // Each client's first frame is the hub's greeting; all others are introductions.
    private static long Waiting(VirtualHub hub, List<VirtualClient> members) =>
        hub.Gate.Counters.Introduced - members.Sum(member => member.Frames.Count - 1);
}
