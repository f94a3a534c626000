using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>What the application reads, writes and deletes, by names as it knows them.</summary>
/// <param name="mesh">Who writes.</param>
/// <param name="book">The documents.</param>
/// <param name="catalogue">The same, as they are read.</param>
/// <param name="entries">Writes what is ours.</param>
/// <remarks>A call that writes says when it has ended, and what its asker gets.</remarks>
internal sealed class DocumentWrites(MeshContext mesh, DocumentBook book, DocumentCatalogue catalogue, OwnEntries entries)
{
    private readonly IPeerKey? _key = mesh.Ports.Key;

    /// <summary>Writes a document, and ends with <see cref="Found"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Store(Store store, Action<object> end)
    {
        (DhtKey key, string label, DocumentSpace space) = Target(store.Name, store.Options);
        ProvenEntry? held = Held(key);
        RequireVersion(store.Name, held, store.Options.IfVersion);
        if (space == DocumentSpace.Frozen && held is not null)
        {
            if (held.Entry.IsDeleted || !CanonicalJson.AreEqual(ApplicationJson.Write(catalogue.Read(key)!.Value), store.Value))
                throw new MeshException(
                    MeshErrors.Frozen, $"document '{store.Name}' is frozen{(held.Entry.IsDeleted ? " and was deleted" : "")}; choose another name");
            end(new Found(catalogue.Read(key)));
            return;
        }

        // Whoever could read it still can.
        Write(key, label, store.Name, store.Value, space == DocumentSpace.Private ? ReadersAfter(held, store.Name) : null, end);
    }

    /// <summary>Writes a private document anew for other readers, and ends with <see cref="Found"/>.</summary>
    /// <exception cref="MeshException">There is none, or it cannot be written.</exception>
    public void SetReader(SetReader set, Action<object> end)
    {
        DhtKey? key = Find(set.Name, owner: null);
        if (key is null || Held(key) is not { Entry: { IsDeleted: false, IsPrivate: true } } held)
            throw new MeshException(MeshErrors.NotFound, $"there is no private document '{set.Name}' of this peer; others are read by everybody");
        RequireOwner(key, set.Name);
        ImmutableSortedDictionary<PeerIdentity, string> readers = ReadersAfter(held, set.Name);
        Document document = catalogue.Read(key)!;
        if (set.Reader.SameBytes(mesh.Self) || readers.ContainsKey(set.Reader) == set.MayRead)
        {
            end(new Found(document));
            return;
        }

        readers = set.MayRead ? readers.Add(set.Reader, PublicKeyOf(set.Reader)) : readers.Remove(set.Reader);
        Write(key, Parse(document.Name).Label, set.Name, ApplicationJson.Write(document.Value), readers, end);
    }

    /// <summary>Deletes a document, and ends with what there was.</summary>
    /// <exception cref="MeshException">It cannot be deleted.</exception>
    public void Delete(Delete delete, Action<object> end)
    {
        DhtKey? key = Find(delete.Name, delete.Options.Owner, delete.Options.Space);
        if (key is { IsOwned: false } && delete.Options is { Owner: null, Space: null } && IsOwnDeleted(key, delete.Name))
            throw new MeshException(
                MeshErrors.Conflict,
                $"this peer's own document '{delete.Name}' is deleted already; to delete the shared one, which is everybody's, name the space (shared)");
        ProvenEntry? held = key is null ? null : Held(key);
        if (held is null or { Entry.IsDeleted: true })
        {
            RequireVersion(delete.Name, held, delete.Options.IfVersion);
            end(new Found(null));
            return;
        }

        RequireVersion(delete.Name, held, delete.Options.IfVersion);
        RequireOwner(key!, delete.Name);
        Document? before;
        try
        {
            before = catalogue.Read(key!);
        }
        catch (MeshException)
        {
            before = null;      // its owner may delete what it can no longer read
        }

        before ??= new(delete.Name, Newtonsoft.Json.Linq.JValue.CreateNull(), DocumentFacts.SpaceOf(held.Entry), held.Entry.Writer, held.Entry.Time,
            DocumentFacts.VersionOf(held.Entry), book.Network, Verified: false);
        (long time, long life) = entries.Over(book.FindLast(key!)!.Entry);
        ProvenEntry deletion = entries.Make(delete.Name, () => DocumentEntry.Create(
            key!, default, mesh.Self, time, life, past: PastOf(held.Entry)));
        entries.Write(delete.Name, [deletion], refused => end(refused ?? (object)new Found(before)));
    }

    /// <summary>Reads a document.</summary>
    /// <exception cref="MeshException">The name is none, or the document is for others.</exception>
    public Document? Get(Get get) => Find(get.Name, get.Options.Owner, get.Options.Space) is { } key ? catalogue.Read(key) : null;

    /// <summary>The document that a name means: one spelled out, one of the owner's, ours, or a shared one. Null: there is none.</summary>
    /// <exception cref="MeshException">It is no name.</exception>
    public DhtKey? Find(string name, PeerId? owner, DocumentSpace? space = null)
    {
        DhtKey spelled = Parse(name);
        (PeerId? Owner, bool IsFrozen)[] places = spelled.Owner is { } of ? [(of, spelled.IsFrozen)]
            : space == DocumentSpace.Shared ? [(null, false)]
            : owner is { } given ? [(given, false), (given, true)]
            : _key is { Id: var own } && name.Length <= DocumentBook.MaxOwnedLabel ? [(own, false), (own, true), (null, false)]
            : [(null, false)];
        DhtKey[] candidates = [.. places.Select(place => book.KeyOf(spelled.Label, place.Owner, place.IsFrozen))
            .Where(key => space is not { } only || Held(key) is not { } held || DocumentFacts.SpaceOf(held.Entry) == only)];
        return candidates.FirstOrDefault(key => Held(key) is { Entry.IsDeleted: false }) ?? candidates.FirstOrDefault(key => Held(key) is not null);
    }

    /// <summary>Reads a name as the application gives it.</summary>
    /// <exception cref="MeshException">It is none.</exception>
    public DhtKey Parse(string name) =>
        DhtKey.TryName(book.Network, name, out DhtKey? key, out string? error)
            ? key
            : throw new MeshException(MeshErrors.BadKey, error.Replace("key ", "name ", StringComparison.Ordinal));

    private ImmutableSortedDictionary<PeerIdentity, string> Ourselves => _key is null
        ? ImmutableSortedDictionary<PeerIdentity, string>.Empty
        : ImmutableSortedDictionary<PeerIdentity, string>.Empty.Add(_key.Id, _key.PublicKey);

    private string PublicKeyOf(PeerId peer)
    {
        string? key = mesh.PublicKeys.Find(peer)
            ?? book.Store.Entries.Select(held => held.Entry).Where(entry => entry.Writer.SameBytes(peer))
                .Select(entry => entry.Signature?.Key).FirstOrDefault(known => known is not null);
        return key is not null && mesh.Ports.Verifier.TryGetId(key, out PeerId id) && id.SameBytes(peer) ? key : throw new MeshException(
            MeshErrors.NotEncrypted,
            $"peer {peer} has not been seen here with a key of its own, so nothing can be encrypted for it; try again when it is in the network");
    }

    // Who can read what is written over a private document: whoever could read that.
    private ImmutableSortedDictionary<PeerIdentity, string> ReadersAfter(ProvenEntry? held, string name)
    {
        if (held is not { Entry: { IsDeleted: false, IsPrivate: true } entry } || book.Open(entry) is not { } opened)
            return Ourselves;
        return opened.Readers ?? throw new MeshException(
            MeshErrors.Busy, $"document '{name}' is still arriving, and with it who can read it; write it again soon, or delete it first");
    }

    private ProvenEntry? Held(DhtKey key) => book.FindCurrent(key, entries.ClockNow);

    private bool IsOwnDeleted(DhtKey shared, string name) => _key is { Id: var own } && name.Length <= DocumentBook.MaxOwnedLabel
        && ((bool[])[false, true]).Any(isFrozen => Held(book.KeyOf(name, own, isFrozen)) is { Entry.IsDeleted: true })
        && Held(shared) is { Entry.IsDeleted: false };

    // Where a write goes: to this peer's document that is there, unless another space is asked for.
    private (DhtKey Key, string Label, DocumentSpace Space) Target(string name, StoreOptions options)
    {
        DocumentSpace? asked = options.Space;
        DhtKey spelled = Parse(name);
        DhtKey? found = Find(name, owner: null);
        ProvenEntry? held = found is null ? null : Held(found);
        bool isThere = held is { Entry.IsDeleted: false };
        // What somebody means for itself must not become everybody's. Who names the version has read it.
        if (asked is null && isThere && !found!.IsOwned && _key is not null && options.IfVersion != DocumentFacts.VersionOf(held!.Entry))
            throw new MeshException(
                MeshErrors.Conflict,
                $"there is a shared document '{name}', which everybody reads; name the space: shared for that one, or private for one of this peer's own");
        DocumentSpace space = asked ?? (isThere ? DocumentFacts.SpaceOf(held!.Entry)
            : spelled.IsFrozen ? DocumentSpace.Frozen : DocumentSpace.Private);
        if (spelled.Owner is not null)
        {
            RequireOwner(spelled, name);
            if (space == DocumentSpace.Shared || (space == DocumentSpace.Frozen) != spelled.IsFrozen)
                throw new MeshException(
                    MeshErrors.BadKey, $"name '{name}' is not that of a {space.ToString().ToLowerInvariant()} document; write the name without its owner");
            return (book.KeyOf(spelled.Label, spelled.Owner, spelled.IsFrozen), spelled.Label, space);
        }

        if (space == DocumentSpace.Shared)
        {
            if (isThere && found!.IsOwned && Find(name, owner: null, DocumentSpace.Shared) is null)
                throw new MeshException(
                    MeshErrors.Conflict,
                    $"this peer has a document '{name}' of its own, which would hide the shared one; delete it first, or choose another name");
            return (book.KeyOf(name, owner: null, isFrozen: false), name, space);
        }

        if (_key is null)
            throw new MeshException(
                MeshErrors.NotOwner,
                "this peer's id was given to it and is proven by no key, so it can own nothing; leave the id out, or write a shared document");
        DhtKey key = book.KeyOf(name, _key.Id, space == DocumentSpace.Frozen);
        return !isThere || !found!.IsOwned || found.Equals(key) ? (key, name, space) : throw new MeshException(
            MeshErrors.Conflict,
            $"this peer has a {DocumentFacts.SpaceOf(held!.Entry).ToString().ToLowerInvariant()} document '{name}'; delete it first, or choose another name");
    }

    private void RequireOwner(DhtKey key, string name)
    {
        if (key.Owner is { } owner && _key?.Id.SameBytes(owner) != true)
            throw new MeshException(MeshErrors.NotOwner, $"document '{name}' belongs to peer {owner}, which alone may write it");
    }

    private static void RequireVersion(string name, ProvenEntry? held, string? asked)
    {
        string there = held is { Entry.IsDeleted: false } ? DocumentFacts.VersionOf(held.Entry) : "";
        if (asked is not null && asked != there)
            throw new MeshException(
                MeshErrors.Conflict,
                there.Length == 0 ? $"document '{name}' is not there; write it without naming a version"
                : asked.Length == 0 ? $"document '{name}' is there already, as version {there}"
                : $"document '{name}' is version {there} by now, not {asked}; read it and change that");
    }

    private void Write(
        DhtKey key, string label, string name, RawJson value, IReadOnlyDictionary<PeerIdentity, string>? readers, Action<object> end)
    {
        ProvenEntry? held = Held(key);
        // Tabs go on reading what began as theirs.
        if (held is { Entry.IsDeleted: false } && BrowserDocument.TryRead(held.Entry.Value, out BrowserDocument? browsers))
            value = browsers.With(value, entries.Now);
        RawJson whole = book.Secrecy.SealFor(key, value, readers);
        int room = book.Secrecy.Room(mesh.Settings.Documents.ValueBytes);
        (long time, long life) = entries.Anew(book.FindLast(key)?.Entry);
        IReadOnlyList<ProvenEntry> parts = whole.Utf8.Length > room ? MakeParts(key, label, name, whole, time, room) : [];
        ProvenEntry document = entries.Make(name, () => DocumentEntry.Create(
            key, book.Secrecy.Seal(key, new(label, "", parts.Count > 0 ? DocumentParts.Describe(whole) : whole)), mesh.Self, time, life,
            readers is not null, parts: parts.Count, past: PastOf(held?.Entry)));
        // What was written, and not what is there by then.
        Found written = new(DocumentFacts.Of(book.Network, document, new(label, "", value) { Readers = readers?.ToImmutableSortedDictionary() }));
        entries.Write(name, [.. parts, document], refused => end(refused ?? (object)written));
    }

    // Also who deleted it, if it is written anew. The first version stays: it says which deletions are older than the document.
    private static ImmutableArray<PastVersion> PastOf(DocumentEntry? held) => held is null
        ? []
        : [new(held.Writer, held.Time), .. held.Past.Take(DocumentEntry.MaxPast - 2), .. held.Past.Skip(DocumentEntry.MaxPast - 2).TakeLast(1)];

    private IReadOnlyList<ProvenEntry> MakeParts(DhtKey key, string label, string name, RawJson whole, long time, int room)
    {
        long most = mesh.Settings.Documents.DocumentBytes;
        return whole.Utf8.Length > most
            ? throw new MeshException(
                MeshErrors.TooLarge,
                $"document '{name}' of {whole.Utf8.Length} bytes, encrypted if it is private, exceeds the {most} bytes that one may have (storage.document-bytes); split it")
            : [.. DocumentParts.Cut(whole, (room - 64) / 4 * 3).Select((part, number) =>
            {
                string item = DocumentParts.ItemOf(time, mesh.Self, number);
                RawJson content = book.Secrecy.Seal(key, new(label, item, part));
                return entries.Make(name, () => DocumentEntry.Create(key, content, mesh.Self, time, kind: DocumentKind.Part, item: item));
            })];
    }
}
