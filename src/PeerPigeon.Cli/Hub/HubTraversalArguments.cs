using System.CommandLine;
using System.Net;
using Akka.Configuration;
using Newtonsoft.Json;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Hub;

/// <summary>The options of <c>hub</c> for STUN, TURN and the relay. Each stands for a setting, and the hub checks the values.</summary>
internal static class HubTraversalArguments
{
    /// <summary>Enables NAT traversal by default. The settings file can override it.</summary>
    public static readonly Config Defaults = HoconConfig.Parse("peerpigeon.hub.nat-traversal = on");

    private static readonly Option<bool> NoStun = new("--no-stun") { Description = "Do not answer STUN" };

    private static readonly Option<IPEndPoint?> StunListen = CliOptions.EndPoint(
        "--stun-listen", "UDP address and port for STUN, for example [::]:3478 behind a proxy [default: the addresses and port numbers of --listen]");

    private static readonly Option<string?> PublicAddress = new("--public-address")
    {
        Description = "Where peers reach this hub's STUN port, behind a load balancer for example [default: the host in their hub URL]",
        HelpName = "HOST[:PORT]",
    };

    private static readonly Option<bool> NoRelay = new("--no-relay") { Description = "Do not relay links that have no direct path" };

    private static readonly Option<string[]> IceServer = new("--ice-server")
    {
        Description = "Another server for peers to use: stun:HOST[:PORT], turn:HOST[:PORT][?transport=udp|tcp] or turns:HOST[:PORT]; repeatable",
        HelpName = "URL",
    };

    private static readonly Option<FileInfo?> TurnSecret = CliOptions.File(
        "--turn-secret-file", "File with coturn's static-auth-secret, used to generate short-lived credentials for the TURN servers of --ice-server");

    private static readonly Option<bool> TurnAnonymous = new("--turn-anonymous")
    {
        Description = "Give TURN credentials to every client [default: only to clients with the token of --token-file]",
    };

    public static IReadOnlyList<Option> Options { get; } = [NoStun, StunListen, PublicAddress, NoRelay, IceServer, TurnSecret, TurnAnonymous];

    /// <summary>The settings that the options stand for.</summary>
    /// <exception cref="CliException">Options contradict each other, or the secret cannot be read.</exception>
    public static Config Read(ParseResult parsed)
    {
        if (parsed.GetValue(NoStun) && (parsed.GetValue(StunListen) is not null || parsed.GetValue(PublicAddress) is not null))
            throw new CliException(ExitCodes.UsageError, "pigeon hub: --stun-listen and --public-address are for STUN, which --no-stun turns off; omit them or --no-stun");
        List<string> lines = [];
        if (parsed.GetValue(NoStun))
            lines.Add("stun.enabled = off");
        if (parsed.GetValue(StunListen) is { } listen)
            lines.Add($"stun.listen = [\"{listen}\"]");
        if (parsed.GetValue(PublicAddress) is { } address)
            lines.Add($"stun.public-address = {JsonConvert.ToString(address)}");
        if (parsed.GetValue(NoRelay))
            lines.Add("relay.enabled = off");
        if (parsed.GetValue(IceServer) is { Length: > 0 } servers)
            lines.Add($"ice-servers = [{string.Join(", ", servers.Select(JsonConvert.ToString))}]");
        if (parsed.GetValue(TurnSecret) is { } file)
            lines.Add($"turn.secret = {JsonConvert.ToString(ReadSecret(file))}");
        if (parsed.GetValue(TurnAnonymous))
            lines.Add("turn.anonymous = on");
        return lines.Count == 0 ? Config.Empty : HoconConfig.Parse($"peerpigeon.hub {{\n{string.Join("\n", lines)}\n}}");
    }

    private static string ReadSecret(FileInfo file) => SecretFile.Read("hub", TurnSecret.Name, file) is { Length: > 0 } secret
        ? secret
        : throw new CliException(
            ExitCodes.UsageError, $"pigeon hub: {TurnSecret.Name} '{CliOptions.Shown(file.Name)}' is empty; write coturn's static-auth-secret into it");
}
