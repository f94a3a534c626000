using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Loads the rows stored by an earlier run into the document table.</summary>
/// <param name="mesh">Has the storage, and checks signatures.</param>
/// <param name="index">Decodes entry heads.</param>
internal sealed class DocumentLoader(MeshContext mesh, DocumentTable table, EntryIndex index)
{
    /// <param name="rows">Each an <see cref="IndexedRow"/> or a <see cref="StoredEntry"/>.</param>
    /// <param name="onPending">Called for each version that no other member is known to have.</param>
    /// <param name="commits">Writes the missing indexes, and erases obsolete rows.</param>
    /// <returns>How many entries were dropped because their signatures are invalid.</returns>
    /// <exception cref="IOException">The storage cannot be read.</exception>
    public int Restore(IReadOnlyList<object> rows, Action<EntryHead> onPending, DocumentCommits commits)
    {
        Row[] read = [.. rows.Select(Read).OfType<Row>().Where(row => !QueueKey.IsAddress(row.Head))];
        // Load parts before their documents, whose metadata depends on them. Entries are not validated again, so lowered limits lose nothing.
        // Load sums before removals, so that CounterUpkeep sees a deleted sum whose additions the last run could not repeat.
        foreach (Row row in read.OrderBy(row => row.Head.Kind is not (DocumentKind.Part or DocumentKind.Counter)))
        {
            if (row is { IsIndexed: false, Head.Parts: > 0 })
                table.Describe(row.Head);
            bool isKept = false;
            if (!row.IsForged)
                isKept = table.Restore(row.Head);
            if (!isKept)
                commits.OnDropped(row.Head);
            else if (!row.IsIndexed && mesh.Ports.Documents is IIndexedDocumentStorage)
                commits.Rewrite(row.Head);
        }

        // Parts may be left by a process that was killed while a large document arrived.
        table.EndRestore(read.Where(row => row.Head.Kind == DocumentKind.Part).Select(row => row.Head.Name).Distinct(StringComparer.Ordinal));
        foreach (Row row in read.Where(row => row.IsPending && row.Head.IsHeld))
            onPending(row.Head);
        return read.Count(row => row.IsForged);
    }

    private Row? Read(object row)
    {
        if (row is IndexedRow indexed && index.Decode(indexed.Index) is { } known)
        {
            known.IsOnDisk = true;
            return new(known, indexed.IsPending, IsIndexed: true, IsForged: false);
        }

        StoredEntry? stored = row as StoredEntry ?? ((IIndexedDocumentStorage)mesh.Ports.Documents).Read(table.Network, ((IndexedRow)row).Number);
        if (stored?.Entry is not { } entry)
            return null;
        EntryHead head = EntryHead.Of(entry);
        table.Describe(head);
        table.Cache.OnDisk(head);
        // Layout 1 had no checksums, so only the signature reveals corruption.
        bool isForged = row is IndexedRow { Index.Length: 0 } && mesh.Ports.Verifier.Prove(entry.Entry).Level == ProofLevel.Forged;
        return new(head, stored.IsPending, IsIndexed: false, isForged || !DocumentReplica.IsWellFormed(head, entry.Entry.Key));
    }

    private sealed record Row(EntryHead Head, bool IsPending, bool IsIndexed, bool IsForged);
}
