namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>Several links on a line of 64 kbit/s, whose queue is far longer than the round trip that they measured while it was idle.</summary>
public sealed class SlowLineTests
{
    private const double Mbit = 0.064;

    [Theory]
    [InlineData(1, 2_000)]
    [InlineData(3, 2_000)]
    [InlineData(5, 2_000)]
    [InlineData(3, 4_000)]
    [InlineData(5, 4_000)]
    public void Bursts_on_several_links_are_not_sent_twice(int links, int bufferMs)
    {
        const int Bursts = 10, Messages = 12, Bytes = 1_000;
        var line = new Bottleneck(1, Mbit, rttMs: 20, bufferMs);
        SctpFlow[] flows = [.. Enumerable.Range(0, links).Select(_ => new SctpFlow(line, new() { SilenceLimit = 15 * Bottleneck.Second }))];
        for (var burst = 0; burst < Bursts; burst++)
        {
            line.Run(30);
            for (var i = 0; i < Messages; i++)
                Array.ForEach(flows, flow => flow.SendMessage(Bytes));
        }

        line.Run(30);

        Assert.All(flows, flow => Assert.Equal(Bursts * Messages * Bytes, flow.Delivered));
        Assert.InRange(line.BytesCarried / (double)flows.Sum(flow => flow.Delivered), 1, 1.5);
    }

    [Theory]
    [InlineData(3, 2_000)]
    [InlineData(5, 2_000)]
    [InlineData(5, 4_000)]
    [InlineData(8, 4_000)]
    public void Busy_links_fill_the_line_with_new_data(int links, int bufferMs)
    {
        var line = new Bottleneck(1, Mbit, rttMs: 20, bufferMs);
        SctpFlow[] flows = [.. Enumerable.Range(0, links).Select(_ => new SctpFlow(line, new() { SilenceLimit = 15 * Bottleneck.Second }))];
        line.Run(3);
        Array.ForEach(flows, flow => flow.Start());

        Assert.InRange(line.Measure(300, flows).Sum(), 0.8, 1);
    }
}
