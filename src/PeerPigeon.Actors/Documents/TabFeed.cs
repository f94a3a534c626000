using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Tells linked tabs of PeerPigeon 1.1.3 of changes of documents that a tab has stored or asked for.</summary>
/// <remarks>
/// A tab believes its own copy, and that of another tab, before it asks anybody. So an old copy has to go, or what was deleted would return.
/// </remarks>
/// <param name="find">What a tab gets under a name.</param>
/// <param name="tell">Sends it to linked tabs.</param>
/// <param name="now">The wall clock.</param>
internal sealed class TabFeed(Func<string, DhtRecord?> find, Action<DhtRecord> tell, Func<long> now) : IDocumentFeed
{
    // More are known to no tab for long: it forgets what is a day old.
    private const int MostNames = 1024;

    private readonly Queue<string> _order = new();
    private readonly Dictionary<string, long?> _names = new(StringComparer.Ordinal);      // and when each was deleted

    /// <summary>A tab knows this document.</summary>
    public void Add(string label)
    {
        if (!_names.TryAdd(label, null))
            return;
        _order.Enqueue(label);
        if (_order.Count > MostNames)
            _names.Remove(_order.Dequeue());
    }

    /// <summary>When a document that tabs know was deleted; the store keeps no trace of its name. Null: it was not.</summary>
    public long? DeletedAt(string label) => _names.GetValueOrDefault(label);

    /// <summary>Another tab is linked; it may have old copies.</summary>
    public void TellAll()
    {
        foreach (string label in _order)
            Tell(label);
    }

    /// <inheritdoc />
    public void Tell(string label, Lazy<DocumentChange> change)
    {
        if (!_names.ContainsKey(label))
            return;
        _names[label] = change.Value.IsDeleted ? now() : null;
        Tell(label);
    }

    private void Tell(string label)
    {
        if (find(label) is { } record)
            tell(record);
    }
}
