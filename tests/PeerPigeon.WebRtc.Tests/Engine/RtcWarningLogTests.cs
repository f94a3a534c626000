namespace PeerPigeon.WebRtc.Tests;

public sealed class RtcWarningLogTests
{
    [Fact]
    public void Each_warning_is_reported_once_up_to_64()
    {
        var told = new List<string>();
        var log = new RtcWarningLog(told.Add, new());

        for (int i = 0; i < 200; i++)
            log.Report($"trouble {i / 2}");

        Assert.Equal(Enumerable.Range(0, 64).Select(i => $"trouble {i}"), told);
    }

    [Fact]
    public void Exception_from_the_callback_is_recorded_and_not_propagated()
    {
        var counters = new RtcCounters();
        var fault = new InvalidOperationException("the host's own");

        new RtcWarningLog(_ => throw fault, counters).Report("trouble");

        Assert.Equal((0, fault), (counters.Faults, counters.LastFault));
    }
}
