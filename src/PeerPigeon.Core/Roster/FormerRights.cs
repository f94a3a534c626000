using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Determines the rights that a member once had. Void statements count, because some member may have taken them for valid.</summary>
internal static class FormerRights
{
    /// <summary>The revision from which the policy and a member's roles have been what they are now.</summary>
    public static int LastChange(StatementGraph graph, PeerId member) =>
        1 + Math.Max(graph.Policies is [.., var policy] ? policy.Index : -1, graph.RoleChangesOf(member) is [.., var roles] ? roles.Index : -1);

    /// <summary>Whether a member could write a bucket at some time since this peer had <paramref name="revision"/> statements.</summary>
    public static bool CouldWrite(StatementGraph graph, PeerId member, string bucket, int revision) =>
        HadRule(graph, member, revision, rule => rule.Allows(Permission.Write, bucket));

    /// <summary>Whether a member could ever subscribe to all topics of a pattern.</summary>
    public static bool CouldSubscribe(StatementGraph graph, PeerId member, string pattern) =>
        HadRule(graph, member, revision: 0, rule => rule.Permission == Permission.Subscribe && Topics.Covers(rule.Pattern, pattern));

    private static bool HadRule(StatementGraph graph, PeerId member, int revision, Func<AccessRule, bool> grants)
    {
        IReadOnlyList<StatementNode> changes = graph.RoleChangesOf(member);
        StatementNode? rolesThen = Latest(changes, revision), policyThen = Latest(graph.Policies, revision);
        return changes.Where(change => change == rolesThen || change.Index >= revision).Any(change =>
        {
            StatementNode? first = change == rolesThen ? StatementNode.Later(change.LatestPolicy, policyThen) : change.LatestPolicy;
            return graph.Policies.Where(policy => StatementNode.Later(first, policy) != first).Prepend(first)
                .Any(policy => HasRule(change.Statement, policy?.Policy, grants));
        });
    }

    private static bool HasRule(RosterStatement member, AccessPolicy? policy, Func<AccessRule, bool> grants) =>
        policy is null || member.IsGrant || policy.RulesOf(member.Roles, member.Name).Any(grants);

    private static StatementNode? Latest(IReadOnlyList<StatementNode> nodes, int revision) =>
        nodes.Where(node => node.Index < revision).MaxBy(node => node.Rank);
}
