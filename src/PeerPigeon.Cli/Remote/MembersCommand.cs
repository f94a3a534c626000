using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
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
        foreach (string problem in members.Roster?.Problems ?? [])
            await env.Error.WriteLineAsync($"pigeon members: warning: {NodeText.Of(problem)}");
        string empty = search.Length == 0 ? "no other members yet" : $"no member matches '{CliOptions.Shown(search)}'";
        bool isManaged = members.Roster is not null;
        string[] rosterHeader = isManaged ? ["roles", "admitted by", "roster"] : [];
        MemberRow[] found = members.Search(search);
        if (parsed.GetValue(NodeUrl.Json))
        {
            Array.ForEach(found, member => env.WriteEvent("member-listed", member.ToJson()));
            return;
        }

        string[][] rows = Array.ConvertAll(found, member => (string[])
            [OrDash(member.Name), NodeText.Of(member.Id), .. isManaged ? RosterColumns(member) : [], .. StateColumns(member, env.Time)]);
        MemberCommands.WriteTable(["name", "peer", .. rosterHeader, "type", "path", "last seen", "tags", "version", "notes"], rows, empty, env);
    }

    private static string[] RosterColumns(MemberRow member)
    {
        string remark = member.Admitted switch
        {
            { Cloned: true } => " (cloned)",
            { Conflict: true } => " (conflict)",
            _ => "",
        };
        string roster = member.Admitted?.HasLatestRoster switch
        {
            true => "latest",
            false => "not seen",
            null => "-",
        };
        return [MemberCommands.RolesOf(member.Roles) + remark, NodeText.Of(member.Admitted?.AdmittedBy), roster];
    }

    private static string[] StateColumns(MemberRow member, TimeProvider time) =>
    [
        OrDash(member.NodeType),
        NodeText.Of(member.Path),
        Age(member.LastSeen, time) + (member is { Current.Suspected: true, IsOnline: true } ? ", may be offline" : ""),
        NodeText.Tags(member.Tags),
        NodeText.Of(member.Agent),
        NodeText.Join([.. member.Problems.Select(problem => problem.Detail).Prepend(member.OfflineReason).OfType<string>()], "; ") ?? "",
    ];

    private static string OrDash(string? text) => text is { Length: > 0 } ? NodeText.Of(text) : "-";

    // Clamped, because the peer's clock may differ from this machine's.
    private static string Age(long? lastSeen, TimeProvider time) => time.GetUtcNow().ToUnixTimeMilliseconds() - lastSeen is { } age
        ? $"{ProgressText.Time(TimeSpan.FromSeconds(Math.Clamp(age / 1000.0, 0, int.MaxValue)))} ago"
        : "-";
}
