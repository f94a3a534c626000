using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.NodeApi;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Hub;

/// <summary>Defines and parses the command line of <c>pigeon hub</c>.</summary>
internal static class HubCommand
{
    private const string DefaultUrl = "http://127.0.0.1:3000";

    private static readonly Option<string[]> Listen = new("--listen")
    {
        Description = $"Where to listen, http or https; repeatable, port 0 picks one [default: {DefaultUrl}]",
        HelpName = "URL",
        CustomParser = result => [.. result.Tokens.Select(token => Check(result, token.Value))],
    };

    private static readonly Option<FileInfo?> Token = HubTokenFile.HubOption();
    private static readonly Option<FileInfo?> PageToken = HttpAddress.TokenOption("dashboard users", requiredFor: "the dashboard");
    private static readonly Option<FileInfo?> Config = CliOptions.File(
        "--config", "HOCON settings that override the built-in reference.conf; see hocon/hub.conf");
    private static readonly Option<bool> Json = new("--json") { Description = "Events as JSON Lines on standard output" };
    private static readonly Option<bool> Verbose = new("--verbose") { Description = "Write verbose logs to standard error" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("hub", "Run a hub, which introduces peers to each other, answers STUN, and relays links that have no direct path.") { Listen, Token, PageToken, Config, Json, Verbose };
        foreach (Option option in HubTraversalArguments.Options.Concat(HubClusterArguments.Options))
            verb.Add(option);
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon hub",
                "pigeon hub --listen http://0.0.0.0:3000",
                "pigeon hub --listen http://0.0.0.0:3000 --token-file peers.token --http-token-file page.token",
                "pigeon hub --listen http://127.0.0.1:3000 --stun-listen [::]:3478      (behind a proxy on this machine)",
                "pigeon hub --listen http://127.0.0.1:0 --json",
                "pigeon hub --cluster 192.0.2.7:4053 --cluster-dns hubs.example --cluster-certificate node.pem --cluster-ca ca.pem",
            ]),
            ("Endpoints",
            [
                "WebSocket on any path; GET /health, /health/live, /health/ready, /hubs, /networks, /networks/NAME, /metrics",
                "STUN over UDP on the port numbers of --listen, and the relay on the WebSocket port: open both TCP and UDP in the firewall",
                "with --http-token-file, the dashboard at /dashboard, for browsers that have the token",
                "With --token-file, peers use --hub-token-file, and browsers use ws://HOST:PORT/?access_token=TOKEN.",
                "The token also protects /hubs and /networks; health and metrics stay open.",
            ]),
            ("With --json",
            [
                "Standard output, one object per line, each with event and timestamp (ms since 1970):",
                "ready            listen: the URLs, ports resolved; stun: its UDP addresses; relay: true or false",
                "session-opened   peerId, networkName (null if the network is unlisted or was not announced)",
                "session-entered  peerId, networkName: an open session announced another network",
                "session-closed   peerId, networkName, reason",
                "rejected         reason, peerId",
                "process          address, state: reachable, unreachable, gone; another process of this hub",
                "banned           address, peerId, until (ms since 1970): a temporary ban for flooding; a null address or peerId matches any",
            ]),
            HelpWithSections.Environment("Kestrel__Certificates__Default__Path, __KeyPath, __Password: the certificate of an https:// address"),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => HubVerb.RunAsync(Read(parsed), env));
        return verb;
    }

    internal static HubArguments Read(ParseResult parsed) => new(
        parsed.GetValue(Listen) is { Length: > 0 } urls ? urls : [DefaultUrl],
        HttpAddress.TokenOf("hub", null, parsed.GetValue(PageToken)),
        HubTokenFile.TokensOf(parsed.GetValue(Token)),
        parsed.GetValue(Config),
        HubClusterArguments.Read(parsed),
        parsed.GetValue(Json),
        parsed.GetValue(Verbose))
    {
        Traversal = HubTraversalArguments.Read(parsed),
    };

    private static string Check(ArgumentResult result, string url)
    {
        string? error = null;
        try
        {
            BindingAddress address = BindingAddress.Parse(url);
            if (address.Host.Contains('@', StringComparison.Ordinal))
                error = "contains a user name and password, which hubs do not accept; omit them";
            else if (address.Scheme is not ("http" or "https"))
                error = $"must start with http:// or https://; clients then connect with ws:// or wss://";
            else if (address.PathBase.Length > 0 && address.PathBase != "/")
                error = $"has the path {CliOptions.Shown(address.PathBase)}; omit it, because the hub accepts any path";
            else if (HostText.IsPort(address.Host))
                error = "has a port in place of its address; write http://IP:PORT, for example http://127.0.0.1:3000";
            else if (address.Port is < 0 or > IPEndPoint.MaxPort)
                error = $"has port {address.Port}, which must be from 0 to {IPEndPoint.MaxPort}";
            else if (address.Port == 0 && address.Host == "localhost")
                error = "cannot pick a port for localhost, which is two addresses; use http://127.0.0.1:0";
        }
        catch (FormatException)
        {
            error = "is not a URL such as http://127.0.0.1:3000";
        }

        if (error is not null)
            result.AddError($"--listen '{Printable.Address(url)}' {error}");
        return url;
    }
}
