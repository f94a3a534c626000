using System.Collections.Immutable;
using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Networks;

/// <summary><c>pigeon networks</c>: prints the networks that a hub lists.</summary>
internal static class NetworksCommand
{
    public const string NoneListed = "no listed networks";

    public const string UnlistedNote =
        "Unlisted networks are not shown. By default, a network is unlisted if it is private or a member forbids fallback.";

    private static readonly Argument<Uri> Hub = CliOptions.Hub();
    private static readonly Option<FileInfo?> Token = HubTokenFile.ClientOption();
    private static readonly Option<bool> Json = new("--json") { Description = "Print one network-listed JSON line per network" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("networks", "List a hub's networks and their peer counts.") { Hub, Token, Json };
        verb.Sections =
        [
            ("Examples", ["pigeon networks ws://127.0.0.1:3000", "pigeon networks https://hub.example.org --json"]),
            ("Counts",
            [
                "peers     peers with this home network",
                "active    peers in the network now",
                "fallback  peers that have fallen back to global",
                "Unlisted networks are not shown.",
            ]),
            ("With --json", ["One network-listed line each: name, peers, active, fallback."]),
            HelpWithSections.Exits,
        ];
        verb.SetAction(parsed => RunAsync(parsed.GetValue(Hub)!, HubTokenFile.ReaderOf("networks", parsed.GetValue(Token)), parsed.GetValue(Json), env));
        return verb;
    }

    private static async Task<int> RunAsync(Uri hub, Func<CancellationToken, ValueTask<string?>>? token, bool json, CliEnvironment env)
    {
        using StopSignals signals = new(env.Time);
        using WebSocketSignalingConnector hubs = new(time: env.Time);
        try
        {
            ImmutableArray<NetworkListing> networks = await hubs.With(hub, token).ListNetworksAsync(hub, signals.Stopping);
            if (json)
                WriteJson(networks, env);
            else
                WriteTable(networks, env);
            return signals.ExitCode ?? ExitCodes.Success;
        }
        catch (SignalingException unreachable)
        {
            throw new CliException(ExitCodes.Failed, $"pigeon networks: {Printable.Of(unreachable.Message)}", unreachable);
        }
        catch (OperationCanceledException) when (signals.ExitCode is not null)
        {
            return signals.ExitCode.Value;
        }
    }

    private static void WriteJson(ImmutableArray<NetworkListing> networks, CliEnvironment env)
    {
        foreach (NetworkListing network in networks)
        {
            env.WriteEvent(
                "network-listed", ("name", network.Name.Value), ("peers", network.Peers), ("active", network.Active), ("fallback", network.Fallback));
        }
    }

    internal static void WriteTable(ImmutableArray<NetworkListing> networks, CliEnvironment env)
    {
        if (networks.IsEmpty)
        {
            env.Out.WriteLine(NoneListed);
            env.Out.WriteLine(UnlistedNote);
            return;
        }

        int width = Math.Max("network".Length, networks.Max(network => NameSpelling.Visible(network.Name).Length));
        env.Out.WriteLine($"{"network".PadRight(width)}   peers  active  fallback");
        foreach (NetworkListing network in networks)
            env.Out.WriteLine(
                $"{NameSpelling.Visible(network.Name).PadRight(width)}  {network.Peers,6}  {network.Active,6}  {network.Fallback,8}");
        env.Out.WriteLine(UnlistedNote);
    }
}
