using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Managed;

/// <summary>Describes a roster in the types of the public API.</summary>
internal static class RosterReports
{
    /// <param name="upToDate">The members that have the latest roster; null if they were not asked.</param>
    /// <param name="now">Leaves out the invitations that have expired by then.</param>
    public static MeshRoster.Snapshot Snapshot(ManagedNetwork network, IReadOnlySet<PeerIdentity>? upToDate, DateTimeOffset now)
    {
        RosterReview review = network.Review;
        PeerId[] clones = network.Clones.Members;
        Roster roster = review.Roster;
        IEnumerable<MeshRoster.Member> members = roster.Members.Select(member => new MeshRoster.Member(member.Id, member.Name, member.Roles)
        {
            AdmittedBy = AuthorOf(member.Admission), AdmittedAt = TimeOf(member.Admission.Statement.Time),
            HasConflict = member.SharesName || member.IsContested || clones.Contains(member.Id), IsCloned = clones.Contains(member.Id),
            HasLatestRoster = upToDate?.Contains(member.Id),
        });
        IEnumerable<MeshRoster.Invitation> invitations = roster.OpenInvitations.Select(open => new MeshRoster.Invitation(
            $"{open.Statement.Id}", open.Statement.Name, open.Statement.Roles, AuthorOf(open), TimeOf(open.Statement.Expires)));
        return new(
            [.. members.OrderBy(member => member.Name, StringComparer.Ordinal).ThenBy(member => member.PeerId)],
            [.. invitations.Where(open => open.ExpiresAt >= now).OrderBy(open => open.Name, StringComparer.Ordinal)],
            roster.Policy?.Text, roster.Revision)
        {
            Voided = Describe(network, review.Voided), Problems = RosterProblems.Of(network),
            Hubs = [.. network.Roster.Hubs.Select(HubAddress.WithoutToken)], Servers = network.Roster.ServerNames,
        };
    }

    public static ImmutableArray<MeshRoster.Statement> Describe(ManagedNetwork network, ImmutableArray<StatementNode> nodes) =>
        network.Read(journal => nodes.Select(node => Describe(node, journal.Graph, network.Roster)).ToImmutableArray());

    /// <summary>What the members would lose by a policy.</summary>
    /// <param name="roster">The members, and the policy in force.</param>
    /// <param name="policy">The text of its statement.</param>
    public static MeshRoster.PolicyChange Preview(Roster roster, string policy)
    {
        AccessPolicy? next = AccessPolicy.OfStatement(policy);
        return new(next?.Text,
        [
            .. roster.Members.SelectMany(member => PolicyRules.LostBy(member, roster.Policy, next), (member, rule) => (member.Name, Rule: rule))
                .GroupBy(loss => (loss.Rule.Permission, loss.Rule.Pattern), loss => loss.Name)
                .OrderBy(same => same.Key.Permission).ThenBy(same => same.Key.Pattern, StringComparer.Ordinal)
                .Select(same => new MeshRoster.LostRight(
                    AccessPolicy.NameOf(same.Key.Permission), same.Key.Pattern, [.. same.Distinct().Order(StringComparer.Ordinal)])),
        ]);
    }

    /// <summary>The statements of a roster from an index on, in the order in which they arrived.</summary>
    public static ImmutableArray<MeshRoster.Statement> History(StatementGraph graph, Roster roster, int first) =>
        [.. graph.Nodes.Take(first..roster.Revision).Select(node => Describe(node, graph, roster))];

    /// <exception cref="MeshException">The member, action or subject is invalid.</exception>
    public static MeshRoster.Decision Decide(ManagedNetwork network, To member, string action, string subject)
    {
        RosterEntry entry = network.Access.Resolve(member);
        Permission permission = AccessPolicy.PermissionOf(action) ?? throw new MeshException(
            MeshErrors.BadCommand,
            $"{Labels.Quote(action)} is not an action; use one of {string.Join(", ", Enum.GetValues<Permission>().Select(AccessPolicy.NameOf))}");
        subject = permission switch
        {
            Permission.Read or Permission.Write => BucketName.Parse(subject).Value,
            Permission.Use when !PolicyFeatures.All.Contains(subject) =>
                throw new MeshException(MeshErrors.BadCommand, $"{Labels.Quote(subject)} is not one of {string.Join(", ", PolicyFeatures.All)}"),
            _ => Payloads.CheckTopic(subject, allowsWildcards: false),
        };
        string? reason = entry.IsAdmin ? "the role 'admin' may do everything"
            : entry.MayDoAll ? "the network has no policy"
            : entry.FindRule(permission, subject) is { } rule
                ? $"its role '{rule.Role}' has \"{AccessPolicy.NameOf(rule.Permission)}\": \"{rule.Pattern}\""
            : null;
        return new(
            reason is not null,
            reason is null ? RosterAccess.Explain(entry, permission, subject) : $"member '{entry.Name}' may {action} '{subject}': {reason}");
    }

    private static DateTimeOffset TimeOf(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);

    private static string AuthorOf(StatementNode node) => node.Grant?.Statement.Name ?? "the recovery key";

    private static MeshRoster.Statement Describe(StatementNode node, StatementGraph graph, Roster roster) =>
        new($"{node.Statement.Id}", TimeOf(node.Statement.Time), $"{AuthorOf(node)} {Describe(node.Statement, graph)}", !roster.IsValid(node));

    private static string Describe(RosterStatement statement, StatementGraph graph)
    {
        string roles = statement.Roles.IsEmpty ? "no role" : string.Join(", ", statement.Roles);
        string member = MemberLabel.Of(statement.Subject, graph.RoleChangesOf(statement.Subject) is [var first, ..] ? first.Statement.Name : null);
        return statement.Kind switch
        {
            StatementKind.Admit when graph.RoleChangesOf(statement.Subject)[0].Statement.Id == statement.Id => $"admitted {member} with {roles}",
            StatementKind.Admit or StatementKind.Demote => $"gave {member} {roles}",
            StatementKind.Remove when statement.Text == StatementNotes.Replaced => $"removed {member} to replace it",
            StatementKind.Remove => $"removed {member}{(statement.Reference is { } cut ? $" as of statement {cut}" : "")}",
            StatementKind.Policy when statement.Name == StatementNotes.Intersection => "set the policy that concurrent ones have in common",
            StatementKind.Policy => statement.Text.Length == 0 ? "ended the policy" : "set the policy",
            StatementKind.Invite => $"invited {statement.Name} with {roles}",
            StatementKind.Withdraw when StatementNotes.ListOf(statement) is { } list => DescribeList(list, statement),
            StatementKind.Withdraw => statement.Text switch
            {
                StatementNotes.Release => $"released the stored messages of {member}",
                StatementNotes.Discard => $"discarded the stored messages of {member}",
                StatementNotes.Hold => $"held the stored messages of {member}",
                StatementNotes.Dismiss => $"dismissed the void statement {statement.Reference}",
                _ => $"withdrew invitation {statement.Reference}",
            },
            _ => "signed a statement of a later version",
        };
    }

    private static string DescribeList(string list, RosterStatement statement)
    {
        IEnumerable<string> entries = StatementNotes.EntriesOf(statement).Select(entry => Labels.Escape(
            list == StatementNotes.Hubs && Uri.TryCreate(entry, UriKind.Absolute, out Uri? hub) ? HubAddress.Redact(hub) : entry,
            ProtocolLimits.MaxTextLength));
        return string.Join(", ", entries) is { Length: > 0 } text ? $"set the {list} to {text}" : $"ended the list of {list}";
    }
}
