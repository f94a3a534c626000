namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>The links of one peer on a slow line with a buffer of a second or more, which they must not fill unless TCP does.</summary>
[Trait("Tier", "Commit")]
public sealed class DeepBufferTests
{
    // Bulk data may add a second to a request, and half of that is spent in the sender's own queues.
    private const int QueueBudgetMs = 500;

    [Theory]
    [InlineData(0.256, 0)]
    [InlineData(0.256, 3_000)]
    [InlineData(0.512, 0)]
    [InlineData(2, 0)]
    public void Links_that_take_turns_do_not_mistake_each_other_for_TCP(double mbit, int burstBytes) => Assert.All(Enumerable.Range(1, 5), seed =>
    {
        var line = new Bottleneck(seed, mbit, rttMs: 40, bufferMs: 1_000) { BurstBytes = burstBytes, Jitter = 5_000 };
        SctpFlow[] flows = Connect(line, links: 6);
        Queue<SctpFlow> waiting = new(flows);
        TakeTurn(line, waiting);
        TakeTurn(line, waiting);

        Assert.InRange(line.Measure(60, flows).Sum(), 0.8, 1);
        Assert.InRange(line.HighQueueMs, 0, QueueBudgetMs);
    });

    [Fact]
    public void Acknowledgements_that_arrive_together_do_not_raise_the_rate_of_the_line()
    {
        const int BytesPerSecond = 28_000;
        var share = new LineLoad.Share(new());
        for (var tenths = 10; tenths < 100; tenths++)
        {
            // The receiver pauses from 5.0 to 5.5 s.
            share.OnDelivered((tenths is >= 50 and < 55 ? 55 : tenths) * 100_000L, BytesPerSecond / 10);
        }

        Assert.Equal(BytesPerSecond, share.TotalRate * Bottleneck.Second, tolerance: 1);
    }

    [Fact]
    public void A_link_does_not_retransmit_what_waits_behind_the_packets_of_another()
    {
        var line = new Bottleneck(1, 0.256, rttMs: 40, bufferMs: 1_000);
        SctpFlow[] flows = Connect(line, links: 2);

        flows[0].SendMessage(10_000);
        flows[1].SendMessage(1_000);
        line.Run(2);

        Assert.Equal((1_100, 0), (flows[1].Delivered, flows[1].Statistics.Retransmissions));
    }

    [Theory]
    [InlineData(0.256, 1, 3_000)]
    [InlineData(0.256, 10, 3_000)]
    [InlineData(0.256, 1, 16_000)]
    [InlineData(0.256, 40, 16_000)]
    [InlineData(0.384, 1, 3_000)]
    [InlineData(0.512, 1, 16_000)]
    [InlineData(1, 1, 16_000)]
    public void The_burst_of_a_token_bucket_is_not_taken_for_the_rate_of_the_line(double mbit, int rttMs, int burstBytes)
    {
        var line = new Bottleneck(1, mbit, rttMs, bufferMs: 1_000) { BurstBytes = burstBytes };
        SctpFlow[] flows = Connect(line, links: 1);
        flows[0].Start();

        Assert.InRange(line.Measure(60, flows)[0], 0.8, 1);
        Assert.InRange(line.HighQueueMs, 0, QueueBudgetMs);
    }

    [Theory]
    [InlineData(0.256)]
    [InlineData(2)]
    public void One_late_acknowledgement_does_not_fill_a_buffer_that_never_drops(double mbit)
    {
        // The buffer of a TCP connection to a relay.
        var line = new Bottleneck(1, mbit, rttMs: 40, bufferMs: 60_000);
        SctpFlow[] flows = Connect(line, links: 1);
        line.Stall(100);
        flows[0].Start();

        Assert.InRange(line.Measure(20, flows)[0], 0.8, 1);
        Assert.InRange(line.HighQueueMs, 0, QueueBudgetMs);
    }

    [Theory]
    [InlineData(0.256, 1, true)]
    [InlineData(0.256, 1, false)]
    [InlineData(0.256, 2, true)]
    [InlineData(0.256, 2, false)]
    [InlineData(2, 1, true)]
    [InlineData(2, 1, false)]
    [InlineData(2, 2, true)]
    [InlineData(2, 2, false)]
    public void Links_get_a_quarter_of_the_line_beside_TCP_that_fills_the_buffer(double mbit, int links, bool isTcpFirst)
    {
        var line = new Bottleneck(1, mbit, rttMs: 40, bufferMs: 1_000);
        SctpFlow[] flows = Connect(line, links);
        var tcp = new CubicFlow(line);
        line.At(line.Now + (isTcpFirst ? 0 : 10 * Bottleneck.Second), tcp.Start);
        line.Run(5);
        Array.ForEach(flows, flow => flow.Start());
        line.Run(20);

        Assert.InRange(line.Measure(180, flows).Sum(), 0.25, 0.8);
    }

    private static SctpFlow[] Connect(Bottleneck line, int links)
    {
        SctpOptions options = new() { Load = new(), SilenceLimit = 15 * Bottleneck.Second };
        SctpFlow[] flows = [.. Enumerable.Range(0, links).Select(_ => new SctpFlow(line, options))];
        line.Run(3);
        foreach (SctpFlow flow in flows)
        {
            flow.SendMessage();
            line.Run(0.5);
        }

        return flows;
    }

    // As in a mesh, a link sends for half a second, and the next one starts when that has been delivered.
    private static void TakeTurn(Bottleneck line, Queue<SctpFlow> waiting)
    {
        SctpFlow flow = waiting.Dequeue();
        flow.SetTurn(hasTurn: true);
        line.At(line.Now + (Bottleneck.Second / 2), End);

        void End()
        {
            flow.SetTurn(hasTurn: false);
            if (flow.IsDrained)
            {
                waiting.Enqueue(flow);
                TakeTurn(line, waiting);
            }
            else
            {
                line.At(line.Now + 10_000, End);
            }
        }
    }
}
