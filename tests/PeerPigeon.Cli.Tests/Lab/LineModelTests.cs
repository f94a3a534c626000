using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class LineModelTests
{
    // 1,000 bytes take 100 ms.
    private static readonly NetworkImpairment Slow = new(TimeSpan.FromMilliseconds(30), TimeSpan.Zero, 0) { BitsPerSecond = 80_000 };

    private readonly LineModel _line = new(new Random(1));

    [Fact]
    public void Frames_wait_for_their_predecessors_and_an_idle_line_saves_no_credit() =>
        Assert.Equal([130, 230, 5130, 5230], [Send(0, Slow), Send(0, Slow), Send(5000, Slow), Send(5000, Slow)]);

    [Fact]
    public void Full_queue_drops_frames_until_it_has_drained()
    {
        double?[] burst = [.. Enumerable.Range(0, 100).Select(_ => Send(0, Slow))];

        Assert.Equal(13, burst.Count(arrival => arrival is not null));
        Assert.Equal(1430, Send(200, Slow));
    }

    [Fact]
    public void Faster_line_keeps_the_order_of_frames() =>
        Assert.Equal([130, 130, 500], [Send(0, Slow), Send(1, NetworkImpairment.None), Send(500, NetworkImpairment.None)]);

    private double? Send(int at, NetworkImpairment line) => _line.Send(TimeSpan.FromMilliseconds(at), 1000, line)?.TotalMilliseconds;
}
