using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

public sealed class UnlistedNamesTests
{
    private static readonly MonotonicTime Start = MonotonicTime.Start;
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly NetworkName Hidden = NetworkName.Parse("hidden");

    [Fact]
    public void Name_stays_unlisted_for_a_day_after_the_last_requester()
    {
        UnlistedNames names = new(Day, 10);
        names.Request(Hidden, Start);
        names.Request(Hidden, Start);
        names.Release(Hidden, Start + TimeSpan.FromHours(1));
        names.Expire(Start + TimeSpan.FromDays(10));
        Assert.True(names.Contains(Hidden));

        names.Release(Hidden, Start + TimeSpan.FromDays(10));
        names.Expire(Start + TimeSpan.FromDays(11) - TimeSpan.FromSeconds(1));
        Assert.True(names.Contains(Hidden));
        names.Expire(Start + TimeSpan.FromDays(11));
        Assert.False(names.Contains(Hidden));
    }

    [Fact]
    public void New_request_cancels_the_expiry()
    {
        UnlistedNames names = new(Day, 10);
        names.Request(Hidden, Start);
        names.Release(Hidden, Start);
        names.Request(Hidden, Start + TimeSpan.FromHours(23));
        names.Expire(Start + TimeSpan.FromDays(5));
        Assert.True(names.Contains(Hidden));
    }

    [Fact]
    public void Global_is_always_listed()
    {
        UnlistedNames names = new(Day, 10);
        names.Request(NetworkName.Global, Start);
        Assert.False(names.Contains(NetworkName.Global));
    }

    [Fact]
    public void Full_table_evicts_the_earliest_expiry_but_no_requested_name()
    {
        UnlistedNames names = new(Day, 2);
        names.Request(NetworkName.Parse("one"), Start);
        names.Release(NetworkName.Parse("one"), Start);
        names.Request(NetworkName.Parse("two"), Start);
        Assert.False(names.Request(Hidden, Start + TimeSpan.FromHours(1)));
        Assert.False(names.Contains(NetworkName.Parse("one")));
        Assert.True(names.Contains(NetworkName.Parse("two")));
        Assert.True(names.Contains(Hidden));
    }
}
