using System.CommandLine;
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
            StatusBody status = await node.CallAsync(PeerOperations.Status);
            PeerBody[] peers = await node.CallAsync(PeerOperations.Peers, new PeersQuery(All: true));
            return [Privacy(status), .. Isolation(status), .. ProblemsOf(status), .. Losses(status), .. Connectivity(status), .. PathFaults(peers)];
        }
        catch (CliException refused)
        {
            string message = refused.Message.Replace("pigeon doctor: ", "", StringComparison.Ordinal);
            return [Finding.Error(Check, message, "check --node and --room, and that the peer runs with --http")];
        }
    }

    /// <summary>One warning for each fault, since a fault near this machine affects all of its links.</summary>
    internal static IEnumerable<Finding> PathFaults(IEnumerable<PeerBody> peers) => peers
        .Where(peer => peer.PathFault is not null)
        .GroupBy(peer => NodeText.Of(peer.PathFault), (fault, links) => Finding.Warning(
            Check,
            $"link to {NodeText.Of(links.First().PeerId)}{(links.Count() > 1 ? $" and {links.Count() - 1} more" : "")}: {fault}",
            NodeText.Of(links.First().PathRemedy)));

    /// <summary>The peer lists a missing hub among its problems only after a grace period, but a diagnosis must show it at once.</summary>
    internal static IEnumerable<Finding> Isolation(StatusBody status)
    {
        if (status is { SignalingUrl: null, LanPeerCount: null, Connected: false, ConnectedCount: 0 })
            yield return Finding.Warning(Check, "the peer has no hub to connect to", "set SignalingUrl or LanDiscovery");

        bool isIsolated = status is { SignalingUrl: not null, Connected: false, ConnectedCount: 0 };
        bool isListed = status.Problems.Any(problem => problem.Code == MeshStatus.Problem.NoHub);
        if (isIsolated && !isListed)
        {
            yield return Finding.Warning(
                Check, "the peer has neither a hub connection nor a link", "run pigeon doctor with the hub's URL on its machine");
        }
    }

    private static Finding Privacy(StatusBody status)
    {
        string home = NodeText.Of(status.OriginalNetworkName);
        return Finding.Ok(Check, $"the network {home} is {NodeText.Of(status.Privacy)}");
    }

    private static IEnumerable<Finding> ProblemsOf(StatusBody status) =>
        NodeText.OtherProblems(status).Select(problem => Finding.Warning(Check, NodeText.Of(problem.Detail), NodeText.Of(problem.Remedy)));

    private static IEnumerable<Finding> Losses(StatusBody status) => status.StorageLosses.Select(loss =>
        Finding.Warning(Check, NodeText.Of(loss), "check the disk, send again what is missing, and run pigeon store clear-losses"));

    private static IEnumerable<Finding> Connectivity(StatusBody status) => status.UnreachablePeers.Select(peer =>
        Finding.Warning(Check, $"no link to {NodeText.Of(peer.PeerId)}: {NodeText.Of(peer.Cause)}", NodeText.Of(peer.Remedy)));
}
