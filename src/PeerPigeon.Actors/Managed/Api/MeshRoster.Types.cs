using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

// The options and results of the roster's operations.
public sealed partial class MeshRoster
{
    /// <summary>Whether a peer is a member of its managed network.</summary>
    public enum Admission
    {
        /// <summary>Its invitation has not been accepted yet, or the roster has not arrived.</summary>
        Waiting,

        /// <summary>The peer is a member.</summary>
        Member,

        /// <summary>Its invitation is used, expired or withdrawn.</summary>
        Refused,

        /// <summary>An admin has removed it.</summary>
        Removed,
    }

    /// <summary>The roster at one moment.</summary>
    /// <param name="Members">All members, online or not, including this peer.</param>
    /// <param name="Invitations">The invitations that can still be used.</param>
    /// <param name="Policy">The policy as JSON; null if there is none.</param>
    /// <param name="Revision">The number of statements.</param>
    public sealed record Snapshot(ImmutableArray<Member> Members, ImmutableArray<Invitation> Invitations, string? Policy, int Revision)
    {
        /// <summary>
        /// The void admissions, role changes, removals and policies that await <see cref="RepairAsync"/> or <see cref="DismissAsync"/>.
        /// </summary>
        public ImmutableArray<Statement> Voided { get; init; } = [];

        /// <summary>At an admin, what needs its attention, each with the remedy. They also degrade its health check.</summary>
        public ImmutableArray<string> Problems { get; init; } = [];

        /// <summary>The hubs of <see cref="SetHubsAsync"/>, without tokens.</summary>
        public ImmutableArray<Uri> Hubs { get; init; } = [];

        /// <summary>The names of <see cref="SetServersAsync"/>.</summary>
        public ImmutableArray<string> Servers { get; init; } = [];
    }

    /// <summary>A member of the roster.</summary>
    public sealed record Member(PeerId PeerId, string Name, IReadOnlyList<string> Roles)
    {
        /// <summary>The name of the admin that admitted it, or <c>the recovery key</c>.</summary>
        public string AdmittedBy { get; init; } = "";

        /// <summary>When, by that admin's clock.</summary>
        public DateTimeOffset AdmittedAt { get; init; }

        /// <summary>Whether it is cloned, or shares its name or its invitation with another member. Sharing limits its rights.</summary>
        public bool HasConflict { get; init; }

        /// <summary>Whether this peer has seen two processes take turns with its key in the last hours.</summary>
        public bool IsCloned { get; init; }

        /// <summary>Whether it has confirmed that it has all statements; null if the members were not asked.</summary>
        public bool? HasLatestRoster { get; init; }
    }

    /// <summary>The result of <see cref="GetStatusAsync"/>.</summary>
    public sealed record MemberStatus(PeerId PeerId, string Name)
    {
        /// <summary>Its product and version.</summary>
        public string Agent { get; init; } = "";

        /// <summary>The node type that it is configured with.</summary>
        public NodeType NodeType { get; init; }

        /// <summary>Its clock.</summary>
        public DateTimeOffset Time { get; init; }

        /// <summary>The hub that it is connected to; null if there is none.</summary>
        public Uri? Hub { get; init; }

        /// <summary>Its neighbours, each with the path of its link.</summary>
        public IReadOnlyDictionary<string, string> Links { get; init; } = ImmutableDictionary<string, string>.Empty;

        /// <summary>The number of statements in its roster.</summary>
        public int RosterRevision { get; init; }

        /// <summary>The durable messages that it has sent, and that have no outcome yet. Valid only if <see cref="IsQueueLoaded"/>.</summary>
        public int WaitingMessages { get; init; }

        /// <summary>Whether it has loaded its durable messages. If not, it is still starting, or <see cref="Problems"/> has the cause.</summary>
        public bool IsQueueLoaded { get; init; } = true;

        /// <summary>What needs an operator there.</summary>
        public IReadOnlyList<MeshStatus.Problem> Problems { get; init; } = [];
    }

    /// <summary>The terms of an invitation.</summary>
    public sealed record InviteOptions
    {
        /// <summary>The newcomer's name: one token of a topic.</summary>
        public required string Name { get; init; }

        /// <summary>Its roles. Without any, a replacement gets those of its predecessor.</summary>
        public IReadOnlyList<string> Roles { get; init; } = [];

        /// <summary>Up to 365 days; the default is one day.</summary>
        public TimeSpan? ExpiresIn { get; init; }

        /// <summary>
        /// Whether to remove the member that has the name, at once. Its stored messages are delivered, and those for its name wait for the newcomer.
        /// Its private documents move only by a backup or an export.
        /// </summary>
        public bool Replace { get; init; }

        /// <summary>Whether to replace an admin without a comparison of rosters.</summary>
        public bool Force { get; init; }

        /// <summary>Whether to include this admin's hub token, which stays valid after the invitation.</summary>
        public bool IncludeHubToken { get; init; }
    }

    /// <summary>The effect of a new policy.</summary>
    /// <param name="Policy">The policy as JSON; null for none.</param>
    /// <param name="Losses">The rules of the policy before it that members no longer have in full.</param>
    public sealed record PolicyChange(string? Policy, ImmutableArray<LostRight> Losses);

    /// <summary>A rule, such as <c>publish</c> on <c>sales.{name}</c>, and the names of the members that lose all or part of it.</summary>
    public sealed record LostRight(string Action, string Subject, ImmutableArray<string> Members);

    /// <summary>An open invitation, without its secret.</summary>
    public sealed record Invitation(string Id, string Name, IReadOnlyList<string> Roles, string IssuedBy, DateTimeOffset ExpiresAt);

    /// <summary>One entry of the history. <paramref name="Time"/> is by its author's clock, and a void one has no effect.</summary>
    public sealed record Statement(string Id, DateTimeOffset Time, string Description, bool IsVoid);

    /// <summary>The result of <see cref="Check"/>. <paramref name="Reason"/> names the rule that allows it, or the one that is missing.</summary>
    public sealed record Decision(bool IsAllowed, string Reason);
}
