using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Cli.Lab;

/// <summary>Defines the arguments of the hidden verb <c>lab-clients</c>, which only <c>pigeon lab</c> starts.</summary>
internal static class ClientsCommand
{
    private static readonly Argument<Uri[]> Hubs = new("HUB-URL") { Arity = ArgumentArity.OneOrMore, CustomParser = Read };
    private static readonly Option<int?> Count = CliOptions.Number("--count", 1, 100_000, "clients", "Number of clients");
    private static readonly Option<int?> Networks = CliOptions.Number("--networks", 1, 10_000, "networks", "Number of networks to spread the clients over");
    private static readonly Option<bool> Json = new("--json");

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new(ClientsVerb.Name, "Run many hub clients for pigeon lab.") { Hubs, Count, Networks, Json };
        verb.Hidden = true;
        verb.SetAction(
            (parsed, _) => ClientsVerb.RunAsync(parsed.GetValue(Hubs)!, parsed.GetValue(Count) ?? 1_000, parsed.GetValue(Networks) ?? 10, env));
        return verb;
    }

    private static Uri[] Read(System.CommandLine.Parsing.ArgumentResult result) => [.. result.Tokens.Select(token => new Uri(token.Value))];
}
