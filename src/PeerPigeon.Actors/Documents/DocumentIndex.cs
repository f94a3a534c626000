namespace PeerPigeon.Actors.Documents;

/// <summary>The sorted index of the names of existing documents, used for listing.</summary>
internal sealed class DocumentIndex
{
    private readonly SortedSet<ListedName> _names = new(Comparer<ListedName>.Create(Compare));
    private readonly HashSet<ulong> _unreadable = [];

    /// <summary>Documents whose names are encrypted with a network key that this peer lacks.</summary>
    public int Unreadable => _unreadable.Count;

    /// <summary>Replaces the version by which a document is listed. Either version may be null.</summary>
    public void Replace(EntryHead? before, EntryHead? after)
    {
        if ((before ?? after)?.IsQueued == true)
            return;
        if (before?.Description.Label is { } former)
            _names.Remove(new ListedName(former, before.DisplayName!, before.Place));
        else if (before is not null)
            _unreadable.Remove(before.Place);
        if (after?.Description.Label is { } label)
            _names.Add(new ListedName(label, after.DisplayName!, after.Place));
        else if (after is not null)
            _unreadable.Add(after.Place);
    }

    /// <summary>Returns the names with a prefix in order, starting after a given name.</summary>
    public IEnumerable<ListedName> From(string prefix, ListedName? after)
    {
        if (_names.Count == 0)
            return [];
        ListedName first = after is { } behind && string.CompareOrdinal(behind.Label, prefix) >= 0 ? behind : new(prefix, "", Place: 0);
        return _names.Comparer.Compare(first, _names.Max) > 0
            ? []
            : _names.GetViewBetween(first, _names.Max).Where(name => name.Name != after?.Name)
                .TakeWhile(name => name.Label.StartsWith(prefix, StringComparison.Ordinal));
    }

    private static int Compare(ListedName left, ListedName right)
    {
        int byLabel = string.CompareOrdinal(left.Label, right.Label);
        return byLabel != 0 ? byLabel : string.CompareOrdinal(left.Name, right.Name);
    }
}

/// <summary>An entry of the document index.</summary>
/// <param name="Label">The name without the owner, which is the sort key.</param>
/// <param name="Place">The place of the document's versions.</param>
internal readonly record struct ListedName(string Label, string Name, ulong Place);
