using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The few rows of the default bucket that durable messages need at their start. They are read without loading the documents.</summary>
internal sealed class StoredNotes
{
    /// <exception cref="IOException">A row cannot be read. Going on without it could unpin a name or unblock a sender.</exception>
    public StoredNotes(QueueContext context, IEnumerable<object> rows)
    {
        foreach (object row in rows)
        {
            if (Read(context, row)?.Entry is not { } found)
                continue;
            EntryHead head = EntryHead.Of(found);
            if (QueueKey.IsAddress(head))
                Addresses.Add(found.Entry);
            else if (BlockedOwners.IsNote(head) && PeerId.TryParse(head.Item, out PeerId owner))
                Blocked.Add(owner);
            else
                HasQueueDocuments |= QueueKey.Of(head)?.Involves(context.Self) == true;
        }
    }

    public List<DocumentEntry> Addresses { get; } = [];

    public List<PeerId> Blocked { get; } = [];

    /// <summary>Whether messages from or to this peer, or their receipts, are stored as documents.</summary>
    public bool HasQueueDocuments { get; }

    /// <returns>The rows that may matter, each an <see cref="IndexedRow"/> or a <see cref="StoredEntry"/>.</returns>
    public static async ValueTask<IEnumerable<object>> SearchAsync(IDocumentStorage storage, NetworkName network, PeerId self)
    {
        string id = self.ToString();
        if (storage is IIndexedDocumentStorage indexed)
            return await indexed.SearchIndexAsync(network, index => MayMatter(EntryIndex.ReadName(index)));
        return (await storage.LoadAsync(network)).Where(row => MayMatter(row.Entry?.Entry.Key.Name));

        bool MayMatter(string? name) => name is null or QueueKey.AddressLabel or BlockedOwners.Label
            || (name.Contains(QueueKey.Prefix, StringComparison.Ordinal) && name.Contains(id, StringComparison.Ordinal));
    }

    private StoredEntry? Read(QueueContext context, object row)
    {
        if (row is not IndexedRow indexed)
            return (StoredEntry)row;
        bool mayBeNote = EntryIndex.ReadName(indexed.Index) is null or QueueKey.AddressLabel or BlockedOwners.Label;
        return mayBeNote || !HasQueueDocuments ? ((IIndexedDocumentStorage)context.Mesh.Ports.Documents).Read(context.Network, indexed.Number) : null;
    }
}
