using System.CommandLine;
using System.Diagnostics;
using System.Net;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.NodeApi;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Doctor;

/// <summary><c>pigeon doctor</c>: checks whether a peer or a hub can run well on this machine, and suggests fixes.</summary>
internal static class DoctorCommand
{
    private static readonly Argument<Uri?> Hub = new("HUB-URL")
    {
        Description = "Hub to test, for example ws://127.0.0.1:3000",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = CliOptions.ParseHub,
    };

    private static readonly Option<FileInfo?> HubToken = HubTokenFile.ClientOption();

    private static readonly Option<NetworkName?> Network = CliOptions.OptionalNetwork(
        "The network in which to test the relay, for a hub that admits clients to some networks only [default: doctor]");

    private static readonly Option<IPEndPoint?> Udp = CliOptions.Udp();
    private static readonly Option<string[]> IceServer = CliOptions.IceServers();
    private static readonly Option<FileInfo?> IceServerFile = CliOptions.IceServerFile();
    private static readonly Option<IPEndPoint?> Http = HttpAddress.Option("Check that the HTTP API can listen on this address");
    private static readonly Option<string?> State = CliOptions.Directory("--state", "Check that this directory can store a peer's state");
    private static readonly Option<bool> Lan = new("--lan") { Description = "Look for peers with LAN discovery, and check that they can be reached" };
    private static readonly Option<bool> Json = new("--json") { Description = "One line of JSON for each finding" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("doctor", "Diagnose problems with running a peer or hub on this machine, and suggest fixes.")
        {
            Hub, HubToken, Network, Udp, IceServer, IceServerFile, Http, State, Lan, NodeUrl.Option, NodeUrl.Room, Json,
        };
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon doctor",
                "pigeon doctor wss://hub.example.org --state ~/.pigeon/work",
                "pigeon doctor ws://127.0.0.1:3000 --ice-server stun:stun.example.org --udp 0.0.0.0:4000 --json",
            ]),
            ("Checks",
            [
                "openssl, udp   the DTLS implementation and the UDP socket for webrtc links",
                "address        whether this machine's addresses can be listed; shown only if not",
                "ipv6           whether this machine has a public IPv6 address",
                "lan            whether peers in the LAN can be found and reached, with --lan",
                "http           the port of the HTTP API, with --http",
                "state, disk    the state directory, with --state",
                "database       damage to its databases, unless a peer has them open",
                "files          the open file limit",
                $"node           a running peer's privacy, unreachable peers and faulty paths, with --node or {NodeUrl.Variable}",
                "hub, session   whether a hub answers, and how fast, with HUB-URL",
                "clock          whether this clock and the hub's agree",
                "ice            the STUN and TURN servers from --ice-server, --ice-server-file and the hub",
                "udp, nat       whether outgoing UDP works, and the type of the NAT, with HUB-URL",
                "path           whether full-size UDP packets and DTLS reach the hub, with HUB-URL",
                "relay          whether the hub's relay works, with HUB-URL",
                "reach          whether peers on other networks could connect, with HUB-URL",
            ]),
            ("With --json", [
                "One finding line each: check, severity (ok, warning, error), message, remedy; then result: errors, warnings.",
                "The exit code is 3 if there are errors; warnings do not affect it."]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => RunAsync(parsed, env));
        return verb;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CliEnvironment env)
    {
        using StopSignals signals = new(env.Time);
        return await signals.RunAsync(async () =>
        {
            var errors = 0;
            var warnings = 0;
            bool json = parsed.GetValue(Json);
            await foreach (Finding finding in FindAsync(parsed, env, signals.Stopping))
            {
                errors += finding.Severity == Severity.Error ? 1 : 0;
                warnings += finding.Severity == Severity.Warning ? 1 : 0;
                Show(finding, json, env);
            }

            if (json)
                env.WriteEvent("result", ("errors", errors), ("warnings", warnings));
            else
                env.Out.Write(errors + warnings == 0 ? "no problems found\n" : $"{Counted.Of(errors, "error")}, {Counted.Of(warnings, "warning")}\n");
            return signals.ExitCode ?? (errors > 0 ? ExitCodes.CheckFailed : ExitCodes.Success);
        });
    }

    private static async IAsyncEnumerable<Finding> FindAsync(
        ParseResult parsed, CliEnvironment env, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken stop)
    {
        string[] servers = CliOptions.IceServersOf("doctor", parsed.GetValue(IceServer), parsed.GetValue(IceServerFile));
        foreach (Finding finding in await MachineChecks.WebRtcAsync(parsed.GetValue(Udp) ?? new(IPAddress.IPv6Any, 0)))
            yield return finding;
        if (MachineChecks.Interfaces(WebRtc.LocalNetwork.List()) is { } interfaces)
            yield return interfaces;
        yield return MachineChecks.IPv6();
        foreach (Finding finding in parsed.GetValue(Lan) ? await LanCheck.RunAsync(env.Time, stop) : [])
            yield return finding;
        if (parsed.GetValue(Http) is { } http)
            yield return MachineChecks.Http(http);
        if (parsed.GetValue(State) is { } state)
        {
            foreach (Finding finding in StateChecks.Run(state))
                yield return finding;
        }

        if (MachineChecks.Files() is { } files)
            yield return files;
        foreach (Finding finding in NodeChecks.IsWanted(parsed, env) ? await NodeChecks.RunAsync(parsed, env, stop) : [])
            yield return finding;
        Uri? hub = parsed.GetValue(Hub);
        Func<CancellationToken, ValueTask<string?>>? token = hub is null ? null : HubTokenFile.ReaderOf("doctor", parsed.GetValue(HubToken));
        HubChecks? hubChecks = hub is null ? null : new(hub, env.Time, token);
        foreach (Finding finding in hubChecks is null ? [] : await hubChecks.RunAsync(stop))
            yield return finding;

        List<(RtcIceServer Server, Finding Finding)> given = [];
        foreach (string text in servers)
        {
            RtcIceServer server = RtcIceServer.TryParse(text, out RtcIceServer? read, out string? error)
                ? read
                : throw new UnreachableException(error);
            given.Add((server, await IceChecks.RunAsync(server, isFromHub: false, env.Time, stop)));
            yield return given[^1].Finding;
        }

        if (hub is null)
            yield return Finding.Ok("reach", "not tested; give a HUB-URL to test UDP, the NAT and the relay");
        if (hubChecks?.Offer is not { } offer)
            yield break;
        NetworkName network = parsed.GetValue(Network) ?? NetworkName.Parse("doctor");
        foreach (Finding finding in await new ReachChecks(hub!, offer, network, token, env.Time).RunAsync(given, stop))
            yield return finding;
    }

    private static void Show(Finding finding, bool json, CliEnvironment env)
    {
        string severity = finding.Severity.ToString().ToLowerInvariant();
        if (json)
        {
            env.WriteEvent("finding", ("check", finding.Check), ("severity", severity), ("message", finding.Message), ("remedy", finding.Remedy));
        }
        else
        {
            env.Out.Write($"{severity,-8}{finding.Check,-9}{Printable.Of(finding.Message)}\n");
            if (finding.Remedy is { } remedy)
                env.Out.Write($"{"",-17}→ {remedy}\n");
        }

        env.Out.Flush();
    }
}
