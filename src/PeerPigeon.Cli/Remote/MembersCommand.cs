using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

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
        if (parsed.GetValue(NodeUrl.Json))
        {
            foreach (JObject member in members)
                env.WriteEvent("member-listed", member);
        }
        else if (members.Length == 0)
        {
            env.Out.WriteLine(search.Length == 0 ? "no other members yet" : $"no member matches '{CliOptions.Shown(search)}'");
        }
        else
        {
            string[] lines = TextTable.Lines(
                [["name", "peer", "type", "path", "last seen", "tags"], .. members.Select(member => Row(member, env.Time))]);
            env.Out.WriteLine(env.Colors.Dim(lines[0]));
            foreach (string line in lines.Skip(1))
                env.Out.WriteLine(line);
        }
    }

    private static string[] Row(JObject member, TimeProvider time) =>
    [
        NodeJson.Text(member["name"]) is { Length: > 0 } name ? name : "-",
        NodeJson.Text(member["peerId"]),
        NodeJson.Text(member["nodeType"]) is { Length: > 0 } type ? type : "member",      // older versions have only members
        NodeJson.Text(member["path"]),
        Age(NodeJson.Number(member["lastSeen"]), time) + (NodeJson.Flag(member["suspected"]) ? ", may be offline" : ""),
        NodeJson.Tags(member["tags"]),
    ];

    // Clamped, because the peer's clock may differ from this machine's.
    private static string Age(long? lastSeen, TimeProvider time) => time.GetUtcNow().ToUnixTimeMilliseconds() - lastSeen is { } age
        ? $"{ProgressText.Time(TimeSpan.FromMilliseconds(Math.Clamp(age, 0, int.MaxValue)))} ago"
        : "-";
}
