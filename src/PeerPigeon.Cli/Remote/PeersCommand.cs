using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon peers</c>: lists the links of a running peer.</summary>
internal static class PeersCommand
{
    // A longer table ends with its totals.
    private const int MaxRowsWithoutTotals = 10;

    private static readonly Argument<string?> Search = new("SEARCH")
    {
        Description = "Words that must each occur in a peer's name, type, status or path, or begin its id; case is ignored",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> All = new("--all") { Description = "Also list the on-demand links of busy sessions and streams" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("peers", "List or search the links of a running peer.") { Search, All, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon peers --node http://127.0.0.1:8080", "pigeon peers --all relay", "pigeon peers --json | jq -r .peerId"],
            (
                "Columns",
                [
                    "peer       its id; pigeon dm accepts a unique prefix",
                    "type       server, leaf or member; shown if there is a server or a leaf",
                    "network    the network of the link",
                    "status     connected, or on-demand for a link that only --all lists",
                    "link       webrtc or direct",
                    "path       direct or relay; a line below the link names a fault of the direct path",
                    "rtt        round-trip time",
                    "direction  outgoing: this peer made the offer",
                    "in, out    bytes of frames on this link",
                    "agent      the software that the peer reports; empty for JavaScript peers",
                ]),
            ("With --json", ["One peer-listed line for each: peerId, networkName, status, link, direction, connectedAt (ms since 1970), agent, bytesIn, bytesOut,",
                "name, nodeType, onDemand, path (direct or relay), rttMs (null until it is measured), proven (whether the peer proved its id with its key),",
                "pathFault and pathRemedy (null unless a path answers checks but does not carry data)."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("peers", parsed, env, async node =>
        {
            string search = parsed.GetValue(Search) ?? "";
            JObject[] peers =
                [.. NodeJson.Objects(await node.ListAsync(parsed.GetValue(All) ? "api/peers?all=true" : "api/peers")).Where(peer => Matches(peer, search))];
            if (parsed.GetValue(NodeUrl.Json))
                WriteJson(peers, env);
            else if (peers.Length == 0)
                env.Out.WriteLine(search.Length == 0 ? "no links yet" : $"no link matches '{CliOptions.Shown(search)}'");
            else
                WriteTable(peers, env);
        }));
        return verb;
    }

    private static void WriteJson(JObject[] peers, CliEnvironment env)
    {
        foreach (JObject peer in peers)
            env.WriteEvent("peer-listed", peer);
    }

    private static void WriteTable(JObject[] peers, CliEnvironment env)
    {
        int network = Math.Max("network".Length, peers.Max(peer => TextWidth.Of(Text(peer, "networkName"))));
        int widestName = peers.Max(peer => TextWidth.Of(Text(peer, "name")));
        string NameCell(string text) => widestName == 0 ? "" : $"  {TextTable.Pad(text, Math.Max("name".Length, widestName))}";
        bool hasTypes = peers.Any(peer => Text(peer, "nodeType") is "server" or "leaf");
        string TypeCell(string text) => hasTypes ? $"  {text,-6}" : "";
        env.Out.WriteLine(
            env.Colors.Dim(
                $"{"peer",-40}{NameCell("name")}{TypeCell("type")}  {"network".PadRight(network)}"
                + $"  {"status",-10}  {"link",-7}  {"path",-6}  {"rtt",7}  {"direction",-9}  {"in",9}  {"out",9}  agent"));
        foreach (JObject peer in peers)
        {
            string id = Text(peer, "peerId");
            string shown = PeerId.TryParse(id, out PeerId known) ? env.Colors.Name(known) + id[known.ToShortString().Length..] : id;
            string name = Text(peer, "networkName");
            env.Out.WriteLine(
                $"{shown}{NameCell(Text(peer, "name"))}{TypeCell(Text(peer, "nodeType"))}"
                + $"  {TextTable.Pad(name, network)}  {Status(peer),-10}  {Text(peer, "link"),-7}"
                + $"  {Text(peer, "path"),-6}  {ProgressText.RoundTrip(NodeJson.Real(peer["rttMs"])),7}  {Text(peer, "direction"),-9}"
                + $"  {ProgressText.Bytes(NodeJson.Number(peer["bytesIn"]) ?? 0),9}  {ProgressText.Bytes(NodeJson.Number(peer["bytesOut"]) ?? 0),9}  {Text(peer, "agent")}".TrimEnd());
            if (Text(peer, "pathFault") is { Length: > 0 } fault)
                env.Out.WriteLine($"  {fault}; {Text(peer, "pathRemedy")}");
        }

        if (peers.Length > MaxRowsWithoutTotals)
        {
            env.Out.WriteLine(env.Colors.Dim(
                $"{peers.Length} links: {peers.Count(peer => Text(peer, "path") == MeshPeer.RelayPath)} relayed, "
                + $"{peers.Count(peer => Text(peer, "nodeType") == "leaf")} to leaves"));
        }
    }

    private static bool Matches(JObject peer, string search) => ListedMember.Matches(
        search, NodeJson.Peer(peer["peerId"]) ?? default, [Text(peer, "name"), Text(peer, "nodeType"), Status(peer), Text(peer, "path")]);

    private static string Status(JObject peer) => NodeJson.Flag(peer["onDemand"]) ? ListedLink.OnDemand : Text(peer, "status");

    private static string Text(JObject peer, string field) => NodeJson.Text(peer[field]);
}
