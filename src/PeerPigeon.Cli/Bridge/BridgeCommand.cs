using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Bridge;

/// <summary>Defines and parses the command line of <c>pigeon bridge</c>.</summary>
internal static class BridgeCommand
{
    private static readonly Argument<NetworkName> A = CliOptions.NetworkArgument("NETWORK-A", "First network");
    private static readonly Argument<NetworkName> B = CliOptions.NetworkArgument("NETWORK-B", "Second network");
    private static readonly Option<FileInfo?> Config = CliOptions.File(
        "--config", "Hub, directions, limits, secrets or grants (HOCON); see hocon/bridge.conf");
    private static readonly Option<Uri?> Hub = new("--hub")
    {
        Description = "The hub [default: peerpigeon.bridge.hub in the configuration]",
        HelpName = "HUB-URL",
        CustomParser = CliOptions.ParseHub,
    };

    private static readonly Option<FileInfo?> HubToken = HubTokenFile.ClientOption();
    private static readonly Option<string?> State = CliOptions.Directory(
        "--state", "Directory that keeps the bridge's two keys and ids across restarts; required for grants from pigeon grant");
    private static readonly Option<bool> Unlisted = new("--unlisted") { Description = "Ask hubs to leave both networks out of their lists" };
    private static readonly Option<bool> Json = new("--json") { Description = "Events as JSON Lines on standard output" };
    private static readonly Option<bool> Verbose = new("--verbose") { Description = "Write verbose logs to standard error" };

    public static Command Create(CliEnvironment env)
    {
        Config.Required = true;
        Verb verb = new("bridge", "Forward messages between two networks that both allow it.") { A, B, Config, Hub, HubToken, State, Unlisted, Json, Verbose };
        verb.Sections =
        [
            ("Examples",
            [
                "pigeon bridge team-alpha team-beta --config bridge.conf",
                "pigeon bridge team-alpha team-beta --config my-bridge.conf --hub ws://127.0.0.1:3000 --state ~/.pigeon/bridge",
            ]),
            ("Configuration",
            [
                "peerpigeon.bridge {",
                "  hub = \"ws://127.0.0.1:3000\"",
                "  a-to-b = on",
                "  b-to-a = off",
                "  secrets { team-alpha = \"SECRET\", team-beta = \"SECRET\" }",
                "}",
                "",
                "Both networks must give permission: their bridge secrets, or grants made with them (pigeon grant).",
                "Members receive bridged messages only if they also configure their network's bridge secret.",
                "The bridge is a member of both networks and of no other; it never falls back to global, which cannot be bridged.",
            ]),
            ("With --json",
            [
                "Standard output, one object per line, each with event and timestamp (ms since 1970):",
                "ready              peers (peer, networkName), hub",
                "status             peer, status: for each of the two peers",
                "peer-connected     peer, peerId, networkName, link; peer-disconnected has a reason too",
                "relayed            from, to, origin, originNetwork, messageId",
                "dropped            from, reason, count: at most once per second",
                "error              code, message",
            ]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => BridgeVerb.RunAsync(Read(parsed), env));
        return verb;
    }

    internal static BridgeArguments Read(ParseResult parsed) => new()
    {
        A = parsed.GetValue(A),
        B = parsed.GetValue(B),
        Config = parsed.GetValue(Config)!,
        Hub = parsed.GetValue(Hub),
        HubToken = HubTokenFile.ReaderOf("bridge", parsed.GetValue(HubToken)),
        StatePath = parsed.GetValue(State),
        Unlisted = parsed.GetValue(Unlisted),
        Json = parsed.GetValue(Json),
        Verbose = parsed.GetValue(Verbose),
    };
}
