using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using PeerPigeon.Bench;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Cli.Bench;

/// <summary>Defines the arguments and the help of <c>pigeon bench</c>.</summary>
internal static class BenchCommand
{
    private const double DefaultSeconds = 2;
    private const double QuickSeconds = 0.3;

    private static readonly Argument<string?> Name = new("NAME")
    {
        Description = "Benchmark to run; --list shows them all",
        HelpName = "NAME",
        Arity = ArgumentArity.ZeroOrOne,
        CompletionSources = { _ => Benchmark.All.Select(known => new CompletionItem(known.Name)) },
    };

    private static readonly Option<bool> List = new("--list") { Description = "List the benchmarks" };
    private static readonly Option<int?> Seconds = CliOptions.Number(
        Benchmark.SecondsOption, 1, 600, "seconds", $"Duration of each measurement, 1 to 600 seconds [default: {DefaultSeconds}]");
    private static readonly Option<bool> Quick = new("--quick")
    {
        Description = "Run one short round as a smoke test; its results are not representative"
    };
    private static readonly Option<string?> Sockets = new(Benchmark.SocketsOption)
    {
        Description = "Socket type for the webrtc benchmark: plain, batched or segmented [default: segmented and plain on Linux, otherwise plain]", HelpName = "KIND"
    };
    private static readonly Option<bool> NoChromium = new(Benchmark.NoChromiumOption)
    {
        Description = "Skip the Chromium cases of the webrtc benchmark, which run if Chromium is installed"
    };
    private static readonly Option<int?> Processes = CliOptions.Number(
        Benchmark.ProcessesOption, 1, 9, "processes", "Number of cluster processes for the hub benchmark, 1 to 9 [default: 1]");
    private static readonly Option<bool> Json = new("--json") { Description = "Print JSON Lines: one line per case, then the complete result" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("bench", "Measure performance on this machine, with several processes on loopback.")
        {
            Name, List, Seconds, Quick, Sockets, NoChromium, Processes, Json
        };
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon bench gossip", "pigeon bench gossip --seconds 10 --json", "pigeon bench hub --processes 3", "pigeon bench webrtc --quick --no-chromium",
            ]),
            ("With --json",
            [
                "Standard output: case (kind, parameters and measurements), then result (machine, load, cases, notes).",
                "CPU is the total CPU time of the measured processes. 1 MB is 10^6 bytes of payload.",
            ]),
            HelpWithSections.Exits,
        ];
        verb.SetAction((parsed, _) => parsed.GetValue(List) ? ShowListAsync(env) : RunAsync(parsed, env));
        return verb;
    }

    internal static (Benchmark Benchmark, BenchArguments Arguments) Read(ParseResult parsed)
    {
        Benchmark benchmark = ReadName(parsed.GetValue(Name));
        foreach (Option option in (Option[])[Seconds, Sockets, NoChromium, Processes])
        {
            if (parsed.GetResult(option) is OptionResult { Implicit: false } && !benchmark.Options.Contains(option.Name))
                throw Usage.Error("bench", $"{option.Name} does not apply to the {benchmark.Name} benchmark; omit it");
        }

        bool quick = parsed.GetValue(Quick);
        int? seconds = parsed.GetValue(Seconds);
        if (quick && seconds is not null)
            throw Usage.Error("bench", "--quick and --seconds cannot be used together; use only one");
        return (benchmark, new(
            seconds ?? (quick ? QuickSeconds : DefaultSeconds), quick, ReadSockets(parsed.GetValue(Sockets)), !parsed.GetValue(NoChromium),
            parsed.GetValue(Processes) ?? 1, parsed.GetValue(Json)));
    }

    private static Benchmark ReadName(string? name)
    {
        if (name is null)
            throw Usage.Error("bench", $"no benchmark given; use one of {Benchmark.Names}");
        if (Benchmark.All.FirstOrDefault(known => known.Name == name) is { } benchmark)
            return benchmark;
        string? near = NearName.Of(name, Benchmark.All.Select(known => known.Name));
        throw Usage.Error("bench", $"no benchmark '{CliOptions.Shown(name)}'; {(near is null ? $"use one of {Benchmark.Names}" : $"did you mean {near}?")}");
    }

    private static DatagramSocketKind? ReadSockets(string? text) => text switch
    {
        null => null,
        "plain" => DatagramSocketKind.Plain,
        "batched" => DatagramSocketKind.Batched,
        "segmented" => DatagramSocketKind.Segmented,
        _ => throw Usage.Error("bench", $"--sockets '{CliOptions.Shown(text)}' is not a socket type; use plain, batched or segmented"),
    };

    private static Task<int> RunAsync(ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(Name) == RemoteAgentVerb.Name)
            return RemoteAgentVerb.RunAsync(env);
        (Benchmark benchmark, BenchArguments arguments) = Read(parsed);
        return BenchVerb.RunAsync(benchmark, arguments, env);
    }

    private static Task<int> ShowListAsync(CliEnvironment env)
    {
        foreach (Benchmark benchmark in Benchmark.All)
            env.Out.WriteLine($"{benchmark.Name,-12}  {benchmark.Summary}");
        return Task.FromResult(ExitCodes.Success);
    }
}
