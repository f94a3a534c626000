using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Bridge;

/// <summary><c>pigeon grant</c>: creates a grant that authorizes one bridge in one direction, without revealing the network's secret.</summary>
internal static class GrantCommand
{
    private const int DefaultDays = 30;

    private static readonly Argument<NetworkName> From = CliOptions.NetworkArgument("FROM", "Source network");
    private static readonly Argument<NetworkName> To = CliOptions.NetworkArgument("TO", "Destination network");
    private static readonly Option<string?> By = new("--by")
    {
        Description = "Network that issues the grant: FROM or TO", HelpName = "NETWORK", Required = true
    };
    private static readonly Option<string?> Reader = CliOptions.Peer("--reader", "The bridge's id in FROM");
    private static readonly Option<string?> Writer = CliOptions.Peer("--writer", "The bridge's id in TO");
    private static readonly Option<FileInfo?> Secret = CliOptions.File(
        "--secret-file", "File that holds the bridge secret of the granting network and nothing else");
    private static readonly Option<int?> Days = CliOptions.Number(
        "--days", 1, 3650, "days", $"Validity period, 1 to 3650 days [default: {DefaultDays}]");
    private static readonly Option<bool> Json = new("--json") { Description = "Print one line of JSON" };

    public static Command Create(CliEnvironment env)
    {
        Reader.Required = Writer.Required = Secret.Required = true;
        Verb verb = new("grant", "Issue a grant for a bridge, as the owner of a network.") { From, To, By, Reader, Writer, Secret, Days, Json };
        verb.Sections =
        [
            ("Examples", ["pigeon grant team-alpha team-beta --by team-beta --reader 1f…c0 --writer 9a…3e --secret-file beta.secret"]),
            ("Using a grant",
            [
                "A bridge needs two grants for each direction, one from each network, or the network's secret instead.",
                "The bridge prints its two ids at startup, even if a grant is missing. Start it with --state to keep the same ids.",
                "The grant goes into peerpigeon.bridge.grants of the bridge's configuration. It cannot be revoked before it expires.",
            ]),
            ("With --json", ["One grant line: by, from, to, reader, writer, expires (ms since 1970), grant."]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => Run(parsed, env));
        return verb;
    }

    private static int Run(ParseResult parsed, CliEnvironment env)
    {
        NetworkName from = parsed.GetValue(From), to = parsed.GetValue(To);
        string by = parsed.GetValue(By)!;
        if (from == to)
            throw Usage.Error("grant", $"FROM and TO are both '{from}'; a bridge joins two networks");
        if (by != from.Value && by != to.Value)
            throw Usage.Error("grant", $"--by '{CliOptions.Shown(by)}' must be '{from}' or '{to}'");
        FileInfo file = parsed.GetValue(Secret)!;
        string secret = SecretFile.Read("grant", "--secret-file", file);
        if (secret.Length < BridgeGrant.MinSecretLength)
            throw Usage.Error("grant", $"--secret-file '{file.Name}' holds {Counted.Of(secret.Length, "character")}; the minimum is {BridgeGrant.MinSecretLength}");

        BridgeGrant grant = new BridgeGrant(
            NetworkName.Parse(by),
            from,
            to,
            PeerId.Parse(parsed.GetValue(Reader)!),
            PeerId.Parse(parsed.GetValue(Writer)!),
            env.Time.GetUtcNow().AddDays(parsed.GetValue(Days) ?? DefaultDays)).Sign(secret);
        env.Out.Write((parsed.GetValue(Json) ? Line(grant, env.Time) : grant.ToString()) + "\n");
        return ExitCodes.Success;
    }

    private static string Line(BridgeGrant grant, TimeProvider time) => EventLine.Of(
        time,
        "grant",
        peer: null,
        ("by", grant.By.Value),
        ("from", grant.From.Value),
        ("to", grant.To.Value),
        ("reader", grant.Reader.ToString()),
        ("writer", grant.Writer.ToString()),
        ("expires", grant.Expires.ToUnixTimeMilliseconds()),
        ("grant", grant.ToString()));
}
