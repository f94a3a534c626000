using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Executes the application's writes and deletions of documents.</summary>
/// <remarks>Each write method passes its reply to a callback when it completes.</remarks>
/// <param name="expiryClock">The time from which a time to live counts.</param>
/// <param name="catchUp">Knows whether this peer has compared.</param>
internal sealed class DocumentWrites(
    MeshContext mesh, DocumentTable table, DocumentNames names, DocumentCatalogue catalogue, Writers writers, ExpiryClock expiryClock,
    CatchUp catchUp)
{
    // Names of own documents that this run has deleted, so that a repeated call does not delete the shared one of that name.
    private const int MaxDeletedNames = 4096;

    private readonly HashSet<string> _deleted = new(StringComparer.Ordinal);

    /// <summary>Writes a document, and replies with <see cref="Found"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Store(Store store, Action<object> end)
    {
        if (store.IsDefault && names.Find(store.Name, owner: null, store.Options.Space) is { } existing)
        {
            end(new Found(catalogue.Read(existing)));
            return;
        }

        // A private default would hide the shared document that it is the default for.
        StoreOptions options = store is { IsDefault: true, Options.Space: null } && !names.Parse(store.Name).IsOwned
            ? store.Options with { Space = DocumentSpace.Shared }
            : store.Options;
        (DhtKey key, string label, DocumentSpace space) = names.Target(store.Name, options);
        EntryHead? held = names.Held(key);
        RequireVersion(store.Name, held, store.IsDefault ? "" : store.Options.IfVersion);
        RequireSeenConflicts(store.Name, key, store.Options.SeenConflicts);
        if (store.Omitted is { } omitted && held is { IsDeleted: false })
            store = store with { Value = KeepStored(omitted, key) ?? store.Value };
        long expires = ExpiryOf(store.Options, held);
        if (key.IsOwned && expires == 0 && !mesh.HasState)
            throw new MeshException(
                MeshErrors.NoState,
                $"document '{store.Name}' would belong to an id that is lost when this peer stops, because it has no state directory; "
                + "set StatePath or --state, use the shared space, or set a time to live");
        if (space == DocumentSpace.Frozen)
        {
            StoreFrozen(store, key, label, held, end);
            return;
        }

        VersionRequest request = new(key)
        {
            IsProvisional = store.Options.IfVersion == "",
            IsDefault = store.IsDefault,
            EndsOrigins = space == DocumentSpace.Private
                && table.Entries.At(EntryHead.PlaceOf(key)).Any(head => head is { IsPrivate: false, IsDeleted: false }),
            Expires = expires,
            AsOf = store.Options.AsOf,
        };
        // Keep the legacy format, so that legacy peers can still read a document that one of them created.
        RawJson value = LegacyDocument.TryRead(LegacyDocumentRequests.FindStored(table, held), out LegacyDocument? legacy)
            ? legacy.With(store.Value, writers.Run.Now)
            : store.Value;
        Write(request, label, store.Name, value, space == DocumentSpace.Private ? GrantsOf(key, store.Name) : null, end);
    }

    /// <summary>Rewrites a private document with a changed reader list, and replies with <see cref="Found"/>.</summary>
    /// <exception cref="MeshException">There is none, or it cannot be written.</exception>
    public void SetReader(SetReader set, Action<object> end)
    {
        if (names.Find(set.Name, owner: null) is not { } key || names.Held(key) is not { IsPrivate: true } held)
            throw new MeshException(
                MeshErrors.NotFound, $"this peer has no private document '{set.Name}'; only private documents have a list of readers");
        names.RequireOwner(key, set.Name);
        Grants grants = GrantsOf(key, set.Name);
        Document document = catalogue.Read(key)!;
        bool isAsRequested = grants.Keys.ContainsKey(set.Reader) == set.MayRead && document.Readers.Any(set.Reader.SameBytes) == set.MayRead;

        // A restored state directory may lack the grant that is being revoked.
        bool isUnchanged = isAsRequested && (set.MayRead || catchUp.HasCompared);
        if (isUnchanged || set.Reader.SameBytes(mesh.Self))
        {
            end(new Found(document));
            return;
        }

        grants = set.MayRead ? grants.Grant(set.Reader, PublicKeyOf(set.Reader)) : grants.Revoke(set.Reader, writers.Run.Now);
        // Written as a rewrite: the value is unchanged and must not win over a later one that this peer has not received.
        Write(VersionRequest.ForRewrite(key, held), held.Description.Label!, set.Name, ApplicationJson.Write(document.Json.Raw), grants, end);
    }

    /// <summary>Writes a version again with the same value: under the current network key, and for those who may read the document now.</summary>
    /// <exception cref="MeshException">It cannot be read or written.</exception>
    public void Rewrite(EntryHead head, Action<object> end, bool dropsUnreadable = false, long? expires = null)
    {
        DhtKey key = table.Cache.Load(head).Entry.Key;
        if (table.Open(head) is not { Value.IsAbsent: false } opened)
            throw new MeshException(MeshErrors.NotReadable, $"document '{head.DisplayName}' is incomplete, or this peer cannot decrypt it");
        Grants? grants = head.IsPrivate ? GrantsOf(key, head.DisplayName!) : null;
        var request = VersionRequest.ForRewrite(key, head, dropsUnreadable);
        Write(request with { Expires = expires ?? request.Expires }, opened.Label, head.DisplayName!, opened.Value, grants, end);
    }

    /// <summary>A version of an own private document that is encrypted for a revoked reader, or a winner that lacks a granted one.</summary>
    /// <exception cref="MeshException">The versions cannot be read.</exception>
    public EntryHead? FindWrongReaders(ulong place)
    {
        if (table.Replica.Visible(place) is not [var winner, _, ..] visible)
            return null;
        ICollection<PeerIdentity> readers = [.. GrantsOf(table.Cache.Load(winner).Entry.Key, winner.Name).Keys.Keys];
        return visible.FirstOrDefault(head => head.IsPrivate && table.Open(head)?.Grants is { } grants
            && (head == winner ? !grants.Keys.Keys.SequenceEqual(readers) : grants.Keys.Keys.Except(readers).Any()));
    }

    /// <summary>Deletes a document, and replies with whether it existed.</summary>
    /// <exception cref="MeshException">It cannot be deleted.</exception>
    public void Delete(Delete delete, Action<object> end)
    {
        DhtKey? key = names.Find(delete.Name, delete.Options.Owner, delete.Options.Space);
        if (key is { IsOwned: false } && delete.Options is { Owner: null, Space: null } && IsOwnDeleted(delete.Name))
            throw new MeshException(
                MeshErrors.Conflict,
                $"this peer's own document '{delete.Name}' is already deleted; to delete the shared one for all members, specify the space (shared)");
        EntryHead? held = key is null ? null : names.Held(key);
        RequireVersion(delete.Name, held, delete.Options.IfVersion);
        if (key is null || held is null)
        {
            end(new Changed(Existed: false));
            return;
        }

        names.RequireOwner(key, delete.Name);
        RequireSeenConflicts(delete.Name, key, delete.Options.SeenConflicts);
        if (_deleted.Count == MaxDeletedNames)
            _deleted.Clear();
        if (key.IsOwned)
            _deleted.Add(names.Parse(delete.Name).Label);
        writers.Removals.Delete(
            delete.Name, key, [.. table.Entries.At(held.Place), .. table.Arriving(held.Place)], with: [],
            refused => end(refused ?? (object)new Changed(Existed: true)));
    }

    private static void RequireVersion(string name, EntryHead? held, string? asked)
    {
        string current = held is { IsDeleted: false } ? held.Version : "";
        if (asked is not null && asked != current)
            throw new MeshException(
                MeshErrors.Conflict,
                current.Length == 0 ? $"document '{name}' does not exist, or was deleted; to create it, omit the version"
                : asked.Length == 0 ? $"document '{name}' already exists, at version {current}"
                : $"document '{name}' is now at version {current}, not {asked}; read it again and retry");
    }

    private long ExpiryOf(StoreOptions options, EntryHead? held)
    {
        if (options.TimeToLive is { } ttl)
            return Math.Max(1, expiryClock.Now + (long)Math.Ceiling(ttl.TotalMilliseconds));
        return options.KeepsExpiry ? held?.Causality?.Expires ?? 0 : 0;
    }

    // A concurrent version that loses leaves the document's version unchanged.
    private void RequireSeenConflicts(string name, DhtKey key, IReadOnlyList<string>? seen)
    {
        if (seen is null || table.Replica.Visible(EntryHead.PlaceOf(key)).Count <= 1)
            return;
        if (catalogue.Read(key) is { } document && !document.Conflicts.All(conflict => seen.Contains(conflict.Version)))
            throw new MeshException(MeshErrors.Conflict, $"document '{name}' has received a concurrent version; read it again");
    }

    private RawJson? KeepStored(OmittedMembers omitted, DhtKey key)
    {
        try
        {
            return catalogue.Read(key) is { } stored
                ? omitted.KeepStored(stored.Conflicts.Add(stored).Select(version => ApplicationJson.Write(version.Json.Raw)))
                : null;
        }
        catch (MeshException error) when (error.Code == MeshErrors.NotReadable)
        {
            return null;      // overwriting is the remedy for an unreadable document
        }
    }

    private void StoreFrozen(Store store, DhtKey key, string label, EntryHead? held, Action<object> end)
    {
        if (store.Options.TimeToLive is not null)
            throw new MeshException(MeshErrors.BadContent, $"document '{store.Name}' is frozen, so it cannot expire; omit the time to live");
        if (held is null)
            Write(new VersionRequest(key), label, store.Name, store.Value, grants: null, end);
        else if (held.IsDeleted || !CanonicalJson.AreEqual(ApplicationJson.Write(catalogue.Read(key)!.Json.Raw), store.Value))
            throw new MeshException(
                MeshErrors.Frozen, $"document '{store.Name}' is frozen{(held.IsDeleted ? " and was deleted" : "")}; choose another name");
        else if (table.Encryption.UsesOldKey(table.Cache.Load(held).Entry))
            Rewrite(held, end);
        else
            end(new Found(catalogue.Read(key)));
    }

    private bool IsOwnDeleted(string name)
    {
        if (_deleted.Contains(name))
            return true;
        if (mesh.Ports.Key is not { } own || name.Length > DocumentTable.MaxOwnedLabel)
            return false;
        return HasTombstone(isFrozen: false) || HasTombstone(isFrozen: true);

        bool HasTombstone(bool isFrozen) => names.Held(table.KeyOf(name, own.Id, isFrozen)) is { IsDeleted: true };
    }

    /// <summary>The key from which a peer's id is derived, if it was announced or has signed an entry.</summary>
    public string? FindPublicKey(PeerId peer)
    {
        string? key = mesh.Ports.PeerKeys.Identity.Find(peer)
            ?? table.Entries.All.Where(head => head.Writer.SameBytes(peer)).Select(table.Cache.Find)
                .FirstOrDefault(found => found?.Proof.Level == ProofLevel.Verified)?.Entry.Signature?.Key;
        return key is not null && mesh.Ports.Verifier.TryGetId(key, out PeerId id) && id.SameBytes(peer) ? key : null;
    }

    private string PublicKeyOf(PeerId peer) => FindPublicKey(peer) ?? throw new MeshException(
        MeshErrors.NotEncrypted,
        $"the public key of peer {peer} is unknown, so nothing can be encrypted for it; try again when that peer is online");

    // The readers for a new version of a private document: the merged grants of all its concurrent versions.
    private Grants GrantsOf(DhtKey key, string name)
    {
        Grants grants = mesh.Ports.Key is { } own ? Grants.None.Grant(own.Id, own.PublicKey) : Grants.None;
        foreach (EntryHead head in table.Replica.Visible(EntryHead.PlaceOf(key)).Append(names.Held(key)).Distinct().OfType<EntryHead>())
        {
            if (head is { IsPrivate: true, IsDeleted: false } && table.Open(head) is { } opened)
                grants = grants.Merge(opened.Grants ?? throw new MeshException(
                    MeshErrors.Busy, $"document '{name}' is still arriving, including its list of readers; write it again soon, or delete it first"));
        }

        return grants;
    }

    /// <summary>Writes a version under a resolved key, in parts if necessary, and replies with <see cref="Found"/>.</summary>
    public void Write(VersionRequest request, string label, string name, RawJson value, Grants? grants, Action<object> end)
    {
        DhtKey key = request.Key;
        RawJson whole = table.Encryption.SealFor(key, value, grants);
        int room = table.Encryption.MaxValueBytes(mesh.Settings.Documents.ValueBytes);
        request = request with { HasParts = whole.Utf8.Length > room };
        Found? written = null;
        writers.Versions.Write(name, request, Make, refused => end(refused ?? (object)written!));

        IReadOnlyList<EntryHead> Make(VersionStamp stamp)
        {
            IReadOnlyList<EntryHead> parts = request.HasParts ? MakeParts(key, label, name, whole, stamp.Time, room) : [];
            OpenedEntry content = new(label, "", request.HasParts ? DocumentParts.Describe(whole) : whole);
            EntryHead document = writers.Entries.Make(name, stamp.Causality, () => DocumentEntry.Create(
                key, table.Encryption.Seal(key, content), mesh.Self, stamp.Time, stamp.Life, isPrivate: grants is not null, parts: parts.Count,
                past: stamp.Past));
            string sharedLabel = label == document.Name ? document.Name : label;      // so that both share one string
            int length = request.HasParts ? whole.Utf8.Length : document.Entry!.Entry.Value.Utf8.Length;
            document.Description = new(sharedLabel, length, IsReadable: true, grants?.Keys.Count > 1) { Audience = grants?.Audience };

            // Reply with the version that was written, even if another one has replaced it by then.
            written = new(DocumentMapper.Of(table.Home, document, document.Entry!, new OpenedEntry(label, "", value) { Grants = grants }));
            return [.. parts, document];
        }
    }

    private IReadOnlyList<EntryHead> MakeParts(DhtKey key, string label, string name, RawJson whole, long time, int room)
    {
        long maxBytes = mesh.Settings.Documents.DocumentBytes;
        if (whole.Utf8.Length > maxBytes)
            throw new MeshException(
                MeshErrors.TooLarge,
                $"document '{name}' of {whole.Utf8.Length} bytes (after encryption, if private) exceeds the limit of {maxBytes} bytes "
                + "(storage.document-bytes); split it");
        return [.. DocumentParts.Split(whole, room).Select(MakePart)];

        EntryHead MakePart(RawJson part, int number)
        {
            string item = DocumentParts.ItemOf(time, mesh.Self, number);
            RawJson content = table.Encryption.Seal(key, new OpenedEntry(label, item, part));
            return writers.Entries.Make(
                name, causality: null, () => DocumentEntry.Create(key, content, mesh.Self, time, kind: DocumentKind.Part, item: item));
        }
    }
}

/// <summary>Groups the components that write this peer's entries.</summary>
internal sealed record Writers(RunClock Run, OwnEntries Entries, OwnRemovals Removals, OwnVersions Versions)
{
    public OwnOrigins Origins => Removals.Origins;

    /// <summary>Creates a note: an entry that the store keeps for itself. Of two notes with the same key and item, the later time wins.</summary>
    /// <exception cref="MeshException">Its value cannot be written.</exception>
    public EntryHead MakeNote(DhtKey key, RawJson value, long time, string item = "") => Entries.MakeNote(Run.NextWrite(), key, value, time, item);
}
