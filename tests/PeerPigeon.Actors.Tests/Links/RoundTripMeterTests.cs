using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class RoundTripMeterTests
{
    [Fact]
    public void Round_trip_is_measured_when_the_link_opens_and_then_only_along_with_traffic()
    {
        LinkBench bench = new("");
        RoundTripMeter meter = new(bench.Output, bench.Clock);
        List<TimeSpan> measured = [];

        meter.Start(measured.Add);
        bench.Clock.Advance(TimeSpan.FromMilliseconds(40));
        Assert.True(DataFrameCodec.TryDecode(bench.Link.Sent[0].Payload, ProtocolLimits.Default, out DataFrame? ping, out _));
        meter.OnPong(new(Assert.IsType<LinkControl.Ping>(ping.Control).Nonce));
        bench.Clock.Advance(TimeSpan.FromHours(1));

        Assert.Equal([TimeSpan.FromMilliseconds(40)], measured);
        Assert.Single(bench.Link.Sent);

        meter.OnTraffic();
        meter.OnTraffic();

        Assert.Equal(2, bench.Link.Sent.Count);
    }
}
