using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A router's part of each origin's broadcast tree: which links get that origin's frames in full, and which get only ids.</summary>
/// <remarks>
/// <para>
/// Plumtree has one tree for all origins. A tree per origin keeps every path as short as with flooding: of the links that delivered a frame, the
/// one with the fewest hops is kept and the others are pruned. By the hop counts of one frame, every parent is closer to the origin than its
/// child, so the choices made for one frame cannot form a cycle.
/// </para>
/// <para>Frames of an unknown origin are flooded. The table is bounded by two generations.</para>
/// </remarks>
internal sealed class GossipTrees
{
    private readonly TwoGenerationDictionary<PeerIdentity, Tree> _trees;

    /// <summary>Creates an empty table.</summary>
    /// <param name="capacity">Origins per generation, at least 1. At most twice as many are held.</param>
    public GossipTrees(int capacity)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        _trees = new(capacity);
    }

    /// <summary>The number of origins held.</summary>
    public int Count => _trees.Count;

    /// <summary>The links that get only the ids of frames from <paramref name="origin"/>.</summary>
    public LinkSet LazyFor(PeerId origin) => Find(origin)?.Lazy ?? default;

    /// <summary>
    /// The links that get only the ids of announcements from <paramref name="origin"/>. This includes links that opened after the origin was first
    /// seen, until they graft: most neighbours have another path by then, and would prune after one full frame from each origin.
    /// </summary>
    /// <param name="origin">The peer that sent the announcement.</param>
    /// <param name="open">All open links.</param>
    /// <param name="redundant">Links that are not needed to reach every peer. They start lazy, so a new origin is not flooded.</param>
    public LinkSet LazyForAnnouncement(PeerId origin, LinkSet open, LinkSet redundant)
    {
        Tree tree = FindOrAdd(origin);
        if (tree.Established.IsEmpty)
        {
            tree.Established = open;
            tree.Lazy = tree.Lazy.Or(redundant);
        }

        return open.Except(tree.Established).Or(tree.Lazy);
    }

    /// <summary>Makes a link lazy at the neighbour's request. A prune for an unknown origin never evicts other trees.</summary>
    public void Prune(PeerId origin, int slot)
    {
        Tree? tree = _trees.IsYoungFull ? Find(origin) : FindOrAdd(origin);
        if (tree is not null)
            tree.Lazy = tree.Lazy.With(slot);
    }

    /// <summary>Resumes full frames on a link at the neighbour's request.</summary>
    public void Graft(PeerId origin, int slot)
    {
        if (Find(origin) is not { } tree)
            return;
        tree.Lazy = tree.Lazy.Without(slot);
        tree.Established = tree.Established.With(slot);
    }

    /// <summary>Resumes full frames from <paramref name="origin"/> on all open links. The duplicates then prune them to a new tree.</summary>
    internal void GraftAll(PeerId origin, LinkSet open)
    {
        Tree tree = FindOrAdd(origin);
        tree.Lazy = default;
        tree.Established = open;
    }

    /// <summary>Records the first arrival of a frame.</summary>
    /// <param name="origin">The frame's origin.</param>
    /// <param name="slot">The link on which it arrived.</param>
    /// <param name="pulled">Whether the frame had to be requested, which means that this link repairs a broken tree.</param>
    public void Came(PeerId origin, int slot, bool pulled)
    {
        Tree tree = FindOrAdd(origin);
        if (tree.Parent == LinkSet.None || (pulled && tree.Pruned.Contains(tree.Parent)))
            tree.Parent = slot;
        if (pulled)
            tree.Pruned = tree.Pruned.Without(slot);
    }

    /// <summary>Handles a duplicate frame by keeping one of its two paths.</summary>
    /// <param name="origin">The frame's origin.</param>
    /// <param name="via">The best link so far, or <see cref="LinkSet.None"/> for a neighbour that only floods.</param>
    /// <param name="viaHops">The hop count on that link.</param>
    /// <param name="slot">The link on which the duplicate arrived.</param>
    /// <param name="hops">The hop count of the duplicate.</param>
    public TreeMove CameAgain(PeerId origin, int via, int viaHops, int slot, int hops)
    {
        Tree tree = FindOrAdd(origin);
        if (via == slot)
            return TreeMove.Nothing;
        if (via == LinkSet.None && (tree.Parent == LinkSet.None || tree.Parent == slot))
        {
            tree.Parent = slot;       // a flooding neighbour may leave without notice, so keep one native path
            return TreeMove.Nothing;
        }

        bool keepsVia = via != LinkSet.None && (hops > viaHops || (hops == viaHops && tree.Parent != slot));
        return via == LinkSet.None ? Refuse(tree, slot) : keepsVia ? Keep(tree, via, slot) : Keep(tree, slot, via);
    }

    /// <summary>Switches to a lazy neighbour if its id shows that it has a shorter path from the origin.</summary>
    /// <param name="origin">The frame's origin.</param>
    /// <param name="via">The link on which the frame arrived.</param>
    /// <param name="viaHops">The hop count on that link.</param>
    /// <param name="slot">The link to the lazy neighbour.</param>
    /// <param name="hops">The frame's hop count at that neighbour.</param>
    public TreeMove Offered(PeerId origin, int via, int viaHops, int slot, int hops)
    {
        if (via == LinkSet.None || via == slot || hops >= viaHops - 1 || Find(origin) is not { } tree)
            return TreeMove.Nothing;
        return Keep(tree, slot, via) with { Graft = slot };
    }

    /// <summary>Prunes a link that returned one of this peer's own frames, or delivered a frame whose path is already chosen.</summary>
    public TreeMove Refuse(PeerId origin, int slot) => Refuse(FindOrAdd(origin), slot);

    /// <summary>Removes a closed link from all trees, so that its slot can be reused.</summary>
    public void Forget(int slot)
    {
        foreach (Tree tree in _trees.Young.Values)
            tree.Forget(slot);
        foreach (Tree tree in _trees.Old.Values)
            tree.Forget(slot);
    }

    private static TreeMove Keep(Tree tree, int kept, int pruned)
    {
        bool wasPruned = tree.Pruned.Contains(kept);
        tree.Parent = kept;
        tree.Pruned = tree.Pruned.Without(kept).With(pruned);
        return new(pruned, wasPruned ? kept : LinkSet.None);
    }

    private static TreeMove Refuse(Tree tree, int slot)
    {
        tree.Pruned = tree.Pruned.With(slot);
        return new(slot, LinkSet.None);
    }

    private Tree? Find(PeerId origin) => _trees.TryPromote(origin, out Tree? tree) ? tree : null;

    private Tree FindOrAdd(PeerId origin)
    {
        if (Find(origin) is { } known)
            return known;
        var tree = new Tree();
        _trees.Set(origin, tree);
        return tree;
    }

    private sealed class Tree
    {
        /// <summary>Neighbours that asked for ids only.</summary>
        public LinkSet Lazy { get; set; }

        /// <summary>Neighbours that were linked when the origin was first seen, or that have grafted since.</summary>
        public LinkSet Established { get; set; }

        /// <summary>Neighbours that this peer asked for ids only.</summary>
        public LinkSet Pruned { get; set; }

        /// <summary>The link on which full frames are expected.</summary>
        public int Parent { get; set; } = LinkSet.None;

        public void Forget(int slot)
        {
            Lazy = Lazy.Without(slot);
            Established = Established.Without(slot);
            Pruned = Pruned.Without(slot);
            if (Parent == slot)
                Parent = LinkSet.None;
        }
    }
}

/// <summary>The changes to an origin's tree to send to neighbours. Each is a link slot or <see cref="LinkSet.None"/>.</summary>
/// <param name="Prune">The neighbour that should send ids only.</param>
/// <param name="Graft">The neighbour that should send full frames again.</param>
internal readonly record struct TreeMove(int Prune, int Graft)
{
    /// <summary>No change.</summary>
    public static TreeMove Nothing { get; } = new(LinkSet.None, LinkSet.None);
}
