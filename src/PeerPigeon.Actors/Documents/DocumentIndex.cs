namespace PeerPigeon.Actors;

/// <summary>The names of the documents that are there, in order.</summary>
internal sealed class DocumentIndex
{
    private readonly SortedSet<ListedName> _names = new(Comparer<ListedName>.Create(static (left, right) =>
        string.CompareOrdinal(left.Label, right.Label) is not 0 and var order ? order : string.CompareOrdinal(left.Name, right.Name)));

    private readonly HashSet<ulong> _unreadable = [];

    /// <summary>Documents whose names are encrypted with a network key that this peer lacks.</summary>
    public int Unreadable => _unreadable.Count;

    /// <summary>Lists a document by one version instead of another; null: by none.</summary>
    public void Replace(EntryHead? before, EntryHead? after)
    {
        if (before?.Description.Label is { } former)
            _names.Remove(new(former, before.ShownName!, before.Place));
        else if (before is not null)
            _unreadable.Remove(before.Place);
        if (after?.Description.Label is { } label)
            _names.Add(new(label, after.ShownName!, after.Place));
        else if (after is not null)
            _unreadable.Add(after.Place);
    }

    /// <summary>The names that begin with a prefix, in order, from behind another one on.</summary>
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
}

/// <summary>A name in a list.</summary>
/// <param name="Label">Without owner: lists go by this.</param>
/// <param name="Name">In full.</param>
/// <param name="Place">Where its versions are.</param>
internal readonly record struct ListedName(string Label, string Name, ulong Place);
