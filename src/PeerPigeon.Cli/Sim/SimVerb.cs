using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Simulation;

namespace PeerPigeon.Cli.Sim;

/// <summary>Runs <c>pigeon sim</c>: one scenario run per seed. Standard output does not depend on the machine or the wall clock.</summary>
internal static class SimVerb
{
    private static readonly DateTimeOffset Start = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static Task<int> RunAsync(SimArguments arguments, CliEnvironment env) =>
        Task.Factory.StartNew(() => Run(arguments, env), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static int Run(SimArguments arguments, CliEnvironment env)
    {
        using StopSignals signals = new(env.Time);
        List<ScenarioResult> results = [];
        long start = env.Time.GetTimestamp();
        long passed = 0;
        using ProgressLine? progress = ProgressLine.On(
            env.ErrorIsTerminal, env.Error, env.Time,
            () => Progress(arguments, results, new(Interlocked.Read(ref passed)), env.Time.GetElapsedTime(start)));
        foreach ((ulong seed, ScenarioResult result, string trace) in SimSeeds.Run(
            arguments, time => Interlocked.Add(ref passed, time.Ticks), signals.Stopping))
        {
            lock (results)
                results.Add(result);
            if (progress is null)
                WriteSeed(arguments, seed, result, trace, env);
            else
                progress.Above(() => WriteSeed(arguments, seed, result, trace, env));
        }

        progress?.Dispose();
        if (signals.ExitCode is { } stopped)
            return stopped;

        WriteResult(arguments, results, env);
        double seconds = env.Time.GetElapsedTime(start).TotalSeconds;
        double simulated = results.Sum(result => result.SimulatedSeconds);
        env.Error.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{simulated:0} s simulated in {seconds:0.0} s, {simulated / seconds:0} times real time; {results.Sum(result => result.Steps) / seconds:#,0} steps/s"));
        return results.Any(result => result.Violations.Length > 0) ? ExitCodes.CheckFailed : ExitCodes.Success;
    }

    private static string Progress(SimArguments arguments, List<ScenarioResult> results, TimeSpan simulated, TimeSpan elapsed)
    {
        int done;
        lock (results)
            done = results.Count;
        return arguments.Seeds == 1
            ? $"{arguments.Scenario.Name}, seed {arguments.FirstSeed}: {ProgressText.Time(simulated)} simulated in {ProgressText.Time(elapsed)}"
            : ProgressText.Of(arguments.Scenario.Name, done, arguments.Seeds, elapsed, Amount, 79);
    }

    private static string Amount(double seeds) => string.Create(CultureInfo.InvariantCulture, $"{seeds:0.##} seeds");

    private static void WriteSeed(SimArguments arguments, ulong seed, ScenarioResult result, string trace, CliEnvironment env)
    {
        Write(
            arguments,
            env,
            Start,
            "scenario",
            $"{arguments.Scenario.Name}, seed {seed}, {arguments.Nodes} peers",
            ("name", arguments.Scenario.Name),
            ("seed", seed),
            ("nodes", arguments.Nodes));
        env.Out.Write(trace);
        WriteViolations(arguments, seed, result, env);
    }

    private static void WriteViolations(SimArguments arguments, ulong seed, ScenarioResult result, CliEnvironment env)
    {
        foreach (string line in result.Before)
        {
            if (arguments.Json)
                Write(arguments, env, Start, "trace", "", ("seed", seed), ("seen", JToken.Parse(line)));
            else
                env.Error.WriteLine(line);
        }

        string replay = $"pigeon sim {arguments.Scenario.Name} --nodes {arguments.Nodes} --seed {seed} --max-peers {arguments.MaxPeers}{(arguments.Plan is null ? "" : $" --plan {arguments.Plan}")}";
        foreach ((Violation violation, DateTimeOffset at) in result.Violations)
        {
            Write(
                arguments,
                env,
                at,
                "violation",
                $"  {violation.Checker}: {violation.Detail}, at {(at - Start).TotalSeconds:0.0} s; replay: {replay}",
                ("checker", violation.Checker),
                ("seed", seed),
                ("at", at.ToUnixTimeMilliseconds()),
                ("replay", replay),
                ("detail", violation.Detail));
        }
    }

    private static void WriteResult(SimArguments arguments, List<ScenarioResult> results, CliEnvironment env)
    {
        double simulated = results.Sum(result => result.SimulatedSeconds);
        int violations = results.Sum(result => result.Violations.Length);
        long messages = results.Sum(result => result.Messages);
        long fallbacks = results.Sum(result => result.Fallbacks), returns = results.Sum(result => result.Returns);
        (string Name, JToken? Value)[] measures =
        [
            .. results.SelectMany(result => result.Measures).GroupBy(measure => measure.Name, StringComparer.Ordinal)
                .Select(group => (group.Key, (JToken?)Math.Round(group.Average(measure => measure.Value), 3))),
        ];
        Write(
            arguments,
            env,
            Start.AddSeconds(simulated),
            "result",
            $"{results.Count} seeds, {violations} violations, {fallbacks} fallbacks, {returns} returns, {messages} messages"
                + string.Concat(measures.Select(measure => $", {measure.Name} {measure.Value!.ToString(Newtonsoft.Json.Formatting.None)}")),
            [
                ("seeds", results.Count),
                ("violations", violations),
                ("fallbacks", fallbacks),
                ("returns", returns),
                ("messages", messages),
                ("simulatedSeconds", simulated),
                ("digest", Digest(results)),
                .. measures,
            ]);
    }

    // The digest of a single run, or a hash of the digests of several runs in order.
    private static string Digest(List<ScenarioResult> results) => results.Count == 1
        ? results[0].Digest
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(string.Concat(results.Select(result => result.Digest)))));

    private static void Write(
        SimArguments arguments, CliEnvironment env, DateTimeOffset at, string name,
        string text, params ReadOnlySpan<(string Name, JToken? Value)> fields)
    {
        env.Out.Write(arguments.Json ? EventLine.Of(at, name, peer: null, fields) : text);
        env.Out.Write('\n');
        env.Out.Flush();
    }
}
