using System.Collections;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A statement in a <see cref="StatementGraph"/>, with the facts that are derived from its ancestors.</summary>
internal sealed class StatementNode
{
    private BitArray? _past;

    public StatementNode(RosterStatement statement, int index, StatementNode[] parents, StatementNode? grant)
    {
        Statement = statement;
        Index = index;
        Parents = parents;
        Grant = grant;
        foreach (StatementNode parent in parents)
        {
            Depth = Math.Max(Depth, parent.Depth + 1);
            Grants = Grants.IsEmpty ? parent.Grants : Grants.Union(parent.Grants);
            LatestPolicy = Later(LatestPolicy, parent.LatestPolicy);
        }

        Revocations = CountRevocations(parents) + (statement.IsRevocation ? 1 : 0);
        Grants = statement.IsGrant ? Grants.Add(index) : Grants;
        LatestPolicy = statement.Kind == StatementKind.Policy ? this : LatestPolicy;
    }

    public RosterStatement Statement { get; }

    /// <summary>Its position in this peer's order of arrival, which is after its parents. Other peers have another order.</summary>
    public int Index { get; }

    public StatementNode[] Parents { get; }

    /// <inheritdoc cref="RosterStatement.Grant" />
    public StatementNode? Grant { get; }

    /// <summary>Null for the recovery key.</summary>
    public PeerId? Author => Grant?.Statement.Subject;

    /// <summary>The length of the longest path to a statement without parents.</summary>
    public int Depth { get; }

    /// <summary>The number of removals and demotions among it and its ancestors.</summary>
    public int Revocations { get; }

    /// <summary>The indexes of the grants among it and its ancestors.</summary>
    public ImmutableSortedSet<int> Grants { get; } = [];

    /// <summary>The winning policy statement among it and its ancestors, valid or not.</summary>
    public StatementNode? LatestPolicy { get; }

    /// <summary>The rules of a policy statement; null if it ends the policy.</summary>
    public AccessPolicy? Policy => field ??= AccessPolicy.OfStatement(Statement.Text);

    /// <summary>The order in which statements override each other, which is the same at every peer.</summary>
    public (int, StatementId) Rank => (Depth, Statement.Id);

    public static StatementNode? Later(StatementNode? one, StatementNode? other) =>
        one is null || (other is not null && other.Rank.CompareTo(one.Rank) > 0) ? other : one;

    /// <summary>Counts the removals and demotions among some statements and their ancestors.</summary>
    public static int CountRevocations(StatementNode[] heads) =>
        heads is [var only] ? only.Revocations : Ancestry(heads).Count(node => node.Statement.IsRevocation);

    /// <summary>Some statements and all their ancestors, each once.</summary>
    public static IEnumerable<StatementNode> Ancestry(IReadOnlyCollection<StatementNode> heads)
    {
        BitArray seen = new(heads.Count == 0 ? 0 : heads.Max(head => head.Index) + 1);
        Stack<StatementNode> pending = new(heads);
        while (pending.TryPop(out StatementNode? node))
        {
            if (seen[node.Index])
                continue;
            seen[node.Index] = true;
            yield return node;
            Array.ForEach(node.Parents, pending.Push);
        }
    }

    /// <summary>Whether another statement is this one or an ancestor. The first call visits all ancestors.</summary>
    public bool Follows(StatementNode other)
    {
        if (_past is null)
        {
            _past = new(Index + 1);
            foreach (StatementNode node in Ancestry([this]))
                _past[node.Index] = true;
        }

        return other.Index <= Index && _past[other.Index];
    }
}
