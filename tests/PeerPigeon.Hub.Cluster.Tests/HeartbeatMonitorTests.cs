using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster.Tests;

public sealed class HeartbeatMonitorTests
{
    private static readonly MonotonicTime Start = MonotonicTime.Start;
    private static readonly ActorSelection Other = new(ActorRefs.Nobody, "/user/hub/ids");

    private readonly HeartbeatMonitor _signs = new(TimeSpan.FromSeconds(3));

    [Fact]
    public void Process_without_replies_is_silent_after_the_timeout()
    {
        Ask(0, 1, 2, 3);
        Assert.False(IsSilent(3));
        Assert.True(IsSilent(3.1));
    }

    [Fact]
    public void New_process_gets_the_full_timeout()
    {
        _signs.OnAsked([], Start);
        Ask(1, 2, 3, 4);
        Assert.False(IsSilent(4));
        Assert.True(IsSilent(4.1));
    }

    [Fact]
    public void No_process_is_silent_after_a_local_pause_until_the_next_heartbeat()
    {
        Ask(0, 1);
        Assert.False(IsSilent(10));
        Ask(10, 11, 12, 13);
        Assert.False(IsSilent(13));
        Assert.True(IsSilent(13.1));
    }

    [Fact]
    public void Lost_process_counts_as_missing_for_a_minute()
    {
        Ask(0, 1);
        Assert.False(_signs.IsAnyMissing(Start + TimeSpan.FromSeconds(2)));
        for (var second = 2; second <= 62; second++)
            _signs.OnAsked([], Start + TimeSpan.FromSeconds(second));
        Assert.True(_signs.IsAnyMissing(Start + TimeSpan.FromSeconds(61.9)));
        Assert.False(_signs.IsAnyMissing(Start + TimeSpan.FromSeconds(62)));
    }

    private void Ask(params IEnumerable<double> seconds)
    {
        foreach (double second in seconds)
            _signs.OnAsked([Other], Start + TimeSpan.FromSeconds(second));
    }

    private bool IsSilent(double second) => _signs.IsSilent(Other, Start + TimeSpan.FromSeconds(second));
}
