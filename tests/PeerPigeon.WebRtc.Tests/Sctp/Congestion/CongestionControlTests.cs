namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>A bulk transfer on a simulated line, alone and beside other flows. Headers take 7 % of the line.</summary>
[Trait("Tier", "Commit")]
public sealed class CongestionControlTests
{
    [Theory]
    [InlineData(20, 4)]
    [InlineData(80, 15)]
    [InlineData(4, 20)]
    [InlineData(20, 35)]
    [InlineData(20, 50)]
    [InlineData(80, 80)]
    [InlineData(20, 250)]
    public void A_transfer_that_joins_CUBIC_gets_a_fair_share(int rttMs, int bufferMs)
    {
        var line = new Bottleneck(1, 20, rttMs, bufferMs);
        SctpFlow sctp = Connect(line);
        var tcp = new CubicFlow(line);
        tcp.Start();
        line.Run(2);
        sctp.Start();
        line.Run(8);

        Assert.InRange(Share(line, sctp, tcp), 0.3, 0.7);
        Assert.InRange(line.DropRate, 0, 0.025);
    }

    [Theory]
    [InlineData(80, 80)]
    [InlineData(200, 200)]
    [InlineData(20, 250)]
    public void A_transfer_after_small_messages_gets_a_quarter_whenever_it_joins_CUBIC(int rttMs, int bufferMs) =>
        Assert.All(Enumerable.Range(1, 8), seed =>
        {
            var line = new Bottleneck(seed, 20, rttMs, bufferMs);
            SctpFlow sctp = Connect(line);
            var tcp = new CubicFlow(line);
            tcp.Start();
            for (var i = 0; i < 5 * seed; i++)
            {
                sctp.SendMessage();
                line.Run(0.4);
            }

            sctp.Start();
            line.Run(8);

            Assert.InRange(Share(line, sctp, tcp), 0.25, 0.75);
        });

    [Theory]
    [InlineData(80, 15)]
    [InlineData(200, 200)]
    [InlineData(20, 250)]
    public void A_transfer_keeps_a_fair_share_when_CUBIC_joins(int rttMs, int bufferMs)
    {
        var line = new Bottleneck(2, 20, rttMs, bufferMs);
        SctpFlow sctp = Connect(line);
        var tcp = new CubicFlow(line);
        sctp.Start();
        line.Run(5);
        tcp.Start();
        line.Run(8);

        Assert.InRange(Share(line, sctp, tcp), 0.3, 0.7);
    }

    [Theory]
    [InlineData(50)]
    [InlineData(250)]
    public void A_transfer_shares_a_buffer_of_several_round_trips_with_BBR(int bufferMs)
    {
        var line = new Bottleneck(3, 20, 20, bufferMs);
        SctpFlow sctp = Connect(line);
        var tcp = new BbrFlow(line);
        tcp.Start();
        line.Run(2);
        sctp.Start();
        line.Run(8);

        Assert.InRange(Share(line, sctp, tcp), 0.25, 0.75);
    }

    [Fact]
    public void Among_many_TCP_flows_a_transfer_takes_about_as_much_as_each()
    {
        var line = new Bottleneck(4, 20, 80, 80);
        SctpFlow sctp = Connect(line);
        CubicFlow[] others = [.. Enumerable.Range(0, 16).Select(_ => new CubicFlow(line))];
        foreach (CubicFlow other in others)
        {
            other.Start();
            line.Run(0.3);
        }

        sctp.Start();
        line.Run(10);
        double[] rates = line.Measure(30, [sctp, .. others]);

        Assert.InRange(rates[0] / rates[1..].Average(), 0.5, 2);
    }

    [Theory]
    [InlineData(20, 4)]
    [InlineData(80, 15)]
    public void A_small_buffer_rarely_overflows(int rttMs, int bufferMs)
    {
        var line = new Bottleneck(5, 20, rttMs, bufferMs);

        Assert.InRange(RateAlone(line), 0.85, 1);
        Assert.InRange(line.DropRate, 0, 0.005);
    }

    [Theory]
    [InlineData(0.25, 20, 200)]
    [InlineData(1, 20, 50)]
    [InlineData(2, 20, 20)]
    [InlineData(10, 20, 5)]
    [InlineData(10, 80, 16)]
    [InlineData(20, 4, 5)]
    [InlineData(20, 20, 5)]
    [InlineData(20, 200, 40)]
    public void Single_transfer_saturates_the_line_without_filling_a_deep_buffer(double mbit, int rttMs, int queueMs)
    {
        var line = new Bottleneck(6, mbit, rttMs, 2_000);

        Assert.InRange(RateAlone(line), 0.88, 1);
        Assert.InRange(line.MedianQueueMs, 0, queueMs);
    }

    [Fact]
    public void Slow_start_ends_before_it_builds_a_long_queue()
    {
        // A packet takes 1 ms on this line.
        const int RttMs = 20, PacketMs = 1;
        var line = new Bottleneck(12, 10, RttMs, 500);
        SctpFlow flow = Connect(line);
        flow.Start();

        Assert.InRange(line.Measure(1, flow)[0], 0.85, 1);

        // Slow start ends when the round trip has doubled. The packet that shows this left with two round trips of data in flight. When it is
        // acknowledged, that has doubled to four, of which three are queued. Four acknowledgements confirm it, and each adds two packets.
        Assert.InRange(line.LongestQueueMs, 0, (3 * (RttMs + PacketMs)) + (4 * 2 * PacketMs));

        // The target is a fifth of the round trip, and doubles once because one backoff cannot drain that queue. A packet is also on the wire.
        Assert.InRange(line.MedianQueueMs, 0, (2 * RttMs / 5) + PacketMs);
    }

    [Theory]
    [InlineData(20, 15, 50)]
    [InlineData(20, 15, 300)]
    [InlineData(3, 10, 30)]
    public void Jitter_is_not_mistaken_for_queueing(int rttMs, int jitterMs, int holdMs)
    {
        var line = new Bottleneck(13, 10, rttMs, 200);
        line.Wander(jitterMs, holdMs);

        Assert.InRange(RateAlone(line), 0.82, 1);
        Assert.InRange(line.MedianQueueMs, 0, 20);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void Transfers_that_connect_while_others_run_get_equal_shares(int count)
    {
        var line = new Bottleneck(14, 10, 20, 500);
        var flows = new SctpFlow[count];
        for (var i = 0; i < count; i++)
        {
            flows[i] = Connect(line);
            flows[i].Start();
        }

        line.Run(3);

        Assert.All(line.Measure(15, flows), rate => Assert.InRange(rate * count, 0.75, 1.1));
        Assert.InRange(line.MedianQueueMs, 0, 10 * count);
    }

    [Theory]
    [InlineData(26)]
    [InlineData(35)]
    [InlineData(55)]
    public void A_slightly_longer_route_does_not_starve_a_transfer(int rttMs)
    {
        var line = new Bottleneck(15, 10, 20, 500);
        SctpFlow sctp = Connect(line);
        sctp.Start();
        line.Run(5);

        line.RoundTrip = rttMs * 1_000;

        Assert.InRange(line.Measure(15, sctp)[0], 0.65, 1);
    }

    [Theory]
    [InlineData(20, 0.001, 500)]
    [InlineData(20, 0.03, 500)]
    [InlineData(80, 0.01, 500)]
    [InlineData(80, 0.01, 8_000)]
    [InlineData(200, 0.03, 500)]
    public void Random_loss_is_not_mistaken_for_congestion(int rttMs, double loss, int jitter)
    {
        var line = new Bottleneck(7, 20, rttMs, Math.Max(50, rttMs)) { Loss = loss, Jitter = jitter };

        Assert.InRange(RateAlone(line), 0.8, 1);
    }

    [Fact]
    public void A_transfer_recovers_quickly_from_the_burst_after_a_stall()
    {
        static double Rate(int seed)
        {
            var line = new Bottleneck(seed, 20, 80, 80);
            SctpFlow flow = Connect(line);
            flow.Start();
            for (var i = 0; i < 10; i++)
                line.At(line.Now + line.Random.Next(15_000_000), () => line.Stall(75 + line.Random.Next(150)));
            line.Run(3);
            return line.Measure(12, flow)[0];
        }

        Assert.InRange(Enumerable.Range(1, 8).Average(Rate), 0.8, 1);
    }

    [Fact]
    public void Loss_above_the_tolerance_reduces_the_window()
    {
        static double Rate(double tolerance) => RateAlone(new(8, 20, 20, 50) { Loss = 0.12 }, new() { LossTolerance = tolerance });

        Assert.InRange(Rate(0.05) / Rate(0.3), 0.01, 0.6);
    }

    [Theory]
    [InlineData(20, 4)]
    [InlineData(2, 2)]
    public void Several_transfers_share_a_line_without_filling_its_buffer(double mbit, int count)
    {
        var line = new Bottleneck(9, mbit, 20, 500);
        var flows = new SctpFlow[count];
        for (var i = 0; i < count; i++)
        {
            flows[i] = Connect(line);
            flows[i].Start();
        }

        line.Run(20);

        Assert.All(line.Measure(20, flows), rate => Assert.InRange(rate * count, 0.6, 1.3));
        Assert.InRange(line.MedianQueueMs, 0, 50);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_queue_is_short_again_after_TCP_has_left(int count)
    {
        var line = new Bottleneck(10, 20, 20, 250);
        SctpFlow[] flows = [.. Enumerable.Range(0, count).Select(_ => Connect(line))];
        var tcp = new CubicFlow(line);
        tcp.Start();
        Array.ForEach(flows, flow => flow.Start());
        line.Run(20);
        tcp.Stop();
        line.Run(12);

        Assert.InRange(line.Measure(10, flows).Sum(), 0.88, 1);
        Assert.InRange(line.MedianQueueMs, 0, 40);
    }

    [Fact]
    public void Longer_route_is_not_mistaken_for_queueing_permanently()
    {
        var line = new Bottleneck(11, 10, 20, 500);
        SctpFlow sctp = Connect(line);
        sctp.Start();
        line.Run(5);
        line.RoundTrip = 100_000;

        Assert.InRange(line.Measure(70, sctp)[0], 0.8, 1);
        Assert.InRange(line.Measure(10, sctp)[0], 0.88, 1);
        Assert.InRange(line.MedianQueueMs, 0, 40);
    }

    private static SctpFlow Connect(Bottleneck line, SctpOptions? options = null)
    {
        var flow = new SctpFlow(line, options);
        line.Run(3);
        return flow;
    }

    private static double RateAlone(Bottleneck line, SctpOptions? options = null)
    {
        SctpFlow flow = Connect(line, options);
        flow.Start();
        line.Run(3);
        return line.Measure(20, flow)[0];
    }

    private static double Share(Bottleneck line, SctpFlow sctp, TcpFlow tcp)
    {
        double[] rates = line.Measure(22, sctp, tcp);
        return rates[0] / rates.Sum();
    }
}
