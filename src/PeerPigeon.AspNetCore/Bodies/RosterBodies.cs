using System.ComponentModel;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// The bodies of managed networks.
internal static class RosterDescriptions
{
    public const string Force = "Whether to revoke an admin without comparing rosters first. That voids whatever it has signed that this peer lacks.";
}

internal sealed record RosterQuery(
    [property: Description("At an admin, ask the members whether they have the latest roster. That takes up to 20 s.")] bool Poll = false,
    [property: Description("Also list all statements.")] bool History = false) : IBody;

[Description("A managed network as this peer knows it. Times are ms since the Unix epoch.")]
internal sealed record RosterBody(
    [property: Description("This peer's state: waiting, member, refused or removed.")] string Admission,
    [property: Description("Why it is not a member; null if it is one.")] string? Reason,
    [property: Description("The number of statements.")] int Revision,
    [property: Description("All members, online or not, including this peer.")] RosterMemberBody[] Members,
    [property: Description("The invitations that can still be used.")] InvitationBody[] Invitations,
    [property: Description("The policy; null if there is none.")] AnyJson? Policy,
    [property: Description("The hubs that an admin has signed, without tokens; empty if each member uses its own.")] string[] Hubs,
    [property: Description("The hubs that this peer uses, in order: the signed ones, its own, and its reserve.")] string[] OwnHubs,
    [property: Description("The names of the only members that count as servers; empty if every member may be one.")] string[] Servers,
    [property: Description("At an admin, what needs its attention, each with the remedy.")] string[] Problems,
    [property: Description("The void admissions, role changes, removals and policies that await a repair.")] StatementBody[] Voided,
    [property: Description("The statements in their order of arrival; null without `history`.")] StatementBody[]? History) : IBody;

[Description("A member of the roster.")]
internal sealed record RosterMemberBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("Its proven name.")] string Name,
    [property: Description("Its roles.")] string[] Roles,
    [property: Description("The admin that admitted it, or `the recovery key`.")] string AdmittedBy,
    [property: Description("When, by that admin's clock.")] long AdmittedAt,
    [property: Description("Whether it is cloned, or shares its name or invitation with another member.")] bool Conflict,
    [property: Description("Whether this peer has seen two processes take turns with its key in the last hours.")] bool Cloned,
    [property: Description("Whether it has confirmed the latest roster; null unless an admin has polled.")] bool? HasLatestRoster) : IBody
{
    public static RosterMemberBody Of(MeshRoster.Member member) => new(
        member.PeerId.ToString(), member.Name, [.. member.Roles], member.AdmittedBy, member.AdmittedAt.ToUnixTimeMilliseconds(), member.HasConflict,
        member.IsCloned, member.HasLatestRoster);
}

[Description("An open invitation, without its secret.")]
internal sealed record InvitationBody(
    [property: Description("Its id.")] string Id,
    [property: Description("The name that it gives.")] string Name,
    [property: Description("The roles that it gives.")] string[] Roles,
    [property: Description("The admin that has to accept it.")] string IssuedBy,
    [property: Description("When it expires, by that admin's clock.")] long ExpiresAt) : IBody
{
    public static InvitationBody Of(MeshRoster.Invitation invitation) => new(
        invitation.Id, invitation.Name, [.. invitation.Roles], invitation.IssuedBy, invitation.ExpiresAt.ToUnixTimeMilliseconds());
}

[Description("One entry of the roster's history.")]
internal sealed record StatementBody(
    [property: Description("Its id.")] string Id,
    [property: Description("When it was signed, by its author's clock.")] long Time,
    [property: Description("Who did what.")] string Description,
    [property: Description("Whether the removal or demotion of an admin has voided it.")] bool Void) : IBody
{
    public static StatementBody Of(MeshRoster.Statement statement) => new(
        statement.Id, statement.Time.ToUnixTimeMilliseconds(), statement.Description, statement.IsVoid);
}

internal sealed record DecisionQuery(
    [property: Description("A name or id.")] string Member,
    [property: Description("publish, subscribe, call, serve, read, write or use.")] string Action,
    [property: Description("The topic, bucket or feature.")] string Subject) : IBody;

[Description("What the policy decides.")]
internal sealed record DecisionBody(
    [property: Description("Whether it is allowed.")] bool Allowed,
    [property: Description("The rule that allows it, or the one that is missing.")] string Reason) : IBody;

[Description("An invitation to issue. It withdraws earlier ones for the name.")]
internal sealed record InviteRequest(
    [property: Description("The newcomer's name: one token of a topic.")] string Name,
    [property: Description("Its roles.")] string[]? Roles = null,
    [property: Description("How long it can be used, up to 365 days.")]
    [property: DefaultValue(86_400), Limits(1, RosterCommands.MaxExpirySeconds)] int? ExpiresInSeconds = null,
    [property: Description("Whether to remove the member that has the name. Without roles, the newcomer gets that member's.")] bool Replace = false,
    [property: Description(RosterDescriptions.Force)] bool Force = false,
    [property: Description("Whether to include this admin's hub token, which stays valid after the invitation.")] bool IncludeHubToken = false)
    : IBody;

[Description("An invitation that was issued.")]
internal sealed record InvitedBody(
    [property: Description("One line of text. Keep it secret.")] string Invitation,
    [property: Description("For a replacement, its consequences; otherwise null.")] string? Notice) : IBody;

[Description("Selects open invitations.")]
internal sealed record WithdrawRequest([property: Description("An invitation's id, or the name that it gives.")] string Invitation) : IBody;

[Description("A member's new roles.")]
internal sealed record RolesRequest(
    [property: Description("A name or id.")] string Member,
    [property: Description("All of its roles; may be empty.")] string[] Roles,
    [property: Description(RosterDescriptions.Force)] bool Force = false) : IBody;

[Description("Selects a member.")]
internal sealed record RemoveRequest(
    [property: Description("A name or id.")] string Member,
    [property: Description(RosterDescriptions.Force)] bool Force = false) : IBody;

[Description("Selects a removed member.")]
internal sealed record FormerMemberRequest([property: Description("Its former name, or its id.")] string Member) : IBody;

[Description("Selects void statements. Give one of the first two fields.")]
internal sealed record RepairRequest(
    [property: Description("Ids from the roster's `voided`.")] string[]? Statements = null,
    [property: Description("All of them. After a theft, that includes the thief's.")] bool All = false,
    [property: Description("Whether to leave them void, and only end their report.")] bool Dismiss = false) : IBody;

[Description("The result of a repair.")]
internal sealed record RepairedBody(
    [property: Description("The number of statements.")] int Revision,
    [property: Description("The void statements that were chosen.")] StatementBody[] Statements) : IBody;

[Description("A new policy. Give exactly one of the first three fields.")]
internal sealed record PolicyRequest(
    [property: Description("An object with `roles`.")] AnyJson? Policy = null,
    [property: Description("Ends the policy, so that every member may do everything except administer.")] bool Clear = false,
    [property: Description("Returns to the previous policy.")] bool Revert = false,
    [property: Description("With `revert`: how many different policies to go back.")]
    [property: DefaultValue(1), Limits(1, int.MaxValue)] int? Steps = null,
    [property: Description("Whether to change nothing, and only show the result.")] bool DryRun = false) : IBody;

[Description("The effect of a new policy.")]
internal sealed record PolicyChangedBody(
    [property: Description("The number of statements.")] int Revision,
    [property: Description("The new policy; null for none.")] AnyJson? Policy,
    [property: Description("The rules of the policy before it that members no longer have in full.")] LostRightBody[] Losses) : IBody;

[Description("A rule that members lose in whole or in part.")]
internal sealed record LostRightBody(
    [property: Description("publish, subscribe, call, serve, read, write or use.")] string Action,
    [property: Description("The topics, buckets or feature.")] string Subject,
    [property: Description("Their names.")] string[] Members) : IBody
{
    public static LostRightBody Of(MeshRoster.LostRight loss) => new(loss.Action, loss.Subject, [.. loss.Members]);
}

[Description("The result of a change of the roster.")]
internal sealed record RevisionBody([property: Description("The number of statements.")] int Revision) : IBody;

[Description("The hubs of all members.")]
internal sealed record HubsRequest(
    [property: Description("Up to 16 URLs, the preferred one first. With none, each member returns to its own hubs.")] string[] Hubs,
    [property: Description("Whether the URLs may contain an access_token, which every member can then read.")] bool IncludeHubToken = false) : IBody;

[Description("The only members that count as servers.")]
internal sealed record ServersRequest([property: Description("Up to 16 names. With none, every member may be a server.")] string[] Servers) : IBody;

[Description("The result of a change of the hubs or the servers.")]
internal sealed record ListChangedBody(
    [property: Description("The number of statements.")] int Revision,
    [property: Description("The members that are offline. They follow when they return.")] string[] Offline) : IBody;
