using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cluster;

/// <summary>A node's answer to a probe.</summary>
internal enum NodeState
{
    /// <summary>The node did not answer, or has seen a cluster that it has not joined yet.</summary>
    Unknown,

    /// <summary>The node is in no cluster, and has seen none.</summary>
    Waiting,

    /// <summary>The node is a member of a cluster.</summary>
    Member,
}

/// <summary>The result of probing one node.</summary>
internal sealed record Contact(PeerId Id, string? Name, NodeState State)
{
    public bool Is(To seed) => seed.Matches(Id, Name, MemberProfile.NoTags);
}

/// <summary>
/// Decides when a node may form a new cluster. Akka.Cluster never merges two clusters, so silence is never taken as proof that there is none: on a
/// mesh, it more often means that a link has not opened yet.
/// </summary>
internal static class BootstrapPolicy
{
    /// <summary>
    /// How long there must be no reason to wait before a cluster is formed. The member list can lag behind a slow link, which is likely if the hub
    /// counts more peers than this node knows. That alone cannot forbid a cluster, because the hub also counts peers that are not in the list.
    /// </summary>
    /// <param name="members">The other members that this node knows.</param>
    /// <param name="hubCount">The hub's count of the network's peers, including this one; null if unknown.</param>
    public static TimeSpan StableMargin(int members, int? hubCount) => TimeSpan.FromSeconds(hubCount > members + 1 ? 30 : 2);

    /// <param name="self">This node.</param>
    /// <param name="others">The other allowed nodes that the mesh knows.</param>
    /// <returns>Why this node must not form a cluster now, or null if it may.</returns>
    public static string? ReasonToWait(Contact self, IReadOnlyList<To> seeds, IReadOnlyList<Contact> others)
    {
        if (others.FirstOrDefault(other => other.State != NodeState.Waiting) is { } unsure)
            return $"member {MemberLabel.Of(unsure.Id, unsure.Name)} may be in a cluster, but has not admitted this node";
        foreach (To seed in seeds)
        {
            int count = others.Append(self).Count(contact => contact.Is(seed));
            if (count == 0)
                return $"the seed {seed} is not running, is not allowed, or has another system name";
            if (count > 1)
                return $"there is more than one {seed}";
        }

        return self.Is(seeds[0]) ? null : $"the first seed, the {seeds[0]}, has not formed the cluster yet";
    }
}
