using System.CommandLine;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Remote;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Roster;

/// <summary><c>pigeon invite</c>: issues, lists and withdraws invitations through a running admin.</summary>
internal static class InviteCommand
{
    private static readonly Option<string?> Name = new("--name") { Description = "The newcomer's name: one token of a topic", HelpName = "NAME" };

    private static readonly Option<int?> ExpiresIn = CliOptions.Number(
        "--expires-in", 1, (int)RosterCommands.MaxExpirySeconds, "seconds", "Seconds in which it can be used [default: 86400, one day]");

    private static readonly Option<bool> Replace = new("--replace")
    {
        Description = "Remove the member that has this name at once; without --role, the newcomer gets its roles",
    };

    private static readonly Option<bool> IfOffline = new("--if-offline")
    {
        Description = "With --replace: change nothing, and exit with 1, if that member answers a ping",
    };

    private static readonly Option<bool> IncludeHubToken = new("--include-hub-token")
    {
        Description = "Put this admin's hub token into the invitation; it stays valid after the invitation",
    };

    private static readonly Option<bool> List = new("--list") { Description = "List the open invitations instead" };

    private static readonly Option<string?> Withdraw = new("--withdraw")
    {
        Description = "Withdraw the invitation with this name or id instead",
        HelpName = "NAME",
    };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("invite", "Print an invitation to a managed network, or list or withdraw them.")
        {
            Name, MemberCommands.Roles, ExpiresIn, Replace, IfOffline, MemberCommands.Force, IncludeHubToken, List, Withdraw,
            NodeUrl.Option, NodeUrl.Room, NodeUrl.Json,
        };
        verb.Sections = NodeVerb.Help(
            [
                "pigeon invite --name shop-31 --role shop --node http://127.0.0.1:8080 > shop-31.txt",
                "pigeon invite --name shop-31 --replace --if-offline > shop-31.txt      (a new machine for that shop)",
                "pigeon invite --list", "pigeon invite --withdraw shop-31",
            ],
            ("Security",
            [
                "The first peer to use the invitation becomes that member, so send it as you would a password.",
                "The node must be running when it is used. It needs the role admin, and --http-token-file.",
            ]),
            ("If you type the command", ["--replace asks before it removes a member that is online, except with --force or --json."]),
            ("With --json", ["One invited line: invitation, notice. With --list, invitation-listed lines: id, name, roles, issuedBy and expiresAt."]));
        verb.SetAction((parsed, _) =>
        {
            bool isIssuing = parsed.GetValue(Name) is not null, lists = parsed.GetValue(List), withdraws = parsed.GetValue(Withdraw) is not null;
            bool hasDetails = parsed.GetResult(MemberCommands.Roles) is not null || parsed.GetValue(ExpiresIn) is not null
                || parsed.GetValue(Replace) || parsed.GetValue(MemberCommands.Force) || parsed.GetValue(IncludeHubToken);
            if ((isIssuing, lists, withdraws) is not ((true, false, false) or (false, true, false) or (false, false, true))
                || (hasDetails && !isIssuing))
                throw Usage.Error("invite", "give --name NAME with its options, or --list, or --withdraw NAME");
            if (parsed.GetValue(IfOffline) && !parsed.GetValue(Replace))
                throw Usage.Error("invite", "--if-offline requires --replace");
            return NodeVerb.RunAsync("invite", parsed, env, node => isIssuing ? IssueAsync(node, parsed, env)
                : lists ? ListAsync(node, parsed, env)
                : MemberCommands.ChangeAsync(node, RosterOperations.Withdraw, new(parsed.GetValue(Withdraw)!), "withdrawn", parsed, env));
        });
        return verb;
    }

    private static async Task IssueAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        InviteRequest request = new(parsed.GetValue(Name)!)
        {
            Roles = parsed.GetValue(MemberCommands.Roles) ?? [],
            ExpiresInSeconds = parsed.GetValue(ExpiresIn),
            Replace = parsed.GetValue(Replace),
            Force = parsed.GetValue(MemberCommands.Force),
            IncludeHubToken = parsed.GetValue(IncludeHubToken),
        };
        await MemberCommands.WarnOfUnknownRolesAsync("invite", node, parsed, env);
        if (parsed.GetValue(Replace))
            await CheckReplacedAsync(node, parsed, env);
        InvitedBody invited = await node.CallAsync(RosterOperations.Invite, request);
        if (parsed.GetValue(NodeUrl.Json))
            env.WriteEvent("invited", invited);
        else
            env.Out.WriteLine(NodeText.Of(invited.Invitation));
        if (invited.Notice is not null)
            await env.Error.WriteLineAsync($"pigeon invite: {NodeText.Of(invited.Notice)}");
    }

    // A mistyped name would remove a healthy member for good.
    private static async Task CheckReplacedAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        bool asks = Confirmation.IsPossible(env) && !parsed.GetValue(MemberCommands.Force) && !parsed.GetValue(NodeUrl.Json);
        if (!asks && !parsed.GetValue(IfOffline))
            return;
        string name = parsed.GetValue(Name)!;
        if (await DescribeUnlessOfflineAsync(node, name) is not { } state)
            return;
        string finding = $"member '{CliOptions.Shown(name)}' {state}";
        if (parsed.GetValue(IfOffline))
            throw new CliException(ExitCodes.Failed, $"pigeon invite: nothing was changed, because {finding}; check the name, or omit --if-offline");
        await Confirmation.RequireAsync("invite", $"{finding}. Remove it for good?", env, node.Stopping);
    }

    // The member list would not do: it keeps a machine that has lost power for about a minute.
    private static async Task<string?> DescribeUnlessOfflineAsync(NodeClient node, string name)
    {
        try
        {
            await node.CallAsync(FleetOperations.Ping, new PingRequest(name));
            return "is online";
        }
        catch (CliException silent) when (silent.ErrorCode is MeshErrors.UnknownPeer or MeshErrors.PeerUnreachable)
        {
            StatusBody status = await node.CallAsync(PeerOperations.Status);
            bool lacksHub = status.SignalingUrl is not null && !status.Connected;
            return lacksHub ? "may be online (this admin has no hub at which to find it)" : null;
        }
        catch (CliException unclear) when (unclear.ErrorCode is { } code and not MeshErrors.BadName)
        {
            return $"may be online (its ping fails with {CliOptions.Shown(code)})";
        }
    }

    private static async Task ListAsync(NodeClient node, ParseResult parsed, CliEnvironment env)
    {
        InvitationBody[] open = (await MemberCommands.ReadRosterAsync(node)).Invitations;
        MemberCommands.WriteList(
            open, "invitation-listed", "no open invitations", ["id", "name", "roles", "issued by", "expires"],
            one =>
            [
                NodeText.Of(one.Id), NodeText.Of(one.Name), MemberCommands.RolesOf(one.Roles), NodeText.Of(one.IssuedBy),
                MemberCommands.Time(one.ExpiresAt),
            ],
            parsed, env);
    }
}
