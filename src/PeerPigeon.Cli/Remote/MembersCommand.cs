using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Roster;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon members</c>: lists and searches the members that a running peer knows.</summary>
internal static class MembersCommand
{
    private static readonly Argument<string?> Search = new("SEARCH")
    {
        Description = "Words that must each occur in a member's name, tags, roles, type, path or problem codes, or begin its id; case is ignored",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("members", "List or search the members of a running peer's network.") { Search, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon members --node http://127.0.0.1:8080", "pigeon members \"role=edge berlin\""],
            ("Columns",
            [
                "type       member, server or leaf",
                "path       direct or relay if there is a link to it; forwarded if it is reached through other members; or offline",
                "last seen  when it was last known to be alive",
                "version    its product and version",
                "notes      why it is offline, and the problems that it has reported; pigeon status --member NAME has their details",
            ]),
            ("In a managed network",
            [
                "The whole roster is listed, with roles and who admitted each member. The path can also be self.",
                "At an admin, roster is latest if the member has confirmed every statement, and otherwise not seen.",
                "With --json these are roles, admittedBy, admittedAt, conflict, cloned and hasLatestRoster.",
            ]),
            ("In other networks", ["Only servers remember the members that are offline."]),
            ("On a leaf", ["Only the servers and the members that the leaf has used are listed. Ask a server for the whole network."]),
            ("With --json",
            [
                "One member-listed line for each: peerId, name, tags, nodeType, path, lastSeen (ms since 1970), networkName, agent,",
                "online, offlineReason and problems (code, detail, remedy). Current members also have capabilities, suspected and verified.",
            ]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("members", parsed, env, node => ListAsync(node, parsed, env)));
        return verb;
    }

    private static async Task ListAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string search = parsed.GetValue(Search) ?? "";
        MemberRows members = await MemberRows.ReadAsync(node);
        foreach (JToken problem in members.Roster?["problems"] as JArray ?? [])
            await env.Error.WriteLineAsync($"pigeon members: warning: {NodeJson.Text(problem)}");
        string empty = search.Length == 0 ? "no other members yet" : $"no member matches '{CliOptions.Shown(search)}'";
        bool isManaged = members.Roster is not null;
        string[] rosterHeader = isManaged ? ["roles", "admitted by", "roster"] : [];
        MemberCommands.WriteList(
            members.Search(search), "member-listed", empty,
            ["name", "peer", .. rosterHeader, "type", "path", "last seen", "tags", "version", "notes"],
            member =>
            [
                OrDash(member["name"]), NodeJson.Text(member["peerId"]), .. isManaged ? RosterColumns(member) : [], .. StateColumns(member, env.Time),
            ],
            parsed, env);
    }

    private static string[] RosterColumns(JObject member) =>
    [
        MemberCommands.RolesOf(member) + (NodeJson.Flag(member["cloned"]) ? " (cloned)" : NodeJson.Flag(member["conflict"]) ? " (conflict)" : ""),
        NodeJson.Text(member["admittedBy"]),
        member["hasLatestRoster"] is JValue { Value: bool hasLatest } ? hasLatest ? "latest" : "not seen" : "-",
    ];

    private static string[] StateColumns(JObject member, TimeProvider time) =>
    [
        // Nodes from before there were node types list their members without one.
        member["nodeType"] is null && member["agent"] is not null ? "member" : OrDash(member["nodeType"]),
        NodeJson.Text(member["path"]),
        Age(NodeJson.Number(member["lastSeen"]), time)
            + (NodeJson.Flag(member["suspected"]) && NodeJson.Flag(member["online"]) ? ", may be offline" : ""),
        NodeJson.Tags(member["tags"]),
        NodeJson.Text(member["agent"]),
        string.Join("; ", NodeJson.Objects(member["problems"]).Select(problem => NodeJson.Text(problem["detail"]))
            .Prepend(NodeJson.Text(member["offlineReason"])).Where(note => note.Length > 0)),
    ];

    private static string OrDash(JToken? value) => NodeJson.Text(value) is { Length: > 0 } text ? text : "-";

    // Clamped, because the peer's clock may differ from this machine's.
    private static string Age(long? lastSeen, TimeProvider time) => time.GetUtcNow().ToUnixTimeMilliseconds() - lastSeen is { } age
        ? $"{ProgressText.Time(TimeSpan.FromSeconds(Math.Clamp(age / 1000.0, 0, int.MaxValue)))} ago"
        : "-";
}
