using System.CommandLine;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Checks that a running peer responds, and reports its privacy, problems, storage losses, unreachable peers and faulty paths.</summary>
internal static class NodeChecks
{
    private const string Check = "node";

    /// <summary>Whether a peer's URL was given, by option or environment variable.</summary>
    public static bool IsWanted(ParseResult parsed, CliEnvironment env) =>
        (parsed.GetValue(NodeUrl.Option) ?? parsed.GetValue(NodeUrl.Room)) is not null || !string.IsNullOrEmpty(env.Variable(NodeUrl.Variable));

    public static async Task<IReadOnlyList<Finding>> RunAsync(ParseResult parsed, CliEnvironment env, CancellationToken stop)
    {
        try
        {
            using NodeClient node = new("doctor", NodeUrl.Of("doctor", parsed, env), env.Variable(NodeUrl.TokenVariable), stop);
            JObject status = await node.GetAsync("api/status", ("networkName", JTokenType.String), ("originalNetworkName", JTokenType.String));
            JArray peers = await node.ListAsync("api/peers?all=true");
            return [Privacy(status), .. Isolation(status), .. ProblemsOf(status), .. Losses(status), .. Connectivity(status), .. PathFaults(peers)];
        }
        catch (CliException refused)
        {
            string message = refused.Message.Replace("pigeon doctor: ", "", StringComparison.Ordinal);
            return [Finding.Error(Check, message, "start the peer with --http, or select another peer with --node")];
        }
    }

    /// <summary>One warning for each fault, since a fault near this machine affects all of its links.</summary>
    internal static IEnumerable<Finding> PathFaults(JArray peers) => NodeJson.Objects(peers)
        .Where(peer => peer["pathFault"] is { Type: JTokenType.String })
        .GroupBy(peer => NodeJson.Text(peer["pathFault"]), (fault, links) => Finding.Warning(
            Check,
            $"link to {NodeJson.Text(links.First()["peerId"])}{(links.Count() > 1 ? $" and {links.Count() - 1} more" : "")}: {fault}",
            NodeJson.Text(links.First()["pathRemedy"])));

    /// <summary>The peer lists a missing hub among its problems only after a grace period, but a diagnosis must show it at once.</summary>
    internal static IEnumerable<Finding> Isolation(JObject status)
    {
        bool lacksHub = status["signalingUrl"] is { Type: JTokenType.String } && JToken.DeepEquals(status["connected"], false);
        bool isListed = NodeJson.Objects(status["problems"]).Any(problem => NodeJson.Text(problem["code"]) == MeshStatus.Problem.NoHub);
        if (lacksHub && !isListed && JToken.DeepEquals(status["connectedCount"], 0))
        {
            yield return Finding.Warning(
                Check, "the peer has neither a hub connection nor a link", "run pigeon doctor with the hub's URL on its machine");
        }
    }

    private static Finding Privacy(JObject status)
    {
        string home = NodeJson.Text(status["originalNetworkName"]);
        return Finding.Ok(Check, $"the network {home} is {NodeJson.Text(status["privacy"])}");
    }

    private static IEnumerable<Finding> ProblemsOf(JObject status) =>
        NodeJson.OtherProblems(status).Select(problem => Finding.Warning(Check, NodeJson.Text(problem["detail"]), NodeJson.Text(problem["remedy"])));

    private static IEnumerable<Finding> Losses(JObject status) => (status["storageLosses"] as JArray ?? []).Select(loss =>
        Finding.Warning(Check, NodeJson.Text(loss), "check the disk, send again what is missing, and run pigeon store clear-losses"));

    private static IEnumerable<Finding> Connectivity(JObject status) => NodeJson.Objects(status["unreachablePeers"]).Select(peer =>
        Finding.Warning(Check, $"no link to {NodeJson.Text(peer["peerId"])}: {NodeJson.Text(peer["cause"])}", NodeJson.Text(peer["remedy"])));
}
