using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Pushes document changes to linked legacy peers (PeerPigeon 1.1.3), for the documents that such a peer has stored or requested.</summary>
/// <remarks>
/// A legacy peer uses its own copy, or that of another legacy peer, before it queries the network. Stale copies must therefore be overwritten, or
/// deleted documents would reappear.
/// </remarks>
/// <param name="find">Returns the record that legacy peers get for a name.</param>
/// <param name="send">Sends a record to the linked legacy peers.</param>
/// <param name="now">The wall clock.</param>
internal sealed class LegacyDocumentFeed(Func<string, DhtRecord?> find, Action<DhtRecord> send, Func<long> now) : IDocumentFeed
{
    // Enough in practice, because a legacy peer discards records after a day.
    private const int MaxNames = 1024;

    private readonly Queue<string> _order = new();
    private readonly Dictionary<string, long?> _names = new(StringComparer.Ordinal);      // and when each was deleted

    /// <summary>Registers a document as known to a legacy peer.</summary>
    public void Add(string label)
    {
        if (!_names.TryAdd(label, null))
            return;
        _order.Enqueue(label);
        if (_order.Count > MaxNames)
            _names.Remove(_order.Dequeue());
    }

    /// <summary>When a registered document was deleted, or null. The store itself does not keep the names of deleted documents.</summary>
    public long? DeletedAt(string label) => _names.GetValueOrDefault(label);

    /// <summary>Pushes all registered documents, because a newly linked legacy peer may have stale copies.</summary>
    public void NotifyAll()
    {
        foreach (string label in _order)
            Notify(label);
    }

    /// <inheritdoc />
    public void Notify(string label, Lazy<DocumentChange> change)
    {
        if (!_names.ContainsKey(label))
            return;
        _names[label] = change.Value.IsDeleted ? now() : null;
        Notify(label);
    }

    private void Notify(string label)
    {
        if (find(label) is { } record)
            send(record);
    }
}
