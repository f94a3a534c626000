using System.Diagnostics;
using System.Runtime;
using System.Runtime.InteropServices;

namespace PeerPigeon.Benchmarks;

/// <summary>One benchmark: a family of figures that belong together.</summary>
internal sealed record Benchmark(string Name, string Summary, Func<BenchmarkRun, Task> RunAsync);

/// <summary>The microbenchmarks, in the order of running.</summary>
internal static class Suite
{
    public static IReadOnlyList<Benchmark> All { get; } =
    [
        new("codec", "gossip parse and relay rewrite, signal decode and encode; beside System.Text.Json", CodecBenchmark.RunAsync),
        new("router", "frames through one router to 3 and 8 links, plain and signed", RouterBenchmark.RunAsync),
        new("records", "records of the DHT put and got, in memory and on SQLite; beside a dictionary and plain SQLite", RecordsBenchmark.RunAsync),
        new("documents", "start-up time and memory with 50,000 and 500,000 documents, in 1 and 100 buckets", DocumentsBenchmark.RunAsync),
        new("secrecy", "messages encrypted for a private network and for one addressee", EncryptionBenchmark.RunAsync),
        new("managed", "loading a large roster, and requests under a policy; beside a private network", ManagedBenchmark.RunAsync),
        new("mesh", "broadcasts between real meshes over loopback sockets, end to end", MeshBenchmark.RunAsync),
        new("rooms", "threads, heap and opening time with 1,000 occupied rooms in one process", RoomsBenchmark.RunAsync),
        new("hub", "joins, relays and idle sessions; beside a bare Kestrel WebSocket relay", HubBenchmark.RunAsync),
        new("simulation", "virtual seconds per second of the mesh scenario", SimulationBenchmark.RunAsync),
    ];

    /// <returns>Whether every benchmark passed its correctness checks.</returns>
    public static async Task<bool> RunAsync(IReadOnlyCollection<string> names, bool quick, string? npm, TextWriter output)
    {
        var watch = Stopwatch.StartNew();
        output.WriteLine($"{RuntimeInformation.FrameworkDescription}, {Environment.ProcessorCount} cores, "
            + $"{(GCSettings.IsServerGC ? "server" : "workstation")} GC, load {Load()}{(quick ? ", --quick: one short round each, not for quoting" : "")}");
        var passed = true;
        foreach (Benchmark benchmark in All.Where(benchmark => names.Count == 0 || names.Contains(benchmark.Name)))
        {
            output.WriteLine();
            output.WriteLine($"## {benchmark.Name}: {benchmark.Summary}");
            output.WriteLine();
            var run = new BenchmarkRun(quick, npm, output);
            try
            {
                await benchmark.RunAsync(run);
            }
            catch (Exception failure) when (failure is BenchmarkFailedException or IOException)
            {
                output.WriteLine($"FAILED: {failure.Message}");
                passed = false;
            }
        }

        output.WriteLine();
        output.WriteLine($"{watch.Elapsed.TotalSeconds:0} s in all, load {Load()}");
        return passed;
    }

    // The one-minute load average. Results are unreliable when it exceeds the number of cores.
    private static string Load() =>
        File.Exists("/proc/loadavg") ? File.ReadAllText("/proc/loadavg").Split(' ')[0] : "unknown";
}
