using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.Shell;

public class StopSignalsTests
{
    private readonly ManualTime _time = new();
    private readonly List<int> _exits = [];

    [Fact]
    public void First_signal_requests_a_stop_and_the_second_exits_immediately()
    {
        using StopSignals signals = new(_time, _exits.Add);

        signals.Raise(ExitCodes.Interrupted);
        Assert.True(signals.Stopping.IsCancellationRequested);
        Assert.Equal(ExitCodes.Interrupted, signals.ExitCode);
        Assert.Empty(_exits);

        signals.Raise(ExitCodes.Terminated);
        Assert.Equal([ExitCodes.Terminated], _exits);
    }

    [Fact]
    public void Slow_stop_of_a_service_ends_the_service_instead_of_the_process()
    {
        using StopSignals signals = new(_time, service: new(_exits.Add, new CancellationToken(canceled: true)));
        Assert.True(signals.Stopping.IsCancellationRequested);
        Assert.Empty(_exits);

        _time.Advance(StopSignals.Deadline);

        Assert.Equal([ExitCodes.Terminated], _exits);
    }

    [Fact]
    public void A_stop_that_takes_too_long_is_cut_off_within_five_seconds()
    {
        using StopSignals signals = new(_time, _exits.Add);
        signals.Raise(ExitCodes.Terminated);

        _time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal([ExitCodes.Terminated], _exits);
    }
}
