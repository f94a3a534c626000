using System.Diagnostics;
using PeerPigeon.Bench;
using PeerPigeon.Benchmarks.Ledgers;

namespace PeerPigeon.Benchmarks;

/// <summary>Runs the end-to-end benchmarks and writes <c>docs/reference/benchmarks.md</c>.</summary>
internal static class BenchmarkPage
{
    // Several times the duration of the longest section on a slow machine; only a hang takes this long.
    private static readonly TimeSpan SectionTimeout = TimeSpan.FromMinutes(15);

    public static IReadOnlyList<Section> Sections { get; } =
    [
        ServicesBenchmark.Services, ServicesBenchmark.Topics, PagesBenchmark.Section,
        DurableBenchmark.Section, EventsBenchmark.Section, BacklogBenchmark.Section,
        WolverineBenchmark.Section, DocumentRateBenchmark.Section, InterfacesBenchmark.Section, StartBenchmark.Section,
        ServicesBenchmark.Remoting, CommandBenchmarks.Gossip,
        CommandBenchmarks.Records, CommandBenchmarks.Hub, DataChannelBenchmark.Section, NatBenchmark.Section, SlowLineBenchmark.Section,
        ShopLineBenchmark.MixedLoad, ShopLineBenchmark.Bytes, FleetBenchmark.Section,
    ];

    /// <summary>Prints each section as it completes, and then writes them to the page <paramref name="path"/> unless that is null.</summary>
    /// <returns>False if a section failed. A missing tool is not a failure.</returns>
    public static async Task<bool> RunAsync(IReadOnlyList<Section> sections, RunOptions options, string? path, TextWriter output)
    {
        string machine = DescribeMachine();
        var watch = Stopwatch.StartNew();
        List<string> texts = [];
        var passed = true;
        foreach (Section section in sections)
        {
            (string results, bool failed) = await MeasureAsync(section, options);
            passed &= !failed;
            texts.Add($"## {section.Title}\n\n{section.Method.ReplaceLineEndings(" ")}\n\n{results}");
            output.WriteLine($"{texts[^1]}\n\n({watch.Elapsed.TotalSeconds:0} s elapsed)\n");
        }

        if (path is null)
            return passed;
        string warning = options.Quick ? " **This is a `--quick` run. Do not quote its figures.**" : "";
        if (sections.Count < Sections.Count)
        {
            string note = $"Measured separately on {DateTime.UtcNow:yyyy-MM-dd}, in {options.Rounds} rounds.{warning}";
            foreach ((Section section, string text) in sections.Zip(texts))
                await ReplaceAsync(path, section, $"{text}\n\n{note}");
            return passed;
        }

        string run = $"The run took {watch.Elapsed.TotalMinutes:0.0} minutes on {DateTime.UtcNow:yyyy-MM-dd}. {machine}{warning}";
        string template = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Page", "template.txt"));
        await File.WriteAllTextAsync(path, template
            .Replace("{run}", run, StringComparison.Ordinal)
            .Replace("{rounds}", $"{options.Rounds}", StringComparison.Ordinal)
            .Replace("{sections}", string.Join("\n\n", texts), StringComparison.Ordinal));
        return passed;
    }

    /// <summary>Replaces one section of a page. If the page lacks it, it goes before the next one that the page has.</summary>
    private static async Task ReplaceAsync(string path, Section section, string text)
    {
        List<string> parts = [.. (await File.ReadAllTextAsync(path)).Replace("\n## ", "\n\0## ", StringComparison.Ordinal).Split('\0')];
        int index = Sections.SkipWhile(earlier => earlier != section).Select(IndexOf).FirstOrDefault(found => found >= 0, parts.Count);
        if (index == IndexOf(section))
            parts.RemoveAt(index);
        parts.Insert(index, $"{text}\n\n");
        await File.WriteAllTextAsync(path, string.Concat(parts));

        int IndexOf(Section wanted) => parts.FindIndex(part => part.StartsWith($"## {wanted.Title}\n", StringComparison.Ordinal));
    }

    private static async Task<(string Markdown, bool Failed)> MeasureAsync(Section section, RunOptions options)
    {
        using CancellationTokenSource timeout = new(SectionTimeout);
        SectionRun run = new(options with { Rows = [.. options.Rows.Intersect(section.Rows)] }, timeout.Token);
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
