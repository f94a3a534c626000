using System.Collections.Immutable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Reads and writes replicated maps and sets. Each item is a separate entry, so changes to different items never conflict.</summary>
internal sealed class SharedWrites(MeshContext mesh, DocumentTable table, DocumentNames names, Writers writers)
{
    /// <summary>The error for items that are encrypted with a key that this peer lacks.</summary>
    public static MeshException Unreadable(string name) => new(
        MeshErrors.NotReadable,
        $"'{name}' has only items that were encrypted with a network key that this peer does not have; restart the peer with that key in its "
        + "key file, overwrite the items, or clear the collection");

    /// <summary>Returns the current items that this peer can read.</summary>
    /// <exception cref="MeshException">The name is invalid, or the collection has only unreadable items or does not fit into memory.</exception>
    public Items Get(GetItems get)
    {
        DhtKey key = names.CollectionKey(get.Name);
        EntryHead[] shown = [.. (get.Places ?? table.Entries.PlacesOf(key.Name, get.Kind)).Select(table.Shown).OfType<EntryHead>()];
        if (get.Places is null)
            mesh.Ports.Heap?.Require(2 * shown.Sum(head => (long)head.Size));      // the caller converts every item, which doubles it
        ImmutableArray<Item> items = [.. shown.Select(Read).OfType<Item>()];
        return items.IsEmpty && shown.Length > 0 && get.Places is null ? throw Unreadable(get.Name) : new(items);
    }

    /// <exception cref="MeshException">The name is invalid, or the item is unreadable.</exception>
    public Items Get(GetItem get) => table.Shown(PlaceOf(get.Kind, get.Name, get.Item)) is { } head
        ? new([Read(head) ?? throw UnreadableItem(get.Name)])
        : new([]);

    /// <summary>The concurrent values of a field that lose to the one that is read.</summary>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public Items Get(GetConflicts get) => new([.. table.Replica.Visible(PlaceOf(DocumentKind.Map, get.Name, get.Field))
        .Where(head => head.Causality?.IsDefault != true).Select(Read).OfType<Item>().DistinctBy(item => item.Value).Skip(1)]);

    /// <summary>Writes a default unless the field exists, and replies with the field as <see cref="Items"/>.</summary>
    /// <exception cref="MeshException">It cannot be read or written.</exception>
    public void SetDefault(SetItem set, Action<object> end)
    {
        VersionRequest request = new(names.CollectionKey(set.Name), set.Kind, table.Encryption.HideItem(set.Item)) { IsDefault = true };
        ulong place = EntryHead.PlaceOf(request.Key, request.Kind, request.Item);
        if (table.Shown(place) is { } existing)
            end(new Items([Read(existing) ?? throw Unreadable(set.Name)]));
        else
            Write(
                request, new OpenedEntry(set.Name, set.Item, set.Value),
                refused => end(refused ?? (object)new Items([new(place, set.Item, set.Value)])));
    }

    /// <summary>Writes or removes an item, and replies with <see cref="Changed"/>.</summary>
    /// <remarks>An existing element is added again, so that the addition survives a removal that this peer has not received.</remarks>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Set(SetItem set, Action<object> end)
    {
        VersionRequest request = new(names.CollectionKey(set.Name), set.Kind, table.Encryption.HideItem(set.Item)) { AsOf = set.AsOf };
        ulong place = EntryHead.PlaceOf(request.Key, request.Kind, request.Item);
        IReadOnlyList<EntryHead> visible = table.Replica.Visible(place);
        Changed changed = new(Existed: visible.Count > 0);
        if (set is { Kind: DocumentKind.Set, Value.IsAbsent: false } && WasAddedSince(set.After, visible))
            end(changed);
        else if (!set.Value.IsAbsent)
            Write(request, new OpenedEntry(set.Name, set.Item, set.Value), refused => end(refused ?? (object)changed));
        else if (changed.Existed)
            writers.Removals.Delete(set.Name, request.Key, table.Entries.At(place), with: [], refused => end(refused ?? (object)changed));
        else
            end(changed);
    }

    /// <summary>Writes a version again under the current network key.</summary>
    /// <exception cref="MeshException">It cannot be read or written.</exception>
    public void Rewrite(EntryHead head, Action<object> end, bool dropsUnreadable = false) => Write(
        VersionRequest.ForRewrite(table.Cache.Load(head).Entry.Key, head, dropsUnreadable), table.Open(head) ?? throw Unreadable(head.Name),
        refused => end(refused ?? (object)new Done()));

    /// <summary>Removes every item, and replies with <see cref="Changed"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Clear(Clear clear, Action<object> end)
    {
        DhtKey key = names.CollectionKey(clear.Name);
        EntryHead[] versions = [.. table.Entries.PlacesOf(key.Name, clear.Kind).SelectMany(table.Entries.At)];
        if (versions.Length == 0)
            end(new Changed(Existed: false));
        else
            writers.Removals.Delete(clear.Name, key, versions, with: [], refused => end(refused ?? (object)new Changed(Existed: true)));
    }

    private static MeshException UnreadableItem(string name) => new(
        MeshErrors.NotReadable,
        $"this item of '{name}' was encrypted with a network key that this peer does not have; restart the peer with that key in its key file, "
        + "or overwrite the item");

    private ulong PlaceOf(DocumentKind kind, string name, string item) =>
        EntryHead.PlaceOf(names.CollectionKey(name), kind, table.Encryption.HideItem(item));

    // Identical additions that were queued at the same time share one write.
    private bool WasAddedSince(long write, IReadOnlyList<EntryHead> visible)
    {
        if (visible is not [{ Causality: { Origins: [.., Dot origin], Dot: Dot dot } }])
            return false;
        return dot.Replica == writers.Run.Replica && writers.Origins.IsOwn(origin) && dot.Number > write;
    }

    private Item? Read(EntryHead head) => table.Open(head) is { } opened ? new(head.Place, opened.Item, opened.Value) : null;

    private void Write(VersionRequest request, OpenedEntry item, Action<MeshProtocol.Refused?> then) => writers.Versions.Write(
        item.Label, request,
        stamp =>
        {
            EntryHead head = writers.Entries.Make(item.Label, stamp.Causality, () => DocumentEntry.Create(
                request.Key, table.Encryption.Seal(request.Key, item), mesh.Self, stamp.Time, stamp.Life, kind: request.Kind, item: request.Item,
                past: stamp.Past));
            head.Description = new(item.Label, Number: 0, IsReadable: true);
            return [head];
        },
        then);
}
