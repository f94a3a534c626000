using System.ComponentModel;
using System.Text.Json.Nodes;

namespace PeerPigeon.AspNetCore;

// The bodies of managed networks, for the OpenAPI document.
[Description("A managed network as this peer knows it. Times are ms since the Unix epoch.")]
internal sealed record RosterBody(
    [property: Description("This peer's state: waiting, member, refused or removed.")] string Admission,
    [property: Description("Why it is not a member; null if it is one.")] string? Reason,
    [property: Description("The number of statements.")] int Revision,
    [property: Description("All members, online or not, including this peer.")] RosterMemberBody[] Members,
    [property: Description("The invitations that can still be used.")] InvitationBody[] Invitations,
    [property: Description("The policy; null if there is none.")] JsonNode? Policy,
    [property: Description("The statements in their order of arrival; null without `history`.")] StatementBody[]? History);

[Description("A member of the roster.")]
internal sealed record RosterMemberBody(
    [property: Description("Its id.")] string PeerId,
    [property: Description("Its proven name.")] string Name,
    [property: Description("Its roles.")] string[] Roles,
    [property: Description("The admin that admitted it, or `the recovery key`.")] string AdmittedBy,
    [property: Description("When, by that admin's clock.")] long AdmittedAt,
    [property: Description("Whether it shares its name or invitation with another member.")] bool Conflict,
    [property: Description("Whether it has confirmed the latest roster; null unless an admin has polled.")] bool? HasLatestRoster);

[Description("An open invitation, without its secret.")]
internal sealed record InvitationBody(
    [property: Description("Its id.")] string Id,
    [property: Description("The name that it gives.")] string Name,
    [property: Description("The roles that it gives.")] string[] Roles,
    [property: Description("The admin that has to accept it.")] string IssuedBy,
    [property: Description("When it expires, by that admin's clock.")] long ExpiresAt);

[Description("One entry of the roster's history.")]
internal sealed record StatementBody(
    [property: Description("Its id.")] string Id,
    [property: Description("When it was signed, by its author's clock.")] long Time,
    [property: Description("Who did what.")] string Description,
    [property: Description("Whether the removal or demotion of an admin has voided it.")] bool Void);

[Description("What the policy decides.")]
internal sealed record DecisionBody(
    [property: Description("Whether it is allowed.")] bool Allowed,
    [property: Description("The rule that allows it, or the one that is missing.")] string Reason);

[Description("An invitation to issue. It withdraws earlier ones for the name.")]
internal sealed record InviteRequest(
    [property: Description("The newcomer's name: one token of a topic.")] string Name,
    [property: Description("Its roles.")] string[]? Roles = null,
    [property: Description("How long it can be used, up to 365 days.")] int ExpiresInSeconds = 86_400,
    [property: Description("Whether to remove the member that has the name. Without roles, the newcomer gets that member's.")] bool Replace = false);

[Description("An invitation that was issued.")]
internal sealed record InvitedBody([property: Description("One line of text. Keep it secret.")] string Invitation);

[Description("Selects open invitations.")]
internal sealed record WithdrawRequest([property: Description("An invitation's id, or the name that it gives.")] string Invitation);

[Description("A member's new roles.")]
internal sealed record RolesRequest(
    [property: Description("A name or id.")] string Member,
    [property: Description("All of its roles; may be empty.")] string[] Roles);

[Description("Selects a member.")]
internal sealed record RemoveRequest([property: Description("A name or id.")] string Member);

[Description("A new policy. Give exactly one field.")]
internal sealed record PolicyRequest(
    [property: Description("An object with `roles`.")] JsonNode? Policy = null,
    [property: Description("Ends the policy, so that every member may do everything except administer.")] bool Clear = false);

[Description("The result of a change of the roster.")]
internal sealed record RevisionBody([property: Description("The number of statements.")] int Revision);
