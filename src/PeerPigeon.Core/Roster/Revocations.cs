using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Decides which removals and demotions of admins take effect, and so which statements are void (docs/internals/decisions/0026).</summary>
internal sealed class Revocations
{
    private readonly StatementGraph _graph;
    private readonly List<StatementNode> _effective = [];
    private readonly List<StatementNode> _cyclic = [];

    public Revocations(StatementGraph graph)
    {
        _graph = graph;
        List<StatementNode> undecided = [.. graph.Nodes.Where(ConcernsAdmin).OrderBy(node => node.Rank)];
        Dictionary<StatementNode, StatementNode[]> attackers =
            undecided.ToDictionary(node => node, node => undecided.Where(other => Voids(other, node)).ToArray());
        while (undecided.Count > 0)
        {
            HashSet<StatementNode> open = [.. undecided];
            StatementNode[] chosen = [.. undecided.Where(node => !attackers[node].Any(open.Contains))];
            if (chosen.Length == 0)
            {
                // Revocations from before the dispute remain in force, or a thief could reinstate a key that was revoked earlier.
                HashSet<StatementNode> cycle = FindUnattackedCycle(undecided, attackers);
                chosen = [.. undecided.Where(node => undecided.Exists(party => cycle.Contains(party) && party.Follows(node)))];
                _cyclic.AddRange(chosen);
            }

            _effective.AddRange(chosen);
            undecided.RemoveAll(node => chosen.Contains(node) || attackers[node].Any(chosen.Contains));
        }
    }

    /// <summary>Whether a statement takes effect.</summary>
    public bool IsValid(StatementNode node) => !IsVoided(node, _effective) || (node.Statement.IsRevocation && _cyclic.Contains(node));

    /// <summary>Whether a statement is void only because of a cycle, and preceded it. What it has forbidden stays forbidden.</summary>
    public bool IsDisputed(StatementNode node) =>
        _cyclic.Count > 0 && _cyclic.Exists(party => party.Follows(node)) && !IsVoided(node, [.. _effective.Except(_cyclic)]);

    /// <summary>Whether a valid grant still authorizes new statements, apart from a removal of its holder.</summary>
    public bool IsCurrent(StatementNode grant) => _effective.TrueForAll(
        node => node.Statement.Subject != grant.Statement.Subject || (node.Statement.Kind == StatementKind.Demote && grant.Follows(node)));

    // Walks upstream until every revocation that attacks the current one, directly or not, is attacked by it in turn.
    private static HashSet<StatementNode> FindUnattackedCycle(List<StatementNode> undecided, Dictionary<StatementNode, StatementNode[]> attackers)
    {
        HashSet<StatementNode> open = [.. undecided];
        ILookup<StatementNode, StatementNode> victims = undecided.SelectMany(node => attackers[node], (victim, attacker) => (victim, attacker))
            .ToLookup(edge => edge.attacker, edge => edge.victim);
        for (StatementNode start = undecided[0]; ;)
        {
            HashSet<StatementNode> upstream = Reach(start, node => attackers[node]), downstream = Reach(start, node => victims[node]);
            if (undecided.Find(node => upstream.Contains(node) && !downstream.Contains(node)) is not { } further)
                return upstream;
            start = further;
        }

        HashSet<StatementNode> Reach(StatementNode start, Func<StatementNode, IEnumerable<StatementNode>> edges)
        {
            HashSet<StatementNode> reached = [];
            Stack<StatementNode> pending = new([start]);
            while (pending.TryPop(out StatementNode? node))
            {
                foreach (StatementNode next in reached.Add(node) ? edges(node).Where(open.Contains) : [])
                    pending.Push(next);
            }

            return reached;
        }
    }

    private bool ConcernsAdmin(StatementNode node) =>
        node.Statement.IsRevocation && _graph.RoleChangesOf(node.Statement.Subject).Any(change => change.Statement.IsGrant);

    private bool IsVoided(StatementNode node, List<StatementNode> revocations)
    {
        foreach (StatementNode revocation in revocations)
        {
            if (Voids(revocation, node))
                return true;
        }

        return false;
    }

    // A statement also falls with the grant of its author.
    private bool Voids(StatementNode revocation, StatementNode statement)
    {
        RosterStatement revoked = revocation.Statement;
        for (StatementNode node = statement; node.Grant is { } grant; node = grant)
        {
            if (grant.Statement.Subject != revoked.Subject)
                continue;
            bool isSpared = revoked.Kind == StatementKind.Demote
                ? revocation.Follows(node) || grant.Follows(revocation)
                : (_graph.Find(revoked.Reference) ?? revocation).Follows(node);
            if (!isSpared)
                return true;
        }

        return false;
    }
}
