using System.CommandLine;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Roster;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Remote;

/// <summary><c>pigeon status</c>: prints the status of a running peer.</summary>
internal static class StatusCommand
{
    private const int MaxUnreachable = 5;

    // Caps the displayed wait, because the peer's clock may be arbitrarily wrong.
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("status", "Show the status of a running peer or of another member: network, fallback, links, hub, traffic, problems.")
        {
            MemberOption.Option, NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            [
                "pigeon status --node http://127.0.0.1:8080", "PIGEON_NODE=http://127.0.0.1:8080 pigeon status --json",
                "pigeon status --member shop-31",
            ],
            ("With --json",
            [
                "One status line, the same as in join --json: {\"event\":\"status\",\"timestamp\":…,\"peer\":…,\"status\":{…}}",
                "With --member, one member-status line: peerId, name, agent, nodeType, time, hub, links, rosterRevision, waitingMessages,",
                "isQueueLoaded and problems. In both, each of the problems has code, detail and remedy.",
            ]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("status", parsed, env, async node =>
        {
            if (MemberOption.Read("status", parsed) is { } selected)
            {
                MemberStatusBody member = await node.CallAsync(FleetOperations.MemberStatus, selected);
                if (parsed.GetValue(NodeUrl.Json))
                    env.WriteEvent("member-status", member);
                else
                    WriteMember(member, env);
                return;
            }

            StatusBody status = await node.CallAsync(PeerOperations.Status);
            if (parsed.GetValue(NodeUrl.Json))
                env.Out.Write(EventLine.Of(env.Time, "status", NodeText.PeerOf(status.PeerId), ("status", status.ToJson())) + "\n");
            else
                WriteRows(RowsOf(status, parsed.GetValue(NodeUrl.Room), env), env);
        }));
        return verb;
    }

    private static IEnumerable<(string Name, string Value)> RowsOf(StatusBody status, string? room, CliEnvironment env)
    {
        if (room is not null)
            yield return ("room", Printable.Of(room));
        yield return ("peer", NodeText.Of(status.PeerId));
        if (status.Name is { Length: > 0 })
            yield return ("name", NodeText.Of(status.Name));
        if (status.Tags.Count > 0)
            yield return ("tags", NodeText.Tags(status.Tags));
        if (IsServerOrLeaf(status))
            yield return ("type", status.NodeType);
        string origin = status.IsInFallbackMode ? $", in fallback from {NodeText.Of(status.OriginalNetworkName)}" : "";
        yield return ("network", NodeText.Of(status.NetworkName) + origin);
        yield return ("privacy", NodeText.Of(status.Privacy));
        yield return ("fallback", DescribeFallback(status, env.Time.GetUtcNow()));
        yield return ("links", DescribeLinks(status));
        if (status.Dtls is not null)
            yield return ("dtls", NodeText.Of(status.Dtls));
        yield return ("hub", $"{DescribeConnection(status, env)} {NodeText.Of(status.Hub.Url ?? status.SignalingUrl)}");
        yield return ("sent", Traffic(status.Traffic, bytes => bytes.Sent));
        yield return ("received", Traffic(status.Traffic, bytes => bytes.Received));
        foreach ((string network, int waiting) in status.WaitingInOtherNetworks)
            yield return Warning("waiting", $"durable messages in {NodeText.Of(network)}: {waiting}. To deliver them, return to that network");
        foreach (string loss in status.StorageLosses)
            yield return Warning("loss", $"{NodeText.Of(loss)}. To clear it, run {RoomAdvice.For(room, "pigeon store clear-losses")}");
        foreach (PortBody port in status.Ports)
            yield return Port(port);
        foreach (PeerProblemBody problem in NodeText.OtherProblems(status))
            yield return ProblemRow(problem, env);
        foreach (UnreachablePeerBody peer in status.UnreachablePeers.Take(MaxUnreachable))
            yield return Warning("no link", $"{NodeText.Of(peer.PeerId)}: {NodeText.Of(peer.Cause)}. To fix it, {NodeText.Of(peer.Remedy)}");
        if (status.UnreachablePeers.Length > MaxUnreachable)
            yield return Warning("no link", $"{status.UnreachablePeers.Length - MaxUnreachable} more; --json lists them all");

        (string, string) Warning(string name, string text) => (name, env.Colors.Warning(text));
    }

    private static bool IsServerOrLeaf(StatusBody status) => status.NodeType is "server" or "leaf";

    private static string DescribeFallback(StatusBody status, DateTimeOffset now)
    {
        FallbackBody fallback = status.Fallback;
        string forbidden = status.AllowGlobalFallback ? "" : ", forbidden";
        string others = fallback.HomePeers is { } count ? $", other peers in {NodeText.Of(status.OriginalNetworkName)}: {count}" : "";
        string unreachable = fallback.UnreachableHomePeers > 0 ? $", and {fallback.UnreachableHomePeers} that cannot be reached" : "";
        return NodeText.Of(fallback.State) + forbidden + others + unreachable + Next(fallback.NextCheck, now);
    }

    private static string DescribeLinks(StatusBody status)
    {
        // The link limits apply between members, not between a server and its leaves.
        string limits = IsServerOrLeaf(status) ? "" : $" of {status.MinPeers} to {status.MaxPeers}";
        string onDemand = status.OnDemandLinkCount > 0 ? $", {status.OnDemandLinkCount} more on demand" : "";
        return $"{status.ConnectedCount} open{limits}{onDemand}, peers known: {status.DiscoveredCount}";
    }

    private static string DescribeConnection(StatusBody status, CliEnvironment env) => status switch
    {
        { Connected: true } => env.Colors.Good("connected"),
        { Hub.IsOwnAddress: true } => "waiting for others at",
        _ => env.Colors.Warning("not connected"),
    };

    private static void WriteMember(MemberStatusBody status, CliEnvironment env)
    {
        string hub = NodeText.Of(status.Hub);
        WriteRows(
            [
                ("peer", NodeText.Of(status.PeerId)),
                ("name", NodeText.Of(status.Name)),
                ("type", NodeText.Of(status.NodeType)),
                ("version", NodeText.Of(status.Agent)),
                ("clock", MemberCommands.Time(status.Time)),
                ("hub", hub.Length > 0 ? $"{env.Colors.Good("connected")} {hub}" : env.Colors.Warning("not connected")),
                ("links", NodeText.Join([.. status.Links.Select(link => $"{link.Key} {link.Value}")]) ?? "none"),
                ("roster", $"{status.RosterRevision} statements"),
                ("queue", status.IsQueueLoaded
                    ? $"{status.WaitingMessages} waiting"
                    : env.Colors.Warning("unknown, because documents.db is not loaded")),
                .. status.Problems.Select(problem => ProblemRow(problem, env)).DefaultIfEmpty(("problems", "none")),
            ],
            env);
    }

    private static (string, string) ProblemRow(PeerProblemBody problem, CliEnvironment env) =>
        ("problem", env.Colors.Warning($"{NodeText.Of(problem.Detail)}; {NodeText.Of(problem.Remedy)}"));

    private static void WriteRows(IEnumerable<(string Name, string Value)> rows, CliEnvironment env)
    {
        foreach ((string name, string value) in rows)
            env.Out.WriteLine($"{env.Colors.Dim($"{name,-9}")} {value}");
    }

    private static (string, string) Port(PortBody port)
    {
        string service = NodeText.Of(port.Service);
        string address = NodeText.Of(port.Address);
        string member = NodeText.Of(port.Member);
        string figures = $"{port.Connections} open of {port.TotalConnections} connections, {port.FailedConnections} failed, "
            + $"sent {ProgressText.Bytes(port.BytesSent)}, received {ProgressText.Bytes(port.BytesReceived)}";
        return member.Length == 0 ? ("expose", $"{service} at {address}: {figures}") : ("forward", $"{address} to {member}/{service}: {figures}");
    }

    private static string Traffic(TrafficBody traffic, Func<BytesBody, long> direction) =>
        $"own {ProgressText.Bytes(direction(traffic.Own))}, forwarding {ProgressText.Bytes(direction(traffic.Forwarding))}, "
        + $"upkeep {ProgressText.Bytes(direction(traffic.Upkeep))}";

    private static string Next(long? at, DateTimeOffset now)
    {
        double wait = at - now.ToUnixTimeMilliseconds() ?? 0;
        return wait > 0 ? $", may change in {ProgressText.Time(TimeSpan.FromMilliseconds(Math.Min(wait, MaxWait.TotalMilliseconds)))}" : "";
    }
}
