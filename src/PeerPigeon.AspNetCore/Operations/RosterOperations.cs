namespace PeerPigeon.AspNetCore;

/// <summary>Managed networks.</summary>
internal static class RosterOperations
{
    private const string NeedsToken = "Needs the role admin, and the API's token, also on loopback.";

    public static Operation[] All { get; } =
    [
        Operation.Of<RosterBody>("roster", "GET", "/api/roster", "Get the members, invitations and policy of the managed network",
            static async (mesh, fields, stop) => await mesh.Roster.DescribeAsync(fields, stop)) with
        {
            Query =
            [
                ("poll", "boolean", "At an admin, ask the members whether they have the latest roster. That takes up to 20 s."),
                ("history", "boolean", "Also list all statements."),
            ],
            Problems = [400, 409],
        },
        Operation.Of<DecisionBody>("policyCheck", "GET", "/api/roster/check", "Explain what the policy decides",
            static (mesh, fields, _) => new(mesh.Roster.Check(fields))) with
        {
            Query =
            [
                ("member", "string", "A name or id."),
                ("action", "string", "publish, subscribe, call, serve, read, write or use."),
                ("subject", "string", "The topic, bucket or feature."),
            ],
            RequiredQuery = "member",
            Problems = [400, 404, 409],
        },
        Administration<InviteRequest, InvitedBody>(
            "invite", "Issue an invitation", static roster => roster.InviteAsync),
        Administration<WithdrawRequest, RevisionBody>(
            "withdraw", "Withdraw an invitation", static roster => roster.WithdrawAsync),
        Administration<RolesRequest, RevisionBody>(
            "roles", "Replace a member's roles", static roster => roster.SetRolesAsync),
        Administration<RemoveRequest, RevisionBody>(
            "remove", "Remove a member for good", static roster => roster.RemoveAsync),
        Administration<FormerMemberRequest, RevisionBody>(
            "release", "Deliver the stored messages of a removed member", static roster => roster.ReleaseAsync),
        Administration<FormerMemberRequest, RevisionBody>(
            "discard", "Erase the stored messages of a removed member", static roster => roster.DiscardAsync),
        Administration<RepairRequest, RepairedBody>(
            "repair", "Sign void statements again, or dismiss them", static roster => roster.RepairAsync),
        Administration<PolicyRequest, PolicyChangedBody>(
            "policy", "Replace the policy", static roster => roster.SetPolicyAsync),
        Administration<HubsRequest, ListChangedBody>(
            "hubs", "Replace the hubs of all members", static roster => roster.SetHubsAsync),
        Administration<ServersRequest, ListChangedBody>(
            "servers", "Name the servers", static roster => roster.SetServersAsync),
    ];

    private static Operation Administration<TRequest, TResponse>(
        string command, string summary, Func<RosterCommands, Func<TRequest, CancellationToken, Task<TResponse>>> find)
        where TRequest : IBody =>
        Operation.Of<TRequest, TResponse>(
            command, "POST", $"/api/roster/{command}", summary, async (mesh, request, stop) => await find(mesh.Roster)(request, stop)) with
        {
            Description = NeedsToken,
            Token = TokenNeed.Always,
            Problems = [400, 404, 409, 503, 507],
        };
}
