using System.Collections.Immutable;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Compares and intersects policies. A null policy allows everything.</summary>
internal static class PolicyRules
{
    private static readonly ImmutableArray<AccessRule> Everything =
    [
        .. new[] { Permission.Publish, Permission.Subscribe, Permission.Call, Permission.Serve }.Select(topics => new AccessRule("", topics, ">")),
        new("", Permission.Read, "*"), new("", Permission.Write, "*"),
        .. PolicyFeatures.All.Select(feature => new AccessRule("", Permission.Use, feature)),
    ];

    public static bool AreEqual(AccessPolicy? one, AccessPolicy? other) =>
        one is null || other is null ? one == other : one.Rules.ToHashSet().SetEquals(other.Rules);

    /// <summary>A policy that gives each role only what both give it. A pattern with <c>{name}</c> survives only if the other covers it.</summary>
    public static AccessPolicy? Intersect(AccessPolicy? one, AccessPolicy? other)
    {
        if (one is null || other is null || AreEqual(one, other))
            return one ?? other;
        IEnumerable<JProperty> roles = one.Rules.Join(other.Rules, rule => rule.Role, rule => rule.Role, Intersect, StringComparer.Ordinal)
            .OfType<AccessRule>().Distinct().OrderBy(rule => rule.Role, StringComparer.Ordinal).ThenBy(rule => rule.Permission)
            .ThenBy(rule => rule.Pattern, StringComparer.Ordinal).GroupBy(rule => rule.Role, StringComparer.Ordinal)
            .Select(role => new JProperty(role.Key, new JObject(role.GroupBy(
                rule => rule.Permission, rule => rule.Pattern, (permission, list) => new JProperty(AccessPolicy.NameOf(permission), list)))));
        return AccessPolicy.OfStatement(new JObject { ["roles"] = new JObject(roles) }.ToString(Formatting.None));
    }

    /// <summary>The rules of the present policy that a member would no longer have in full. They keep their placeholders.</summary>
    public static IEnumerable<AccessRule> LostBy(RosterEntry member, AccessPolicy? present, AccessPolicy? next)
    {
        if (next is null || member.IsAdmin)
            return [];
        ImmutableArray<AccessRule> kept = next.RulesOf(member.Roles, member.SharesName ? null : member.Name);
        return (present?.Rules.Where(rule => member.Roles.Contains(rule.Role)) ?? Everything).Where(rule =>
        {
            AccessRule own = rule with { Pattern = rule.Pattern.Replace(AccessRule.NamePlaceholder, member.Name, StringComparison.Ordinal) };
            return !kept.Any(other => Intersect(own, other with { Role = own.Role }) == own);
        });
    }

    private static AccessRule? Intersect(AccessRule one, AccessRule other)
    {
        if (one.Permission is Permission.Read or Permission.Write && other.Permission is Permission.Read or Permission.Write)
        {
            string? buckets = CoversBuckets(other.Pattern, one.Pattern) ? one.Pattern
                : CoversBuckets(one.Pattern, other.Pattern) ? other.Pattern
                : null;
            return buckets is null ? null : new(one.Role, one.Permission == other.Permission ? one.Permission : Permission.Read, buckets);
        }

        return one.Permission == other.Permission && IntersectTopics(one.Pattern.Split('.'), other.Pattern.Split('.')) is { } tokens
            ? one with { Pattern = string.Join('.', tokens) }
            : null;
    }

    private static bool CoversBuckets(string outer, string inner) =>
        outer is [.. var prefix, '*'] ? inner.StartsWith(prefix, StringComparison.Ordinal) : outer == inner;

    private static string[]? IntersectTopics(string[] one, string[] other) => (one, other) switch
    {
        ([], []) => [],
        ([">"], [_, ..]) => other,
        ([_, ..], [">"]) => one,
        ([var left, ..], [var right, ..]) when (left == "*" || right == "*" || left == right) && IntersectTopics(one[1..], other[1..]) is { } rest =>
            [left == "*" ? right : left, .. rest],
        _ => null,
    };
}
