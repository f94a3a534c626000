using System.Diagnostics;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>How long a new process takes until it is of use.</summary>
internal static class StartBenchmark
{
    private const string Elapsed = "Time, ms";

    public static Section Section { get; } = new(
        "start",
        "Start-up",
        """
        An application starts with a new state directory, joins a network and asks a member. Nothing is precompiled.
        """,
        RunAsync);

    private static async Task RunAsync(SectionRun run)
    {
        await using QueueLab lab = new(run);

        // The pair's own sender warms up the hub, the receiver and the file cache.
        QueueLab.Pair pair = await lab.GetPairAsync(QueueProduct.Flushed);
        ResultTable table = run.AddTable("Process");
        for (var round = 0; round < run.Rounds; round++)
        {
            var watch = Stopwatch.StartNew();
            await Tool.RunAsync(OwnProgram.With(Path.Combine(AppContext.BaseDirectory, "pigeon.dll"), ["--version"]), run.Stop);
            table.Add("`pigeon --version`", Elapsed, watch.Elapsed.TotalMilliseconds);

            const string Application = "An application, until its first reply";
            watch.Restart();
            await using ClientProcess application = lab.NewClient(QueueProduct.Flushed, pair.Url, $"application-{round}");
            await application.WaitUntilReadyAsync();
            table.Add(Application, Elapsed, watch.Elapsed.TotalMilliseconds);
            table.Add(Application, "CPU, ms", application.CpuTime.TotalMilliseconds);
        }
    }
}
