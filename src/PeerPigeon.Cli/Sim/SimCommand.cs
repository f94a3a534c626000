using System.CommandLine;
using System.CommandLine.Completions;
using System.Globalization;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Simulation;

namespace PeerPigeon.Cli.Sim;

/// <summary>The parsed arguments of <c>pigeon sim</c>.</summary>
internal sealed record SimArguments(Scenario Scenario, int Nodes, ulong FirstSeed, int Seeds, int MaxPeers, bool Trace, bool Json)
{
    /// <summary>The plan to run in a scenario that has several, or null for all.</summary>
    public string? Plan { get; init; }
}

/// <summary>Defines and parses the command line of <c>pigeon sim</c>.</summary>
internal static class SimCommand
{
    private const int MaxNodes = 10_000;
    private const int MaxSeeds = 1_000_000;
    private const int DefaultMaxPeers = 3;

    private static readonly Argument<string?> Name = new("SCENARIO")
    {
        Description = "Scenario to run; --list shows them all",
        HelpName = "SCENARIO",
        Arity = ArgumentArity.ZeroOrOne,
        CompletionSources = { _ => Scenario.All.Select(known => new CompletionItem(known.Name)) },
    };

    private static readonly Option<bool> List = new("--list") { Description = "List the scenarios" };
    private static readonly Option<int?> Nodes = CliOptions.Number(
        "--nodes", 1, MaxNodes, "peers", $"Peers in the network under test, 1 to {MaxNodes} [default: depends on the scenario]");
    private static readonly Option<ulong?> Seed = new("--seed")
    {
        Description = "Random seed that determines the run; a non-negative integer [default: 1]",
        HelpName = "S",
        CustomParser = result =>
        {
            string text = result.Tokens[^1].Value;
            if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong seed))
                return seed;
            result.AddError($"--seed '{CliOptions.Shown(text)}' must be a whole number from 0 to {ulong.MaxValue}");
            return null;
        },
    };

    private static readonly Option<int?> Seeds = CliOptions.Number(
        "--seeds", 1, MaxSeeds, "seeds", $"Number of consecutive seeds, starting at --seed, 1 to {MaxSeeds} [default: 1]");
    private static readonly Option<int?> MaxPeers = CliOptions.Number(
        "--max-peers", 1, 50, "links", $"Maximum links per peer, 1 to 50 [default: {DefaultMaxPeers}]");
    private static readonly Option<string?> Plan = new("--plan")
    {
        Description = "Plan to run, for scenarios that have several (attack, durable, lifetime, slow) [default: all]", HelpName = "PLAN"
    };
    private static readonly Option<bool> Trace = new("--trace") { Description = "Also print every peer event, as JSON Lines" };
    private static readonly Option<bool> Json = new("--json") { Description = "JSON Lines; the same arguments give the same bytes" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("sim", "Simulate a network deterministically in virtual time.") { Name, List, Nodes, Seed, Seeds, MaxPeers, Plan, Trace, Json };
        verb.Sections =
        [
            ("Examples", ["pigeon sim --list", "pigeon sim mesh --nodes 200 --seed 42", "pigeon sim mesh --nodes 50 --seeds 50 --json"]),
            ("With --json",
            [
                "Standard output, one object per line. Timestamps are virtual, from 2000-01-01T00:00:00Z.",
                "scenario   name, seed, nodes: a seed begins",
                "violation  checker, seed, at, replay, detail: an invariant failed; the exit code is then 3",
                "trace      seed, seen: the events before a violation",
                "result     seeds, violations, fallbacks, returns, messages, simulatedSeconds, digest, and what the scenario measures",
                "Simulation speed is reported on standard error.",
            ]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(async (parsed, _) => parsed.GetValue(List) ? ShowList(env) : await RunAsync(Read(parsed), env));
        return verb;
    }

    private static async Task<int> RunAsync(SimArguments arguments, CliEnvironment env) =>
        ServerGcProcess.IsFor(arguments, env) && await ServerGcProcess.RunAsync(arguments, env) is { } exit
            ? exit
            : await SimVerb.RunAsync(arguments, env);

    private static string? ReadPlan(Scenario scenario, string? plan) => plan is null || scenario.Plans.Contains(plan)
        ? plan
        : throw Usage.Error("sim", scenario.Plans.IsEmpty
            ? $"--plan '{CliOptions.Shown(plan)}': {scenario.Name} has no plans; omit it"
            : $"--plan '{CliOptions.Shown(plan)}' must be one of {string.Join(", ", scenario.Plans)}");

    internal static SimArguments Read(ParseResult parsed)
    {
        string name = parsed.GetValue(Name) ?? throw Usage.Error("sim", $"no scenario given; {Suggest("")}");
        Scenario scenario = Scenario.All.FirstOrDefault(known => known.Name == name)
            ?? throw Usage.Error("sim", $"no scenario '{CliOptions.Shown(name)}'; {Suggest(name)}");
        ulong first = parsed.GetValue(Seed) ?? 1;
        int seeds = parsed.GetValue(Seeds) ?? 1;
        if (ulong.MaxValue - first < (ulong)(seeds - 1))
            throw Usage.Error("sim", $"--seed {first} and {seeds - 1} more exceed {ulong.MaxValue}; use a lower seed");
        return new(
            scenario, parsed.GetValue(Nodes) ?? scenario.DefaultNodes, first, seeds,
            parsed.GetValue(MaxPeers) ?? DefaultMaxPeers, parsed.GetValue(Trace), parsed.GetValue(Json))
        {
            Plan = ReadPlan(scenario, parsed.GetValue(Plan)),
        };
    }

    private static int ShowList(CliEnvironment env)
    {
        foreach (Scenario scenario in Scenario.All)
            env.Out.WriteLine($"{scenario.Name,-12}  {scenario.Summary} ({scenario.DefaultNodes} peers by default)");
        return ExitCodes.Success;
    }

    private static string Suggest(string name) => NearName.Of(name, Scenario.All.Select(known => known.Name)) is { } near
        ? $"did you mean {near}?"
        : $"the scenarios are {string.Join(", ", Scenario.All.Select(known => known.Name))}";
}
