namespace PeerPigeon.WebRtc.Tests;

public sealed class TroubleLogTests
{
    [Fact]
    public void Each_warning_is_reported_once_up_to_64()
    {
        var told = new List<string>();
        var log = new TroubleLog(told.Add, new());

        for (int i = 0; i < 200; i++)
            log.Tell($"trouble {i / 2}");

        Assert.Equal(Enumerable.Range(0, 64).Select(i => $"trouble {i}"), told);
    }

    [Fact]
    public void Exception_from_the_callback_is_recorded_and_not_propagated()
    {
        var counters = new RtcCounters();
        var fault = new InvalidOperationException("the host's own");

        new TroubleLog(_ => throw fault, counters).Tell("trouble");

        Assert.Equal((0, fault), (counters.Faults, counters.LastFault));
    }
}
