using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Queues the rows that must be written to disk or erased, oldest first. The rows of one document stay together, so that the disk always has a
/// complete version.
/// </summary>
internal sealed class CommitBacklog(NetworkName network)
{
    private readonly Dictionary<ulong, LinkedListNode<Group>> _groups = [];
    private readonly LinkedList<Group> _order = [];

    /// <summary>Places with changes.</summary>
    public int Count => _groups.Count;

    /// <summary>The size of the entries that wait in memory to be written.</summary>
    public long Bytes { get; private set; }

    /// <summary>Queues the row of a version to be written or erased.</summary>
    public void Set(EntryHead head, bool isKept)
    {
        ulong place = head.DocumentPlaceIn(network);
        if (!_groups.TryGetValue(place, out LinkedListNode<Group>? node))
            node = Append(place);
        Row row = new(head, isKept, isKept && !head.IsOnDisk ? head.Size : 0);
        RemoveRow(node.Value, head);
        node.Value.Rows.Add(row);
        Bytes += row.Bytes;
    }

    /// <summary>Removes the pending change of a version's row.</summary>
    public void Remove(EntryHead head)
    {
        if (_groups.Count == 0 || !_groups.TryGetValue(head.DocumentPlaceIn(network), out LinkedListNode<Group>? node))
            return;
        RemoveRow(node.Value, head);
        if (node.Value.Rows.Count == 0)
            Remove(node);
    }

    /// <summary>Dequeues the changes of several places.</summary>
    /// <param name="places">The maximum number of places.</param>
    /// <param name="bytes">No further place is added once this size is reached.</param>
    /// <param name="except">Places to leave in the queue.</param>
    /// <param name="deletionsFirst">Whether to take only changes that free space, if there are any.</param>
    public List<(EntryHead Head, bool IsKept)> Take(int places, long bytes, HashSet<ulong> except, bool deletionsFirst)
    {
        bool onlyDeletions = deletionsFirst && _order.Any(group => group.IsDeletion);
        List<(EntryHead, bool)> taken = [];
        for (LinkedListNode<Group>? node = _order.First, next; node is not null && places > 0 && bytes > 0; node = next)
        {
            next = node.Next;
            if (except.Contains(node.Value.Place) || (onlyDeletions && !node.Value.IsDeletion))
                continue;
            Remove(node);
            places--;
            foreach (Row row in node.Value.Rows)
            {
                taken.Add((row.Head, row.IsKept));
                Bytes -= row.Bytes;
                bytes -= row.IsKept ? row.Head.Size : 0;
            }
        }

        return taken;
    }

    /// <summary>Puts changes back behind all others, unless their rows have changed again.</summary>
    public void Return(IEnumerable<(EntryHead Head, bool IsKept)> changes)
    {
        foreach ((EntryHead head, bool isKept) in changes)
        {
            if (_groups.GetValueOrDefault(head.DocumentPlaceIn(network))?.Value.IndexOf(head) is null or < 0)
                Set(head, isKept);
        }
    }

    private LinkedListNode<Group> Append(ulong place)
    {
        LinkedListNode<Group> node = _order.AddLast(new Group(place));
        _groups[place] = node;
        return node;
    }

    private void Remove(LinkedListNode<Group> node)
    {
        _groups.Remove(node.Value.Place);
        _order.Remove(node);
    }

    private void RemoveRow(Group group, EntryHead head)
    {
        int index = group.IndexOf(head);
        if (index < 0)
            return;
        Bytes -= group.Rows[index].Bytes;
        group.Rows.RemoveAt(index);
    }

    private readonly record struct Row(EntryHead Head, bool IsKept, int Bytes);

    // Kept small, because one acknowledgement or one prune can queue every entry of the store.
    private sealed class Group(ulong place)
    {
        public ulong Place => place;

        public List<Row> Rows { get; } = new(capacity: 1);

        public bool IsDeletion => Rows.TrueForAll(row => !row.IsKept || row.Head.IsDeletion);

        // The versions of a place share a row only if they have no causality.
        public int IndexOf(EntryHead head) => Rows.FindIndex(row => row.Head.Place == head.Place
            && (head.Causality is null ? row.Head.Causality is null : row.Head.Causality is not null && row.Head.Id == head.Id));
    }
}
