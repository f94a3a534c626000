using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Roster;

/// <summary><c>pigeon hubs</c> and <c>pigeon servers</c>: the two lists that an admin signs for all members.</summary>
internal static class RosterListCommands
{
    private static readonly Argument<string[]> Urls = new("URL")
    {
        Description = "Up to 16 hubs, the preferred one first", Arity = ArgumentArity.OneOrMore,
    };

    private static readonly Argument<string[]> Names = new("NAME") { Description = "Up to 16 members", Arity = ArgumentArity.OneOrMore };

    private static readonly Option<bool> IncludeHubToken = new("--include-hub-token")
    {
        Description = "Allow an access_token in the URLs; every present and later member can then read it",
    };

    private static readonly Option<bool> Force = new("--force")
    {
        Description = "Sign a URL at which another web server answers; members will send it their hub token",
    };

    private static readonly string[] ChangeOutput = ["One roster-changed line: revision, and offline (those that follow when they return)."];

    public static Command CreateHubs(CliEnvironment env)
    {
        Verb verb = new("hubs", "Show the hubs of a managed network, or change them for all members.")
        {
            NodeUrl.Option,
            NodeUrl.Room,
            NodeUrl.Json,
            NodeVerb.Sub(
                "hubs", "set", "Replace the hubs of all members, also of those that are off now.", env, SetHubsAsync, [Urls],
                [IncludeHubToken, Force], ["pigeon hubs set ws://a.example:3000 ws://b.example:3000"], ChangeOutput,
                ("Checks",
                [
                    "The command first connects to each URL, without a token. It warns if no hub answers, because that hub may start later.",
                    "It changes nothing and exits with 1 if another web server answers.",
                ]),
                ("Afterwards",
                [
                    "Each member keeps the hubs that last worked as a reserve, so a mistyped address strands none.",
                    "Keep the old hub running until the members that are offline have returned.",
                ])),
            NodeVerb.Sub(
                "hubs", "clear", "End the signed list, so that each member uses its own hubs again.", env,
                (node, parsed, _) => ChangeAsync(RosterOperations.Hubs, new HubsRequest([]), isSet: false, node, parsed, env), [], [],
                ["pigeon hubs clear"], ChangeOutput),
        };
        verb.Sections = NodeVerb.Help(
            ["pigeon hubs --node http://127.0.0.1:8080"],
            ("Without a verb",
            [
                "signed     the hubs that an admin has set for all members",
                "this peer  the hubs that the node tries, in order: the signed ones, its own, and its reserve",
            ]),
            ("With --json", ["One hubs line: hubs (the signed ones) and ownHubs."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("hubs", parsed, env, async node =>
        {
            RosterBody roster = await MemberCommands.ReadRosterAsync(node);
            if (parsed.GetValue(NodeUrl.Json))
            {
                env.WriteEvent("hubs", ("hubs", BodyJson.Of(roster.Hubs)), ("ownHubs", BodyJson.Of(roster.OwnHubs)));
                return;
            }

            env.Out.WriteLine($"{env.Colors.Dim("signed   ")}  {NodeText.Join(roster.Hubs) ?? "none; each member uses its own hubs"}");
            env.Out.WriteLine($"{env.Colors.Dim("this peer")}  {NodeText.Join(roster.OwnHubs) ?? "none"}");
        }));
        return verb;
    }

    public static Command CreateServers(CliEnvironment env)
    {
        Verb verb = new("servers", "Show or name the only members of a managed network that count as servers.")
        {
            NodeUrl.Option,
            NodeUrl.Room,
            NodeUrl.Json,
            NodeVerb.Sub(
                "servers", "set", "Name the servers. Each also needs --node-type server, and no other member can make itself one.", env,
                (node, parsed, _) => ChangeAsync(RosterOperations.Servers, new(parsed.GetValue(Names)!), isSet: true, node, parsed, env),
                [Names], [], ["pigeon servers set office-1 office-2"], ChangeOutput),
            NodeVerb.Sub(
                "servers", "clear", "End the list, so that every member may be a server again.", env,
                (node, parsed, _) => ChangeAsync(RosterOperations.Servers, new ServersRequest([]), isSet: false, node, parsed, env), [], [],
                ["pigeon servers clear"], ChangeOutput),
        };
        verb.Sections = NodeVerb.Help(["pigeon servers --node http://127.0.0.1:8080"], ("With --json", ["One servers line: servers, their names."]));
        verb.SetAction((parsed, _) => NodeVerb.RunAsync("servers", parsed, env, async node =>
        {
            RosterBody roster = await MemberCommands.ReadRosterAsync(node);
            if (parsed.GetValue(NodeUrl.Json))
                env.WriteEvent("servers", ("servers", BodyJson.Of(roster.Servers)));
            else
                env.Out.WriteLine(NodeText.Join(roster.Servers) ?? "no servers are named, so every member may be one");
        }));
        return verb;
    }

    private static async Task SetHubsAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        string[] urls = parsed.GetValue(Urls)!;
        Uri[] hubs = Array.ConvertAll(urls, url => HubUrl.TryParse(url, out Uri? hub, out string? error) ? hub : throw Usage.Error("hubs set", error));
        HubProbe.Failure[] failures = [.. (await Task.WhenAll(hubs.Select(hub => HubProbe.RunAsync(hub, node.Stopping)))).OfType<HubProbe.Failure>()];
        if (!parsed.GetValue(Force) && failures.FirstOrDefault(failure => failure.IsOtherServer) is { } other)
        {
            throw new CliException(
                ExitCodes.Failed,
                $"pigeon hubs set: {other.Message}. Nothing was changed, because members would send their hub token to that server; "
                + "correct the URL, or add --force");
        }

        HubsRequest request = new([.. urls], parsed.GetValue(IncludeHubToken));
        await ChangeAsync(RosterOperations.Hubs, request, isSet: true, node, parsed, env);
        foreach (HubProbe.Failure failure in failures)
            env.Error.WriteLine($"pigeon hubs set: warning: {failure.Message}. If the URL is mistyped, set the hubs again");
    }

    private static async Task ChangeAsync<TRequest>(
        Operation<TRequest, ListChangedBody> list, TRequest request, bool isSet, NodeClient node, ParseResult parsed, CliEnvironment env)
        where TRequest : IBody
    {
        ListChangedBody result = await MemberCommands.ChangeAsync(node, list, request, $"{list.Command} {(isSet ? "set" : "cleared")}", parsed, env);
        if (parsed.GetValue(NodeUrl.Json))
            return;
        if (NodeText.Join(result.Offline) is { } offline)
            env.Out.WriteLine($"these members are offline, and will follow when they return: {offline}");
    }
}
