using System.Collections;
using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>All statements that a peer has, valid or void. It only grows, and checks no signatures.</summary>
internal sealed class StatementGraph
{
    public const int MaxStatements = 500_000;

    private const int MaxHeads = 64;

    private readonly List<StatementNode> _nodes = [];
    private readonly Dictionary<StatementId, StatementNode> _byId = [];
    private readonly Dictionary<PeerIdentity, List<StatementNode>> _roleChanges = [];
    private readonly List<StatementNode> _heads = [], _policies = [];

    /// <summary>In the order of arrival.</summary>
    public IReadOnlyList<StatementNode> Nodes => _nodes;

    public IReadOnlyList<StatementNode> Policies => _policies;

    /// <summary>The statements that no other follows.</summary>
    public ImmutableArray<StatementId> Heads =>
        [.. _heads.OrderByDescending(head => (head.Revocations, head.Rank)).Take(MaxHeads).Select(head => head.Statement.Id)];

    /// <summary>The recovery key's statement that arrived last, unless that is the network's first.</summary>
    public RosterStatement? LatestRecovery { get; private set; }

    /// <summary>The number of removals and demotions.</summary>
    public int Epoch { get; private set; }

    /// <summary>Identifies the set of removals and demotions.</summary>
    public UInt128 EpochDigest { get; private set; }

    public StatementNode? Find(StatementId? id) => id is { } known ? _byId.GetValueOrDefault(known) : null;

    /// <returns>Null if one of them is unknown.</returns>
    public StatementNode[]? FindAll(ImmutableArray<StatementId> ids) => ids.All(_byId.ContainsKey) ? [.. ids.Select(id => _byId[id])] : null;

    /// <summary>The statements that admit an id or change its roles, in the order of arrival.</summary>
    public IReadOnlyList<StatementNode> RoleChangesOf(PeerId id) => _roleChanges.GetValueOrDefault(id) ?? [];

    /// <returns>False if a statement that it names is unknown, its author has no grant among its ancestors, or the graph is full.</returns>
    public bool TryAdd(RosterStatement statement)
    {
        if (_byId.ContainsKey(statement.Id))
            return true;
        if (_nodes.Count >= MaxStatements || FindAll(statement.Parents) is not { } parents)
            return false;
        StatementNode? grant = Find(statement.Grant);
        bool isAuthorized = statement.Grant is null
            || (grant is not null && Array.Exists(parents, parent => parent.Grants.Contains(grant.Index))
                && !(statement.IsRevocation && statement.Subject == grant.Statement.Subject));
        if (!isAuthorized || (statement is { Kind: StatementKind.Remove, Reference: { } cut } && Find(cut) is null))
            return false;
        Add(new(statement, _nodes.Count, parents, grant));
        return true;
    }

    /// <summary>The heads, and earlier statements at doubling distances, from which another peer can tell what this one lacks.</summary>
    public ImmutableArray<StatementId> Locator()
    {
        List<StatementId> ids = [.. Heads];
        for (var distance = 2; distance < _nodes.Count; distance *= 2)
            ids.Add(_nodes[^(distance + 1)].Statement.Id);
        return [.. ids];
    }

    /// <summary>Marks, by index, the statements that the sender of a locator is known to have.</summary>
    public BitArray CoveredBy(ImmutableArray<StatementId> locator)
    {
        if (_heads.TrueForAll(head => locator.Contains(head.Statement.Id)))
            return new(_nodes.Count, defaultValue: true);
        BitArray covered = new(_nodes.Count);
        foreach (StatementNode node in StatementNode.Ancestry([.. locator.Select(id => Find(id)).OfType<StatementNode>()]))
            covered[node.Index] = true;
        return covered;
    }

    private void Add(StatementNode node)
    {
        RosterStatement statement = node.Statement;
        _nodes.Add(_byId[statement.Id] = node);
        _heads.RemoveAll(node.Parents.Contains);
        _heads.Add(node);
        if (statement.IsRevocation)
        {
            Epoch = Epoch + 1;
            EpochDigest = unchecked(EpochDigest + statement.Id.High);
        }

        if (node is { Grant: null, Index: > 0 })
            LatestRecovery = statement;
        if (statement.Kind == StatementKind.Policy)
            _policies.Add(node);
        if (statement.SetsRoles && !_roleChanges.TryAdd(statement.Subject, [node]))
            _roleChanges[statement.Subject].Add(node);
    }
}
