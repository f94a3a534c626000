using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon peers</c>: lists the links of a running peer.</summary>
internal static class PeersCommand
{
    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("peers", "List the links of a running peer.") { NodeUrl.Option, NodeUrl.Json };
        verb.Sections = NodeVerb.Help(
            ["pigeon peers --node http://127.0.0.1:8080", "pigeon peers --json | jq -r .peerId"],
            (
                "Columns",
                [
                    "peer       its id; pigeon dm accepts a unique prefix",
                    "type       server, leaf or member; shown if there is a server or a leaf",
                    "network    the network of the link",
                    "link       webrtc or direct",
                    "path       direct or relay",
                    "rtt        round-trip time",
                    "direction  outgoing: this peer made the offer",
                    "in, out    bytes of frames on this link",
                    "agent      the software that the peer reports; empty for JavaScript peers",
                ]),
            ("With --json", ["One peer-listed line for each: peerId, networkName, status, link, direction, connectedAt (ms since 1970), agent, bytesIn, bytesOut,",
                "name, nodeType, path (direct or relay), rttMs (null until it is measured) and proven (whether the peer proved its id with its key)."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("peers", parsed, env, async node =>
        {
            JObject[] peers = [.. NodeJson.Objects(await node.ListAsync("api/peers"))];
            if (parsed.GetValue(NodeUrl.Json))
                WriteJson(peers, env);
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
        if (peers.Length == 0)
        {
            env.Out.WriteLine("no links yet");
            return;
        }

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
                + $"  {TextTable.Pad(name, network)}  {Text(peer, "status"),-10}  {Text(peer, "link"),-7}"
                + $"  {Text(peer, "path"),-6}  {ProgressText.RoundTrip(NodeJson.Real(peer["rttMs"])),7}  {Text(peer, "direction"),-9}"
                + $"  {ProgressText.Bytes(NodeJson.Number(peer["bytesIn"]) ?? 0),9}  {ProgressText.Bytes(NodeJson.Number(peer["bytesOut"]) ?? 0),9}  {Text(peer, "agent")}".TrimEnd());
        }
    }

    private static string Text(JObject peer, string field) => NodeJson.Text(peer[field]);
}
