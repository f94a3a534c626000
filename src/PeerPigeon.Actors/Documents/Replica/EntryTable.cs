using System.Runtime.InteropServices;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The heads of all entries that a peer holds of one network, by place.</summary>
internal sealed class EntryTable
{
    private static readonly Comparer<EntryHead> Order =
        Comparer<EntryHead>.Create(static (left, right) => (left.Place, left.Id).CompareTo((right.Place, right.Id)));

    private readonly List<EntryHead>?[] _leaves = new List<EntryHead>?[DocumentSlots.Leaves];
    private readonly Dictionary<(string Name, DocumentKind Kind), SortedSet<ulong>> _items = [];

    /// <summary>All entries but those of durable messages.</summary>
    public int Count { get; private set; }

    /// <summary>The size of the entries of durable messages, which counts against <c>storage.queue-bytes</c> instead.</summary>
    public long QueueBytes { get; private set; }

    public IEnumerable<EntryHead> All => _leaves.SelectMany(leaf => leaf ?? []);

    public IReadOnlyList<EntryHead> InLeaf(int leaf) => _leaves[leaf] ?? (IReadOnlyList<EntryHead>)[];

    /// <summary>The leaves in an inclusive range that have entries.</summary>
    public List<int> OccupiedLeaves(int first, int last)
    {
        List<int> occupied = [];
        ReadOnlySpan<List<EntryHead>?> leaves = _leaves;
        for (int leaf = first; leaf <= last; leaf++)
        {
            if (leaves[leaf] is { Count: > 0 })
                occupied.Add(leaf);
        }

        return occupied;
    }

    /// <summary>A copy of the versions in a place.</summary>
    public IReadOnlyList<EntryHead> At(ulong place)
    {
        ReadOnlySpan<EntryHead> leaf = CollectionsMarshal.AsSpan(_leaves[DocumentSlots.LeafOf(place)]);
        int first = ~leaf.BinarySearch(new Before(place));
        int end = first;
        while (end < leaf.Length && leaf[end].Place == place)
            end++;
        return leaf[first..end].ToArray();
    }

    /// <summary>The places of the items of a map, set or counter, or of the parts of a document, that are not deleted.</summary>
    public IReadOnlyCollection<ulong> PlacesOf(string name, DocumentKind kind) =>
        _items.GetValueOrDefault((name, kind)) ?? (IReadOnlyCollection<ulong>)[];

    public void Add(EntryHead head)
    {
        List<EntryHead> leaf = _leaves[DocumentSlots.LeafOf(head.Place)] ??= [];
        leaf.Insert(~leaf.BinarySearch(head, Order), head);
        Account(head, 1);
        if (!IsItem(head))
            return;
        if (!_items.TryGetValue((head.Name, head.Kind), out SortedSet<ulong>? places))
        {
            places = [];
            _items[(head.Name, head.Kind)] = places;
        }

        places.Add(head.Place);
    }

    public void Remove(EntryHead head)
    {
        List<EntryHead> leaf = _leaves[DocumentSlots.LeafOf(head.Place)]!;
        leaf.RemoveAt(leaf.BinarySearch(head, Order));
        Account(head, -1);
        if (!IsItem(head) || At(head.Place).Any(IsItem))
            return;
        SortedSet<ulong> places = _items[(head.Name, head.Kind)];
        places.Remove(head.Place);
        if (places.Count == 0)
            _items.Remove((head.Name, head.Kind));
    }

    private static bool IsItem(EntryHead head) => head.Kind is not (DocumentKind.Document or DocumentKind.Removal) && !head.IsDeleted;

    private void Account(EntryHead head, int sign)
    {
        head.IsHeld = sign > 0;
        head.IsRemoved = sign < 0;
        if (head.IsQueued)
        {
            QueueBytes += sign * head.Size;
            return;
        }

        Count += sign;
    }

    // Never equal, so that the search ends at the first version of the place.
    private readonly struct Before(ulong place) : IComparable<EntryHead>
    {
        public int CompareTo(EntryHead? other) => place <= other!.Place ? -1 : 1;
    }
}
