using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Roster;

/// <summary><c>pigeon remove</c>, <c>pigeon roles</c> and <c>pigeon roster</c>, and the output that the verbs of managed networks share.</summary>
internal static class MemberCommands
{
    public static readonly Option<string[]> Roles = new("--role")
    {
        Description = "A role from the policy, or admin; repeat it for more",
        HelpName = "ROLE",
        Arity = ArgumentArity.OneOrMore,
    };

    public static readonly Argument<string> Member = new("MEMBER") { Description = "A member's name or full id" };

    public static readonly Option<bool> Force = new("--force")
    {
        Description = "Revoke an admin without comparing rosters first, as after a theft; this voids what it has signed that this member lacks",
    };

    public static readonly string[] ChangeOutput = ["One roster-changed line: revision, the number of statements."];

    private static readonly Option<bool> NoRoles = new("--none") { Description = "Take all roles away" };
    private static readonly Option<string?> State = CliOptions.Directory("--state", "Read the state directory of a stopped member instead of a node");

    public static Command CreateRemove(CliEnvironment env)
    {
        Verb verb = new("remove", "Remove a member from a managed network for good, and change the message key.")
        {
            Member, Force, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon remove shop-31 --node http://127.0.0.1:8080"],
            ("Afterwards",
            [
                "pigeon members shows who has not learned it yet. For a stolen admin, repeat it with pigeon recover --remove.",
                "Other members hold its stored durable messages until pigeon queue release or pigeon queue discard.",
            ]),
            ("With --json", ChangeOutput));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("remove", parsed, env, async node =>
        {
            RemoveRequest request = new(parsed.GetValue(Member)!, parsed.GetValue(Force));
            await ChangeAsync(node, RosterOperations.Remove, request, "removed", parsed, env);
            await env.Error.WriteLineAsync(
                "pigeon remove: other members hold the durable messages that they have stored from it, until pigeon queue release or discard");
        }));
        return verb;
    }

    public static Command CreateRoles(CliEnvironment env)
    {
        Verb verb = new("roles", "Replace the roles of a member of a managed network.")
        {
            Member, Roles, NoRoles, Force, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(["pigeon roles shop-31 --role shop --role pilot", "pigeon roles shop-31 --none"], ("With --json", ChangeOutput));
        verb.SetAction((parsed, _) =>
        {
            string[] roles = parsed.GetValue(Roles) ?? [];
            if (roles.Length == 0 != parsed.GetValue(NoRoles))
                throw Usage.Error("roles", "give either --role ROLE for each role that the member is to have, or --none");
            RolesRequest request = new(parsed.GetValue(Member)!, roles, parsed.GetValue(Force));
            return NodeVerb.RunAsync("roles", parsed, env, async node =>
            {
                await WarnOfUnknownRolesAsync("roles", node, parsed, env);
                await ChangeAsync(node, RosterOperations.Roles, request, "roles set", parsed, env);
            });
        });
        return verb;
    }

    public static Command CreateRoster(CliEnvironment env)
    {
        Verb verb = new("roster", "Print the history of a managed network: who admitted, changed and removed whom.")
        {
            State, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon roster --node http://127.0.0.1:8080", "pigeon roster --state office"],
            ("With --json", ["One statement line for each: id, time (by its author's clock), description and void."]));
        verb.Validators.Add(result =>
        {
            if (result.GetResult(State) is not null && result.GetResult(NodeUrl.Room) is not null)
                result.AddError("--room needs a running node; omit --state, or give it the room's own directory and omit --room");
        });
        verb.SetAction((parsed, _) => parsed.GetValue(State) is { } state
            ? Task.FromResult(InitCommand.Guard(
                "roster", () => WriteHistory([.. ManagedSetup.UseStopped(state, MeshRoster.HistoryOf).Select(StatementBody.Of)], parsed, env)))
            : NodeVerb.RunAsync("roster", parsed, env, async node => WriteHistory(
                (await node.CallAsync(RosterOperations.Roster, new RosterQuery(History: true))).History ?? [], parsed, env)));
        return verb;
    }

    public static Task<RosterBody> ReadRosterAsync(NodeClient node) => node.CallAsync(RosterOperations.Roster, new RosterQuery());

    /// <summary>Sends a change to an admin, and reports that it is done.</summary>
    public static async Task<TResponse> ChangeAsync<TRequest, TResponse>(
        NodeClient node, Operation<TRequest, TResponse> change, TRequest request, string done, ParseResult parsed, CliEnvironment env)
        where TRequest : IBody
        where TResponse : IBody
    {
        TResponse result = await node.CallAsync(change, request);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("roster-changed", result);
        else
            env.Out.WriteLine(done);
        return result;
    }

    /// <summary>Warns of each <c>--role</c> that the policy lacks. It is no error, because a role may only serve to select members.</summary>
    public static async Task WarnOfUnknownRolesAsync(string verb, NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        if (parsed.GetValue(Roles) is not { Length: > 0 } roles)
            return;
        if ((await ReadRosterAsync(node)).Policy?.Token is not JObject policy)
            return;
        string[] known = ["admin", .. (policy["roles"] as JObject ?? []).Properties().Select(role => role.Name).Where(name => name != "admin")];
        foreach (string role in roles.Except(known, StringComparer.Ordinal))
        {
            env.Error.WriteLine(
                $"pigeon {verb}: warning: the policy has no role '{CliOptions.Shown(role)}', so it permits nothing; "
                + $"its roles are {string.Join(", ", known.Select(CliOptions.Shown))}");
        }
    }

    /// <summary>Writes one event for each item with <c>--json</c>, and otherwise a table.</summary>
    public static void WriteList<T>(
        T[] items, string eventName, string empty, string[] columns, Func<T, string[]> row, ParseResult parsed, CliEnvironment env)
        where T : IBody
    {
        if (parsed.GetValue(NodeUrl.Json))
            Array.ForEach(items, item => env.WriteEvent(eventName, item));
        else
            WriteTable(columns, [.. items.Select(row)], empty, env);
    }

    public static void WriteTable(string[] columns, string[][] rows, string empty, CliEnvironment env)
    {
        string[] lines = TextTable.Lines([columns, .. rows]);
        env.Out.WriteLine(rows.Length == 0 ? empty : env.Colors.Dim(lines[0]));
        Array.ForEach(lines[1..], env.Out.WriteLine);
    }

    public static string RolesOf(string[] roles) => NodeText.Join(roles, ",") ?? "-";

    public static string Time(long milliseconds) => milliseconds is >= 0 and <= 253_402_300_799_999
        ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture)
        : "-";

    public static void WriteStatements(StatementBody[] statements, string empty, ParseResult parsed, CliEnvironment env) => WriteList(
        statements, "statement", empty, ["statement", "time", "change"],
        one => [NodeText.Of(one.Id), Time(one.Time), NodeText.Of(one.Description) + (one.Void ? " (void)" : "")],
        parsed, env);

    private static void WriteHistory(StatementBody[] statements, ParseResult parsed, CliEnvironment env) =>
        WriteStatements(statements, "the roster has not arrived yet", parsed, env);
}
