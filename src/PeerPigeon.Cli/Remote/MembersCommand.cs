using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Roster;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon members</c>: lists and searches the members that a running peer knows.</summary>
internal static class MembersCommand
{
    private static readonly Argument<string?> Search = new("SEARCH")
    {
        Description = "Words that must each occur in a member's name, tags, type or path, or begin its id; case is ignored",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("members", "List or search the members of a running peer's network.") { Search, NodeUrl.Option, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon members --node http://127.0.0.1:8080", "pigeon members \"role=edge berlin\""],
            ("Columns",
            [
                "type       member, server or leaf",
                "path       direct or relay if there is a link to it; forwarded if it is reached through other members",
                "last seen  when it was last known to be alive",
            ]),
            ("In a managed network",
            [
                "The whole roster is listed, with roles and who admitted each member. The path can also be self or offline.",
                "At an admin, roster is latest if the member has confirmed every statement, and otherwise not seen.",
                "With --json these are roles, admittedBy, admittedAt, conflict, cloned and hasLatestRoster.",
            ]),
            ("On a leaf", ["Only the servers and the members that the leaf has used are listed. Ask a server for the whole network."]),
            ("With --json",
            [
                "One member-listed line for each: peerId, name, tags, nodeType, path, lastSeen (ms since 1970), networkName, agent,",
                "capabilities, suspected and verified.",
            ]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("members", parsed, env, node => ListAsync(node, parsed, env)));
        return verb;
    }

    private static async Task ListAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string search = parsed.GetValue(Search) ?? "";
        JObject list = await node.GetAsync($"api/members?search={Uri.EscapeDataString(search)}", ("members", JTokenType.Array));
        JObject[] members = [.. NodeJson.Objects(list["members"])];
        string empty = search.Length == 0 ? "no other members yet" : $"no member matches '{CliOptions.Shown(search)}'";
        string[] columns = ["name", "peer", "type", "path", "last seen", "tags"];
        if (!NodeJson.Flag(list["managed"]))
        {
            MemberCommands.WriteList(members, "member-listed", empty, columns, member => Row(member, env.Time), parsed, env);
            return;
        }

        MemberCommands.WriteList(
            await AddRosterAsync(node, members, search, env.Error), "member-listed", empty, [.. columns[..2], "roles", "admitted by", "roster", .. columns[2..]],
            member => [.. Row(member, env.Time)[..2], .. RosterColumns(member), .. Row(member, env.Time)[2..]], parsed, env);
    }

    // The roster also has the members that are offline, and the node itself.
    private static async Task<JObject[]> AddRosterAsync(NodeClient node, JObject[] online, string search, TextWriter warnings)
    {
        JObject roster = await node.GetAsync("api/roster?poll=true", ("members", JTokenType.Array));
        foreach (JToken problem in roster["problems"] as JArray ?? [])
            await warnings.WriteLineAsync($"pigeon members: warning: {NodeJson.Text(problem)}");
        ILookup<PeerId?, JObject> matching = online.ToLookup(member => NodeJson.Peer(member["peerId"]));
        ILookup<PeerId?, JObject> all = search.Length == 0 ? matching
            : NodeJson.Objects((await node.GetAsync("api/members"))["members"]).ToLookup(member => NodeJson.Peer(member["peerId"]));
        PeerId? self = NodeJson.Peer((await node.GetAsync("api/status"))["peerId"]);
        List<JObject> rows = [];
        foreach (JObject member in NodeJson.Objects(roster["members"]))
        {
            PeerId? id = NodeJson.Peer(member["peerId"]);
            JObject row = all[id].FirstOrDefault() ?? new() { ["path"] = id == self ? "self" : "offline" };
            row.Merge(member, new() { MergeArrayHandling = MergeArrayHandling.Replace, MergeNullValueHandling = MergeNullValueHandling.Merge });
            string?[] texts = [NodeJson.Raw(row["name"]), NodeJson.Raw(row["path"]), MemberCommands.RolesOf(row)];
            if (matching.Contains(id) || ListedMember.Matches(search, id ?? default, texts))
                rows.Add(row);
        }

        return [.. rows];
    }

    private static string[] RosterColumns(JObject member) =>
    [
        MemberCommands.RolesOf(member) + (NodeJson.Flag(member["cloned"]) ? " (cloned)" : NodeJson.Flag(member["conflict"]) ? " (conflict)" : ""),
        NodeJson.Text(member["admittedBy"]),
        member["hasLatestRoster"] is JValue { Value: bool hasLatest } ? hasLatest ? "latest" : "not seen" : "-",
    ];

    private static string[] Row(JObject member, TimeProvider time) =>
    [
        NodeJson.Text(member["name"]) is { Length: > 0 } name ? name : "-",
        NodeJson.Text(member["peerId"]),
        NodeJson.Text(member["nodeType"]) is { Length: > 0 } type ? type : member["agent"] is null && member["roles"] is not null ? "-" : "member",
        NodeJson.Text(member["path"]),
        Age(NodeJson.Number(member["lastSeen"]), time) + (NodeJson.Flag(member["suspected"]) ? ", may be offline" : ""),
        NodeJson.Tags(member["tags"]),
    ];

    // Clamped, because the peer's clock may differ from this machine's.
    private static string Age(long? lastSeen, TimeProvider time) => time.GetUtcNow().ToUnixTimeMilliseconds() - lastSeen is { } age
        ? $"{ProgressText.Time(TimeSpan.FromMilliseconds(Math.Clamp(age, 0, int.MaxValue)))} ago"
        : "-";
}
