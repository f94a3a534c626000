using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>What an admin may have to repair in a <see cref="Roster"/> (docs/internals/decisions/0026-managed-networks.md, "Repairs").</summary>
internal sealed class RosterReview
{
    private readonly StatementNode[] _policies;      // the valid ones, latest first

    public RosterReview(StatementGraph graph, Roster roster)
    {
        Roster = roster;
        StatementNode[] valid = [.. graph.Policies.Where(roster.IsValid).OrderByDescending(node => node.Rank)];
        StatementNode[] chosen = Array.FindAll(valid, node => node.Statement.Name != StatementNotes.Intersection);
        HashSet<StatementNode> superseded =
            [.. StatementNode.Ancestry([.. chosen.SelectMany(node => node.Parents)]).Where(node => node.Statement.Kind == StatementKind.Policy)];
        LatestPolicies = [.. chosen.Where(node => !superseded.Contains(node))];
        WantedPolicy = LatestPolicies.Select(node => node.Policy).Aggregate(default(AccessPolicy), PolicyRules.Intersect);

        // During a dispute between admins, a void policy denies everything. A network may have run for years with a conflict of 0.4.0.
        if (valid is [var winner, ..] && winner.Policy == roster.Policy && !PolicyRules.AreEqual(roster.Policy, WantedPolicy))
        {
            HasPolicyConflict = true;
            NeedsIntersection = winner.Statement.Name == StatementNotes.Intersection
                ? !LatestPolicies.All(winner.Follows)
                : LatestPolicies.Any(node => node.Statement.Name == StatementNotes.Chosen);
        }

        HasPolicyConflict |= LatestPolicies.Any(node => !PolicyRules.AreEqual(node.Policy, LatestPolicies[0].Policy));
        _policies = valid;

        HashSet<StatementId?> dismissed = [.. graph.Nodes
            .Where(node => node.Statement is { Kind: StatementKind.Withdraw, Text: StatementNotes.Dismiss } && roster.IsValid(node))
            .Select(node => node.Statement.Reference)];
        Voided = [.. graph.Nodes.Where(node => !roster.IsValid(node) && !dismissed.Contains(node.Statement.Id) && IsMissed(node))];

        bool IsMissed(StatementNode node) => node.Statement switch
        {
            { Kind: StatementKind.Policy } => !superseded.Contains(node) && !PolicyRules.AreEqual(node.Policy, roster.Policy),
            _ when StatementNotes.ListOf(node.Statement) is { } list =>
                roster.LatestList(list) is not { } latest || (latest.Statement.Text != node.Statement.Text && !latest.Follows(node)),
            { Kind: StatementKind.Remove, Subject: var id } => roster.RemovalOf(id) is null,
            { SetsRoles: true, Subject: var id, Roles: var roles } => roster.RemovalOf(id) is null
                && roster.Find(id)?.Roles.ToHashSet(StringComparer.Ordinal).SetEquals(roles) != true
                && !graph.RoleChangesOf(id).Any(later => later.Index > node.Index && roster.IsValid(later) && later.Follows(node)),
            _ => false,
        };
    }

    public Roster Roster { get; }

    /// <summary>The void admissions, role changes, removals and policies that nothing has superseded, in the order of arrival.</summary>
    public ImmutableArray<StatementNode> Voided { get; }

    /// <summary>The valid policies that admins have set, and that no other such policy follows.</summary>
    public ImmutableArray<StatementNode> LatestPolicies { get; }

    /// <summary>The intersection of <see cref="LatestPolicies"/>; null allows everything.</summary>
    public AccessPolicy? WantedPolicy { get; }

    /// <summary>Whether an admin should sign <see cref="WantedPolicy"/>. That happens once for the same policies.</summary>
    public bool NeedsIntersection { get; }

    /// <summary>Whether admins have set different policies without knowing of each other's.</summary>
    public bool HasPolicyConflict { get; }

    /// <summary>The texts of the valid policies that differ from the one in force and from each other, latest first. An empty one is none.</summary>
    public IEnumerable<string> EarlierPolicies()
    {
        List<AccessPolicy?> seen = [Roster.Policy];
        foreach ((AccessPolicy? policy, string text) in _policies.Select(node => (node.Policy, node.Statement.Text)).Append((null, "")))
        {
            if (seen.Exists(other => PolicyRules.AreEqual(other, policy)))
                continue;
            seen.Add(policy);
            yield return text;
        }
    }
}
