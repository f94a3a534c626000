using PeerPigeon.Bench.Processes;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Benchmarks;

/// <summary>Compares a file transfer with TCP on slow and lossy lines, and measures how much it delays messages.</summary>
internal static class SlowLineBenchmark
{
    private const int Seconds = 6;
    private const string Ours = "File", Cubic = "CUBIC", Bbr = "BBR", Idle = "Idle", Busy = "During a file";

    public static Section Section { get; } = new(
        "lines",
        "Slow lines",
        $"""
        A peer behind a NAT sends a file to a public peer over an emulated line. The file would take {Seconds} s at the line's rate, and is timed on
        an open link until the receiver confirms it. Then iperf3 uses the same line for {Seconds} s with each of Linux's TCP CUBIC and BBR. Loss is
        random in both directions. The router buffers one round trip (RTT), and at least {SlowLine.MinBufferMillis} ms. The lines are separate and
        run at the same time. The second table shows the median one-way latency of small messages to the same peer.
        """,
        RunAsync);

    private static async Task RunAsync(SectionRun run)
    {
        run.Notes.Add($"Compared with {await Tool.VersionAsync("iperf3", run.Stop)}.");
        using TemporaryDirectory files = new();
        await using Testbed testbed = new(run.Stop);
        SlowLine[] lines =
        [
            new(testbed, megabits: 1, rttMillis: 20, lossPercent: 0, RouterKind.Home),
            new(testbed, megabits: 10, rttMillis: 20, lossPercent: 0, RouterKind.Home),
            new(testbed, megabits: 10, rttMillis: 80, lossPercent: 1, RouterKind.Home),
            new(testbed, megabits: 10, rttMillis: 200, lossPercent: 3, RouterKind.Home),
            new(testbed, megabits: 10, rttMillis: 20, lossPercent: 0, RouterKind.Office),
        ];
        await testbed.StartAsync();
        foreach (SlowLine line in lines)
            await line.StartAsync(files.Path);
        await Task.WhenAll(lines.Select(line => line.MessageLatencyAsync(line.SendFileAsync(files.Path, Seconds))));     // the warm-up

        ResultTable rates = run.AddTable("Throughput, Mbit/s", (Ours, Cubic), (Ours, Bbr)), latencies = run.AddTable("Latency, ms", (Busy, Idle));
        for (var round = 0; round < run.Rounds; round++)
        {
            await MeasureAsync(latencies, Idle, line => line.MessageLatencyAsync(Task.Delay(TimeSpan.FromSeconds(1), run.Stop)));
            Dictionary<SlowLine, Task<double>> transfers = lines.ToDictionary(line => line, line => line.SendFileAsync(files.Path, Seconds));
            await MeasureAsync(latencies, Busy, line => line.MessageLatencyAsync(transfers[line]));
            await MeasureAsync(rates, Ours, line => transfers[line]);
            await MeasureAsync(rates, Cubic, line => line.SendTcpAsync("cubic", Seconds, run.Stop));
            await MeasureAsync(rates, Bbr, line => line.SendTcpAsync("bbr", Seconds, run.Stop));
        }

        async Task MeasureAsync(ResultTable table, string column, Func<SlowLine, Task<double>> measure)
        {
            foreach ((SlowLine line, double value) in lines.Zip(await Task.WhenAll(lines.Select(measure))))
                table.Add(line.Title, column, value);
        }
    }
}
