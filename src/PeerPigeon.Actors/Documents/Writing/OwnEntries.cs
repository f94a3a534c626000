using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Signs and commits local entries. They become visible and are published only once they are durable.</summary>
/// <param name="commits">Persists the entries.</param>
/// <param name="publish">Publishes the entries of a write once they are in the table.</param>
/// <param name="makeRoom">Purges entries that are no longer needed.</param>
internal sealed class OwnEntries(
    MeshContext mesh, DocumentTable table, DocumentCommits commits, Action<IReadOnlyList<EntryHead>> publish, Action makeRoom)
{
    /// <summary>Signs an entry, if this peer has a key.</summary>
    public static EntryHead Sign(MeshContext mesh, DocumentEntry entry)
    {
        if (mesh.Ports.Key is not { } key)
            return EntryHead.Of(new ProvenEntry(entry, RecordProof.Unsigned));
        RecordProof proof = new(key.Id.SameBytes(mesh.Self) ? ProofLevel.Verified : ProofLevel.Unproven, key.Id);
        return EntryHead.Of(new ProvenEntry(key.Sign(entry), proof));
    }

    /// <summary>Makes an entry and signs it.</summary>
    /// <exception cref="MeshException">Its value cannot be written.</exception>
    public EntryHead Make(string name, Causality? causality, Func<DocumentEntry> make)
    {
        DocumentEntry entry;
        try
        {
            entry = make().With(signature: null, causality);
        }
        catch (ArgumentException error)
        {
            throw new MeshException(MeshErrors.BadContent, $"document '{name}' cannot be written: {error.MessageWithoutParamName()}");
        }

        long maxBytes = mesh.Settings.Documents.ValueBytes;
        if (entry.Value.Utf8.Length > maxBytes)
            throw new MeshException(
                MeshErrors.TooLarge,
                $"document '{name}' of {entry.Value.Utf8.Length} bytes exceeds the limit of {maxBytes} bytes (storage.value-bytes); split it");
        return Sign(mesh, entry);
    }

    /// <inheritdoc cref="Writers.MakeNote" />
    public EntryHead MakeNote(Dot dot, DhtKey key, RawJson value, long time, string item) =>
        Make(key.Label, new Causality(dot, Clock: 0), () => DocumentEntry.Create(key, value, mesh.Self, time, kind: DocumentKind.Note, item: item));

    /// <summary>Writes entries, all or none.</summary>
    /// <param name="name">The document's name, for error messages.</param>
    /// <param name="entries">Entries from <see cref="Make"/>, with parts before their document.</param>
    /// <param name="deleted">The versions that the removals among them delete.</param>
    /// <param name="then">Called with null once they are durable, or with the error.</param>
    /// <exception cref="MeshException">There is no room.</exception>
    public void Write(string name, IReadOnlyList<EntryHead> entries, IEnumerable<EntryHead> deleted, Action<MeshProtocol.Refused?> then)
    {
        if (entries.Count == 0)
        {
            then(null);
            return;
        }

        EntryHead[] replaced =
            [.. entries.SelectMany(head => table.Replica.Replaces(head) ?? Losing(head, name)).Union(deleted.Where(head => head.IsHeld))];
        // A copy for members of version 0.2.0 shares its parts with the original, which may stay.
        IEnumerable<EntryHead> staying = replaced.Where(head => head.Parts > 0).SelectMany(head => table.Entries.At(head.Place)).Except(replaced);
        replaced = [.. replaced, .. replaced.SelectMany(table.PartsOf).Except(staying.SelectMany(table.PartsOf))];
        if (!entries.All(head => head.IsDeletion) && !table.Replica.HasRoom(entries, replaced, isOwn: true))
        {
            if (entries[0].IsQueued)
                throw new MeshException(
                    MeshErrors.StoreFull,
                    $"there is no room for {entries.Sum(head => head.Size)} more bytes: durable messages use {table.Entries.QueueBytes} of "
                    + $"{mesh.Settings.Durable.QueueBytes} (storage.queue-bytes); wait for receipts or expiry, or raise the limit on every member");
            makeRoom();
            if (!table.Replica.HasRoom(entries, replaced, isOwn: true))
                throw new MeshException(
                    MeshErrors.StoreFull,
                    $"there is no room for document '{name}': {table.Replica.Capacity.Describe()}; {RemedyForFullStore()}");
        }

        if (table.Replica.Capacity.Memory is { } memory && !memory.Room.Admits(memory.GrowthOf(entries, replaced)))
            throw memory.Room.NoRoomFor($"document '{name}'");

        commits.Write(entries, replaced, refused =>
        {
            try
            {
                if (refused is null)
                    Apply(entries);
            }
            catch (Exception fault)
            {
                then(
                    new MeshProtocol.Refused(
                        MeshErrors.Internal,
                        $"the call failed with an internal error ({fault.GetType().Name}: {fault.Message}); read the document again"));
                throw;
            }

            then(refused is null ? null : new(refused.Code, $"'{name}' was not changed: {refused.Message}"));
        });
    }

    /// <summary>Drops versions from this peer only, once their rows are erased from the disk.</summary>
    /// <param name="name">Their name, for error messages.</param>
    /// <param name="then">Called with null once they are gone, or with the error.</param>
    public void Erase(string name, IReadOnlyList<EntryHead> versions, Action<MeshProtocol.Refused?> then) => commits.Write([], versions, refused =>
    {
        if (refused is null)
            Array.ForEach([.. versions], table.Replica.Drop);
        then(refused is null ? null : new(refused.Code, $"'{name}' was not changed: {refused.Message}"));
    });

    private string RemedyForFullStore()
    {
        if (table.Replica.Capacity.IsSharedWithFormerNetworks)
            return FormerNetworks.Remedy;
        return "delete documents (pigeon store usage shows what fills the store), or "
            + (mesh.Settings.Memory.LimitsDocuments ? MemoryBudget.Remedy : "raise the limit on every member");
    }

    // A deletion that loses is harmless, but a value must not be acknowledged and then vanish.
    private static EntryHead[] Losing(EntryHead head, string name) => head.IsDeletion
        ? []
        : throw new MeshException(MeshErrors.Conflict, $"document '{name}' was not written: a stored version takes precedence; delete it first");

    // Another peer's version may have arrived meanwhile and may win.
    private void Apply(IReadOnlyList<EntryHead> entries)
    {
        foreach (EntryHead head in entries)
            table.Replica.Add(head);
        table.DropParts(entries[0].Name);
        if (entries.Any(head => head.IsDeletion))
            table.Abandon(static _ => false);
        publish([.. entries.Where(head => head.IsHeld)]);
    }
}
