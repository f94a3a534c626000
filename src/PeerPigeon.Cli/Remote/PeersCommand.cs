using System.CommandLine;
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
            PeerBody[] links = await node.CallAsync(PeerOperations.Peers, new PeersQuery(parsed.GetValue(All)));
            PeerBody[] peers = Array.FindAll(links, peer => Matches(peer, search));
            if (parsed.GetValue(NodeUrl.Json))
                WriteJson(peers, env);
            else if (peers.Length == 0)
                env.Out.WriteLine(search.Length == 0 ? "no links yet" : $"no link matches '{CliOptions.Shown(search)}'");
            else
                WriteTable(peers, env);
        }));
        return verb;
    }

    private static void WriteJson(PeerBody[] peers, CliEnvironment env)
    {
        foreach (PeerBody peer in peers)
            env.WriteEvent("peer-listed", peer);
    }

    private static void WriteTable(PeerBody[] peers, CliEnvironment env)
    {
        int network = Math.Max("network".Length, peers.Max(peer => TextWidth.Of(NodeText.Of(peer.NetworkName))));
        int widestName = peers.Max(peer => TextWidth.Of(NodeText.Of(peer.Name)));
        string NameCell(string text) => widestName == 0 ? "" : $"  {TextTable.Pad(text, Math.Max("name".Length, widestName))}";
        bool hasTypes = peers.Any(peer => peer.NodeType is "server" or "leaf");
        string TypeCell(string text) => hasTypes ? $"  {text,-6}" : "";
        env.Out.WriteLine(
            env.Colors.Dim(
                $"{"peer",-40}{NameCell("name")}{TypeCell("type")}  {"network".PadRight(network)}"
                + $"  {"status",-10}  {"link",-7}  {"path",-6}  {"rtt",7}  {"direction",-9}  {"in",9}  {"out",9}  agent"));
        foreach (PeerBody peer in peers)
        {
            string id = NodeText.Of(peer.PeerId);
            string shown = PeerId.TryParse(id, out PeerId known) ? env.Colors.Name(known) + id[known.ToShortString().Length..] : id;
            string name = NodeText.Of(peer.NetworkName);
            env.Out.WriteLine(
                $"{shown}{NameCell(NodeText.Of(peer.Name))}{TypeCell(NodeText.Of(peer.NodeType))}"
                + $"  {TextTable.Pad(name, network)}  {Status(peer),-10}  {NodeText.Of(peer.Link),-7}"
                + $"  {NodeText.Of(peer.Path),-6}  {ProgressText.RoundTrip(peer.RttMs),7}  {NodeText.Of(peer.Direction),-9}"
                + $"  {ProgressText.Bytes(peer.BytesIn),9}  {ProgressText.Bytes(peer.BytesOut),9}  {NodeText.Of(peer.Agent)}".TrimEnd());
            if (NodeText.Of(peer.PathFault) is { Length: > 0 } fault)
                env.Out.WriteLine($"  {fault}; {NodeText.Of(peer.PathRemedy)}");
        }

        if (peers.Length > MaxRowsWithoutTotals)
        {
            env.Out.WriteLine(env.Colors.Dim(
                $"{peers.Length} links: {peers.Count(peer => peer.Path == MeshPeer.RelayPath)} relayed, "
                + $"{peers.Count(peer => peer.NodeType == "leaf")} to leaves"));
        }
    }

    private static bool Matches(PeerBody peer, string search) => ListedMember.Matches(
        search, NodeText.PeerOf(peer.PeerId) ?? default, [NodeText.Of(peer.Name), NodeText.Of(peer.NodeType), Status(peer), NodeText.Of(peer.Path)]);

    private static string Status(PeerBody peer) => peer.OnDemand ? ListedLink.OnDemand : NodeText.Of(peer.Status);
}
