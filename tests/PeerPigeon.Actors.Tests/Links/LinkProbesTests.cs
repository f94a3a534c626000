using PeerPigeon.Actors.Links;

namespace PeerPigeon.Actors.Tests;

/// <summary>A probe must not close a link that is slow, or is moving to another path.</summary>
public sealed class LinkProbesTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly LinkBench _bench = new("");
    private readonly LinkProbes _probes;
    private readonly FakeRoamingLink _link;

    public LinkProbesTests()
    {
        _link = new(_bench.Link);
        _bench.Remote.Attach(2, _link);
        _probes = new(Timeout, _bench.Remote, _bench.Output, _bench.Clock, _bench.Ends.Add);
    }

    [Fact]
    public void A_neighbour_that_does_not_answer_over_a_working_path_loses_its_link()
    {
        _probes.Probe();

        _bench.Clock.Advance(Timeout);

        Assert.Single(_bench.Ends);
    }

    [Theory, InlineData(false, 30), InlineData(true, 2)]
    public void Lenient_probe_waits_a_minute_unless_the_neighbour_leaves_the_hub(bool leavesHub, int timeouts)
    {
        _probes.Probe(allowsSlowLine: true);
        _bench.Clock.Advance((timeouts - 1) * Timeout);
        Assert.Empty(_bench.Ends);

        _probes.Probe(leavesHub, allowsSlowLine: !leavesHub);
        _bench.Clock.Advance(Timeout);

        Assert.Single(_bench.Ends);
    }

    [Fact]
    public void Silence_of_a_neighbour_that_has_left_the_hub_is_measured_from_its_last_frame()
    {
        var reports = 0;
        _probes.Overdue += () => reports++;
        _probes.Probe(hasLeftHub: true);
        _bench.Clock.Advance(Timeout / 8);

        _probes.OnReceived();
        _bench.Clock.Advance(Timeout / 8);
        Assert.Equal(0, reports);
        _bench.Clock.Advance(Timeout / 8);

        Assert.Equal(1, reports);
        Assert.Empty(_bench.Ends);
    }

    [Theory, InlineData(false, 30), InlineData(true, 1)]
    public void Probe_waits_while_a_large_frame_advances_and_a_minute_longer_unless_the_neighbour_has_left_the_hub(bool hasLeftHub, int timeouts)
    {
        _probes.Probe(hasLeftHub);
        for (var packet = 1; packet <= 50; packet++)
        {
            _link.FrameProgress = packet;
            _bench.Clock.Advance(Timeout);
        }

        _bench.Clock.Advance((timeouts - 1) * Timeout);
        Assert.Empty(_bench.Ends);
        _bench.Clock.Advance(Timeout);
        Assert.Single(_bench.Ends);
    }

    [Fact]
    public void Probe_waits_three_round_trips_of_a_slow_link()
    {
        _link.RoundTrip = Timeout;
        _probes.Probe(hasLeftHub: true);

        _bench.Clock.Advance(2.9 * Timeout);
        Assert.Empty(_bench.Ends);
        _bench.Clock.Advance(0.1 * Timeout);
        Assert.Single(_bench.Ends);
    }

    [Fact]
    public void The_probe_waits_while_the_link_recovers_and_once_more_after_it_has_moved()
    {
        _probes.Probe();
        _link.IsRecovering = true;
        _bench.Clock.Advance(5 * Timeout);
        (_link.IsRecovering, _link.PathChanges) = (false, 1);

        _bench.Clock.Advance(Timeout);
        Assert.Empty(_bench.Ends);
        _bench.Clock.Advance(Timeout);
        Assert.Single(_bench.Ends);
    }

    [Theory, InlineData(false, 1), InlineData(true, 0)]
    public void A_neighbour_whose_hub_session_ended_gets_time_to_recover_only_if_it_signals_again(bool signals, int ends)
    {
        _link.IsRecovering = true;
        _probes.Probe(hasLeftHub: true);
        if (signals)
            _probes.OnSignal();

        _bench.Clock.Advance(Timeout);

        Assert.Equal(ends, _bench.Ends.Count);
    }

    [Fact]
    public void A_relayed_link_outlasts_the_end_of_the_neighbours_hub_session()
    {
        _link.IsRecovering = _link.IsRelayed = true;
        _probes.Probe(hasLeftHub: true);

        _bench.Clock.Advance(3 * Timeout);

        Assert.Empty(_bench.Ends);
    }
}
