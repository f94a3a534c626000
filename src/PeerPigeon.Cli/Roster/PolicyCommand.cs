using System.CommandLine;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Roster;

/// <summary><c>pigeon policy</c>: sets, shows and explains the policy of a managed network.</summary>
internal static class PolicyCommand
{
    private const int MaxNames = 8;

    private static readonly string[] ChangeOutput =
        ["One roster-changed line, or with --dry-run policy-preview: revision, policy, and losses with action, subject and members."];

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show who would lose which rights" };
    private static readonly Option<int?> Steps = CliOptions.Number("--steps", 1, 1000, "policies", "Different policies to go back [default: 1]");
    private static readonly Argument<FileInfo?> File = CliOptions.FileArgument("FILE", "The policy as JSON");
    private static readonly Argument<string> Action = new("ACTION") { Description = "publish, subscribe, call, serve, read, write or use" };
    private static readonly Argument<string> Subject = new("SUBJECT") { Description = "The topic, bucket or feature" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("policy", "Set, show and explain what the roles of a managed network may do.")
        {
            NodeVerb.Sub(
                "policy", "set", "Validate a policy, put it in force, and show who loses which rights.", env, SetAsync, [File], [DryRun],
                ["pigeon policy set policy.json --node http://127.0.0.1:8080"], ChangeOutput,
                ("Format",
                [
                    """{ "roles": { "shop": { "publish": ["sales.{name}"], "subscribe": ["prices.>"], "read": ["config"] } } }""",
                    "publish, subscribe   topics and durable messages", "call, serve          requests",
                    "read, write          buckets, or a prefix followed by *", "use                  broadcast, direct, files, records, remoting",
                    "Whatever is not listed is denied. The role admin may do everything.",
                ])),
            NodeVerb.Sub("policy", "show", "Print the policy.", env, ShowAsync, [], [], ["pigeon policy show > policy.json"], ["One policy line: policy."]),
            NodeVerb.Sub(
                "policy", "check", "Explain whether a member may do something; the exit code is 1 if not.", env, CheckAsync,
                [MemberCommands.Member, Action, Subject], [], ["pigeon policy check shop-31 publish sales.shop-31"],
                ["One decision line: allowed and reason."]),
            NodeVerb.Sub(
                "policy", "clear", "End the policy, so that every member may do everything except administer.", env,
                (node, parsed, _) => ChangeAsync(node, new(Clear: true), "policy cleared", parsed, env), [], [],
                ["pigeon policy clear"], ChangeOutput),
            NodeVerb.Sub(
                "policy", "revert", "Return to the previous policy. A second revert undoes the first.", env,
                (node, parsed, _) => ChangeAsync(node, RevertRequest(parsed), "policy reverted", parsed, env), [], [Steps, DryRun],
                ["pigeon policy revert", "pigeon policy revert --steps 2 --dry-run"], ChangeOutput),
        };
        verb.Sections = NodeVerb.Help(["pigeon policy set policy.json --node http://127.0.0.1:8080", "pigeon policy check shop-31 write config"]);
        return verb;
    }

    private static PolicyRequest RevertRequest(ParseResult parsed) => new(Revert: true, Steps: parsed.GetValue(Steps));

    private static Task SetAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        FileInfo file = parsed.GetValue(File)!;
        string text = SecretFile.Read("policy set", "FILE", file);
        string policy = NodeVerb.Validate("policy set", () => RosterAdministration.Compact(text));
        return ChangeAsync(node, new(new AnyJson(new JRaw(policy))), "policy set", parsed, env);
    }

    private static async Task ChangeAsync(NodeClient node, PolicyRequest request, string done, ParseResult parsed, CliEnvironment env)
    {
        bool isDryRun = parsed.GetValue(DryRun);
        PolicyChangedBody result = await node.CallAsync(RosterOperations.Policy, request with { DryRun = isDryRun });
        if (parsed.GetValue(NodeUrl.Json))
        {
            env.WriteEvent(isDryRun ? "policy-preview" : "roster-changed", result);
            return;
        }

        env.Out.WriteLine(isDryRun ? "nothing was changed" : done);
        LostRightBody[] losses = result.Losses;
        foreach (LostRightBody loss in losses)
        {
            string[] names = [.. loss.Members.Select(NodeText.Of)];
            env.Out.WriteLine(
                $"{NodeText.Of(loss.Action)} {NodeText.Of(loss.Subject)} {(isDryRun ? "would be" : "is")} lost by "
                + $"{string.Join(", ", names.Take(MaxNames))}{(names.Length > MaxNames ? $" and {names.Length - MaxNames} more" : "")}");
        }

        if (losses.Length > 0 && !isDryRun)
            env.Out.WriteLine("pigeon policy revert undoes this");
        else if (request.Revert && result.Policy?.Token is not JObject)
            env.Out.WriteLine("there was no policy before, so every member may do everything except administer");
        else if (isDryRun && losses.Length == 0)
            env.Out.WriteLine("no member would lose a right");
    }

    private static async Task ShowAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        JToken policy = BodyJson.Of((await MemberCommands.ReadRosterAsync(node)).Policy);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("policy", new JObject { ["policy"] = policy });
        else if (policy is JObject)
            env.Out.WriteLine(JsonText.Of(policy, Formatting.Indented));
        else
            env.Error.WriteLine("there is no policy, so every member may do everything except administer");
    }

    private static async Task CheckAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        DecisionQuery query = new(parsed.GetValue(MemberCommands.Member)!, parsed.GetValue(Action)!, parsed.GetValue(Subject)!);
        DecisionBody decision = await node.CallAsync(RosterOperations.Check, query);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("decision", decision);
        else
            env.Out.WriteLine(NodeText.Of(decision.Reason));
        if (!decision.Allowed)
            throw new CliException(ExitCodes.Failed, "");
    }
}
