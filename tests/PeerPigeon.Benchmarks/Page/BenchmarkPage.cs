using System.Diagnostics;
using PeerPigeon.Bench;

namespace PeerPigeon.Benchmarks;

/// <summary>Runs the end-to-end benchmarks and writes <c>docs/benchmarks.md</c>.</summary>
internal static class BenchmarkPage
{
    // Several times the duration of the longest section on a slow machine; only a hang takes this long.
    private static readonly TimeSpan SectionTimeout = TimeSpan.FromMinutes(15);

    public static IReadOnlyList<Section> Sections { get; } =
    [
        ServicesBenchmark.Services, DurableBenchmark.Throughput, DurableBenchmark.Backlog, ServicesBenchmark.Remoting, CommandBenchmarks.Gossip,
        CommandBenchmarks.Records, CommandBenchmarks.Hub, DataChannelBenchmark.Section, NatBenchmark.Section, SlowLineBenchmark.Section,
        ShopLineBenchmark.MixedLoad, ShopLineBenchmark.Bytes, FleetBenchmark.Section,
    ];

    /// <summary>Prints each section as it completes, and then writes the page to <paramref name="path"/> unless that is null.</summary>
    /// <returns>False if a section failed. A missing tool is not a failure.</returns>
    public static async Task<bool> RunAsync(IEnumerable<Section> sections, bool quick, string? npm, string? path, TextWriter output)
    {
        string machine = DescribeMachine();
        var watch = Stopwatch.StartNew();
        List<string> texts = [];
        var passed = true;
        foreach (Section section in sections)
        {
            (string results, bool failed) = await MeasureAsync(section, quick, npm);
            passed &= !failed;
            texts.Add($"## {section.Title}\n\n{section.Method.ReplaceLineEndings(" ")}\n\n{results}");
            output.WriteLine($"{texts[^1]}\n\n({watch.Elapsed.TotalSeconds:0} s elapsed)\n");
        }

        if (path is null)
            return passed;
        string run = $"The run took {watch.Elapsed.TotalMinutes:0.0} minutes on {DateTime.UtcNow:yyyy-MM-dd}. {machine}"
            + (quick ? " **This is a `--quick` run with a single round. Do not quote its figures.**" : "");
        string template = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Page", "template.txt"));
        await File.WriteAllTextAsync(path, template
            .Replace("{run}", run, StringComparison.Ordinal)
            .Replace("{rounds}", $"{SectionRun.FullRounds}", StringComparison.Ordinal)
            .Replace("{sections}", string.Join("\n\n", texts), StringComparison.Ordinal));
        return passed;
    }

    private static async Task<(string Markdown, bool Failed)> MeasureAsync(Section section, bool quick, string? npm)
    {
        using CancellationTokenSource timeout = new(SectionTimeout);
        SectionRun run = new(quick, npm, timeout.Token);
        try
        {
            await section.RunAsync(run);
            return (string.Join("\n\n", run.Tables.Select(table => table.ToMarkdown()).Concat(run.Notes)), false);
        }
        catch (MissingToolException missing)
        {
            return ($"**Not measured:** {missing.Message}.", false);
        }
        catch (Exception failure)
        {
            // No failure may cost the results of the other sections.
            Console.Error.WriteLine(failure);
            string reason = timeout.IsCancellationRequested ? $"no result within {SectionTimeout.TotalMinutes} minutes" : failure.Message;
            return ($"**Failed:** {reason.ReplaceLineEndings(" ")}", true);
        }
    }

    private static string DescribeMachine()
    {
        const string CpuInfo = "/proc/cpuinfo";
        string? model = File.Exists(CpuInfo)
            ? File.ReadLines(CpuInfo).FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))?.Split(':')[1].Trim()
            : null;
        double memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (double)(1 << 30);
        return $"Machine: {model ?? "unknown processor"}, {memory:0} GiB, {MachineInfo.Describe()}."
            + (MachineInfo.Load() is { } load ? $" The load average at the start was {load:0.0}." : "");
    }
}
