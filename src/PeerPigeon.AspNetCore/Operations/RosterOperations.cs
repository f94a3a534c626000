namespace PeerPigeon.AspNetCore;

/// <summary>Managed networks.</summary>
internal static class RosterOperations
{
    private const string NeedsToken = "Needs the role admin, and the API's token, also on loopback.";

    public static Operation<RosterQuery, RosterBody> Roster { get; } = Operation.WithQuery<RosterQuery, RosterBody>(
        "roster", "GET", "/api/roster", "Get the members, invitations and policy of the managed network",
        static async (mesh, query, stop) => await mesh.Roster.DescribeAsync(query, stop)) with
    {
        Problems = [400, 409],
    };

    public static Operation<DecisionQuery, DecisionBody> Check { get; } = Operation.WithQuery<DecisionQuery, DecisionBody>(
        "policyCheck", "GET", "/api/roster/check", "Explain what the policy decides",
        static (mesh, query, _) => new(mesh.Roster.Check(query))) with
    {
        RequiredQuery = "member",
        Problems = [400, 404, 409],
    };

    public static Operation<InviteRequest, InvitedBody> Invite { get; } = Administration<InviteRequest, InvitedBody>(
        "invite", "Issue an invitation", static roster => roster.InviteAsync);

    public static Operation<WithdrawRequest, RevisionBody> Withdraw { get; } = Administration<WithdrawRequest, RevisionBody>(
        "withdraw", "Withdraw an invitation", static roster => roster.WithdrawAsync);

    public static Operation<RolesRequest, RevisionBody> Roles { get; } = Administration<RolesRequest, RevisionBody>(
        "roles", "Replace a member's roles", static roster => roster.SetRolesAsync);

    public static Operation<RemoveRequest, RevisionBody> Remove { get; } = Administration<RemoveRequest, RevisionBody>(
        "remove", "Remove a member for good", static roster => roster.RemoveAsync);

    public static Operation<FormerMemberRequest, RevisionBody> Release { get; } = Administration<FormerMemberRequest, RevisionBody>(
        "release", "Deliver the stored messages of a removed member", static roster => roster.ReleaseAsync);

    public static Operation<FormerMemberRequest, RevisionBody> Discard { get; } = Administration<FormerMemberRequest, RevisionBody>(
        "discard", "Erase the stored messages of a removed member", static roster => roster.DiscardAsync);

    public static Operation<RepairRequest, RepairedBody> Repair { get; } = Administration<RepairRequest, RepairedBody>(
        "repair", "Sign void statements again, or dismiss them", static roster => roster.RepairAsync);

    public static Operation<PolicyRequest, PolicyChangedBody> Policy { get; } = Administration<PolicyRequest, PolicyChangedBody>(
        "policy", "Replace the policy", static roster => roster.SetPolicyAsync);

    public static Operation<HubsRequest, ListChangedBody> Hubs { get; } = Administration<HubsRequest, ListChangedBody>(
        "hubs", "Replace the hubs of all members", static roster => roster.SetHubsAsync);

    public static Operation<ServersRequest, ListChangedBody> Servers { get; } = Administration<ServersRequest, ListChangedBody>(
        "servers", "Name the servers", static roster => roster.SetServersAsync);

    public static Operation[] All => [Roster, Check, Invite, Withdraw, Roles, Remove, Release, Discard, Repair, Policy, Hubs, Servers];

    private static Operation<TRequest, TResponse> Administration<TRequest, TResponse>(
        string command, string summary, Func<RosterCommands, Func<TRequest, CancellationToken, Task<TResponse>>> find)
        where TRequest : IBody =>
        Operation.WithBody<TRequest, TResponse>(
            command, "POST", $"/api/roster/{command}", summary, async (mesh, request, stop) => await find(mesh.Roster)(request, stop)) with
        {
            Description = NeedsToken,
            Token = TokenNeed.Always,
            Problems = [400, 404, 409, 503, 507],
        };
}
