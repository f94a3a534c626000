using System.CommandLine;
using System.Globalization;
using Newtonsoft.Json.Linq;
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

    private static readonly string[] Purposes = ["own", "forwarding", "upkeep"];

    // Caps the displayed wait, because the peer's clock may be arbitrarily wrong.
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    private static readonly (string, JTokenType)[] Needed =
    [
        ("peerId", JTokenType.String), ("networkName", JTokenType.String), ("originalNetworkName", JTokenType.String),
        ("connected", JTokenType.Boolean),
        ("isInFallbackMode", JTokenType.Boolean), ("allowGlobalFallback", JTokenType.Boolean), ("connectedCount", JTokenType.Integer),
        ("fallback.state", JTokenType.String),
    ];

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
            if (MemberOption.ApiOf("status", parsed) is not MemberOption.OwnApi and var api)
            {
                JObject member = await node.GetAsync($"{api}/status", ("peerId", JTokenType.String), ("problems", JTokenType.Array));
                if (parsed.GetValue(NodeUrl.Json))
                    env.WriteEvent("member-status", member);
                else
                    WriteMember(member, env);
                return;
            }

            JObject status = await node.GetAsync("api/status", Needed);
            if (parsed.GetValue(NodeUrl.Json))
                env.Out.Write(EventLine.Of(env.Time, "status", NodeJson.Peer(status["peerId"]), ("status", status)) + "\n");
            else
                Write(status, parsed.GetValue(NodeUrl.Room), env);
        }));
        return verb;
    }

    private static void Write(JObject status, string? room, CliEnvironment env)
    {
        JToken fallback = status["fallback"]!, hub = status["hub"] as JObject ?? [];
        string state = NodeJson.Text(fallback["state"]), home = NodeJson.Text(status["originalNetworkName"]);
        string others = NodeJson.Number(fallback["homePeers"]) is { } count ? $", other peers in {home}: {count}" : "";
        bool connected = NodeJson.Flag(status["connected"]), allowed = NodeJson.Flag(status["allowGlobalFallback"]);
        if (NodeJson.Number(fallback["unreachableHomePeers"]) is > 0 and var unreachable)
            others += $", and {unreachable} that cannot be reached";
        string connection = connected ? env.Colors.Good("connected")
            : NodeJson.Flag(hub["isOwnAddress"]) ? "waiting for others at"
            : env.Colors.Warning("not connected");
        string type = NodeJson.Text(status["nodeType"]);
        // The link limits apply between members, not between a server and its leaves.
        string limits = type is "server" or "leaf" ? "" : $" of {NodeJson.Number(status["minPeers"])} to {NodeJson.Number(status["maxPeers"])}";
        string onDemand = NodeJson.Number(status["onDemandLinkCount"]) is > 0 and var extra ? $", {extra} more on demand" : "";
        JObject[] unlinked = [.. NodeJson.Objects(status["unreachablePeers"])];
        (string Name, string Value)[] rows =
        [
            .. room is null ? Array.Empty<(string, string)>() : [("room", Printable.Of(room))],
            ("peer", NodeJson.Text(status["peerId"])),
            .. NodeJson.Text(status["name"]) is { Length: > 0 } own ? [("name", own)] : Array.Empty<(string, string)>(),
            .. NodeJson.Tags(status["tags"]) is { Length: > 0 } tags ? [("tags", tags)] : Array.Empty<(string, string)>(),
            .. type is "server" or "leaf" ? [("type", type)] : Array.Empty<(string, string)>(),
            ("network", NodeJson.Text(status["networkName"]) + (NodeJson.Flag(status["isInFallbackMode"]) ? $", in fallback from {home}" : "")),
            .. status["privacy"] is { } privacy ? [("privacy", NodeJson.Text(privacy))] : Array.Empty<(string, string)>(),
            ("fallback", $"{(allowed ? state : $"{state}, forbidden")}{others}{Next(NodeJson.Number(fallback["nextCheck"]), env.Time.GetUtcNow())}"),
            ("links", string.Create(
                CultureInfo.InvariantCulture,
                $"{NodeJson.Number(status["connectedCount"])} open{limits}{onDemand}, peers known: {NodeJson.Number(status["discoveredCount"])}")),
            .. status["dtls"] is JValue { Value: string } dtls ? [("dtls", NodeJson.Text(dtls))] : Array.Empty<(string, string)>(),
            ("hub", $"{connection} {NodeJson.Text(NodeJson.Raw(hub["url"]) ?? status["signalingUrl"])}"),
            .. status["traffic"] is JObject traffic ? [("sent", Traffic(traffic, "sent")), ("received", Traffic(traffic, "received"))]
                : Array.Empty<(string, string)>(),
            .. (status["waitingInOtherNetworks"] as JObject ?? []).Properties().Select(network => ("waiting", env.Colors.Warning(
                $"durable messages in {Printable.Of(network.Name)}: {NodeJson.Number(network.Value)}. To deliver them, return to that network"))),
            .. (status["storageLosses"] as JArray ?? []).Select(loss => ("loss", env.Colors.Warning(
                $"{NodeJson.Text(loss)}. To clear it, run {RoomAdvice.For(room, "pigeon store clear-losses")}"))),
            .. NodeJson.Objects(status["ports"]).Select(Port),
            .. NodeJson.OtherProblems(status).Select(problem => ProblemRow(problem, env)),
            .. unlinked.Take(MaxUnreachable).Select(peer => ("no link", env.Colors.Warning(
                $"{NodeJson.Text(peer["peerId"])}: {NodeJson.Text(peer["cause"])}. To fix it, {NodeJson.Text(peer["remedy"])}"))),
        ];
        if (unlinked.Length > MaxUnreachable)
            rows = [.. rows, ("no link", env.Colors.Warning($"{unlinked.Length - MaxUnreachable} more; --json lists them all"))];
        WriteRows(rows, env);
    }

    private static void WriteMember(JObject status, CliEnvironment env)
    {
        string[] links =
            [.. (status["links"] as JObject ?? []).Properties().Select(link => $"{Printable.Of(link.Name)} {NodeJson.Text(link.Value)}")];
        string hub = NodeJson.Text(status["hub"]);
        (string, string)[] problems = [.. NodeJson.Objects(status["problems"]).Select(problem => ProblemRow(problem, env))];
        WriteRows(
            [
                ("peer", NodeJson.Text(status["peerId"])),
                ("name", NodeJson.Text(status["name"])),
                ("type", NodeJson.Text(status["nodeType"])),
                ("version", NodeJson.Text(status["agent"])),
                ("clock", MemberCommands.Time(status["time"])),
                ("hub", hub.Length > 0 ? $"{env.Colors.Good("connected")} {hub}" : env.Colors.Warning("not connected")),
                ("links", links.Length == 0 ? "none" : string.Join(", ", links)),
                ("roster", $"{NodeJson.Number(status["rosterRevision"])} statements"),
                ("queue", status["isQueueLoaded"] is JValue { Value: false }
                    ? env.Colors.Warning("unknown, because documents.db is not loaded")
                    : $"{NodeJson.Number(status["waitingMessages"])} waiting"),
                .. problems.DefaultIfEmpty(("problems", "none")),
            ],
            env);
    }

    private static (string, string) ProblemRow(JObject problem, CliEnvironment env) =>
        ("problem", env.Colors.Warning($"{NodeJson.Text(problem["detail"])}; {NodeJson.Text(problem["remedy"])}"));

    private static void WriteRows((string Name, string Value)[] rows, CliEnvironment env)
    {
        foreach ((string name, string value) in rows)
            env.Out.WriteLine($"{env.Colors.Dim($"{name,-9}")} {value}");
    }

    private static (string, string) Port(JObject port)
    {
        string service = NodeJson.Text(port["service"]);
        string address = NodeJson.Text(port["address"]);
        string member = NodeJson.Text(port["member"]);
        string figures = $"{NodeJson.Number(port["connections"])} open of {NodeJson.Number(port["totalConnections"])} connections, "
            + $"{NodeJson.Number(port["failedConnections"])} failed, sent {ProgressText.Bytes(NodeJson.Number(port["bytesSent"]) ?? 0)}, "
            + $"received {ProgressText.Bytes(NodeJson.Number(port["bytesReceived"]) ?? 0)}";
        return member.Length == 0 ? ("expose", $"{service} at {address}: {figures}") : ("forward", $"{address} to {member}/{service}: {figures}");
    }

    private static string Traffic(JObject traffic, string direction) => string.Join(", ", Purposes.Select(
        purpose => $"{purpose} {ProgressText.Bytes(NodeJson.Number((traffic[purpose] as JObject)?[direction]) ?? 0)}"));

    private static string Next(long? at, DateTimeOffset now)
    {
        double wait = at - now.ToUnixTimeMilliseconds() ?? 0;
        return wait > 0 ? $", may change in {ProgressText.Time(TimeSpan.FromMilliseconds(Math.Min(wait, MaxWait.TotalMilliseconds)))}" : "";
    }
}
