namespace PeerPigeon.WebRtc.Tests.Sctp;

public sealed class RetryTimerTests
{
    [Fact]
    public void Retry_delay_doubles_up_to_the_limit_and_the_last_retry_ends_the_association()
    {
        var options = new SctpOptions { RtoInitial = 300, RtoMax = 1_000, MaxHandshakeTries = 3 };
        string? failure = null;
        var timer = new RetryTimer(options, new(options, new(options), reason => failure = reason));
        timer.Arm(0);

        var due = new List<long>();
        do
            due.Add(timer.Deadline);
        while (timer.Retry(timer.Deadline));

        Assert.Equal([300, 900, 1_900, 2_900], due);
        Assert.Equal("no answer to 3 attempts in state Closed", failure);
    }

    [Fact]
    public void Round_trip_is_measured_only_without_retransmission()
    {
        var options = new SctpOptions();
        var timer = new RetryTimer(options, new(options, new(options), _ => { }));
        timer.Arm(1_000);
        Assert.Equal(500, timer.RoundTrip(1_500));

        timer.Retry(2_000);

        Assert.Null(timer.RoundTrip(2_500));
    }
}
