using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The local table of one bucket's documents: gives access by name, reassembles parts and decrypts values.</summary>
internal sealed class DocumentTable
{
    /// <summary>The maximum name length of an owned document, whose key is prefixed with the owner's id.</summary>
    public const int MaxOwnedLabel = DhtKey.MaxNameLength - PeerId.TextLength - 2;

    private readonly ArrivingDocuments _arriving = new();
    private readonly UnwantedParts _unwanted = new();
    private bool _isRestoring;

    public DocumentTable(MeshContext mesh, Bucket bucket, Capacity capacity, EntryCache cache)
    {
        Network = bucket.KeyNetwork;
        Home = bucket.Home;
        Cache = cache;
        Encryption = new(mesh, bucket.Home);
        Replica = new(capacity) { QueueLimit = head => QueueKey.LimitFor(head, mesh) };
        Replica.Changed += OnChanged;
    }

    /// <summary>Raised when the visible version of a document changes, with the old and the new version. Either may be null.</summary>
    public event Action<EntryHead?, EntryHead?>? DocumentChanged;

    /// <inheritdoc cref="Bucket.KeyNetwork" />
    public NetworkName Network { get; }

    /// <summary>The network that the documents belong to.</summary>
    public NetworkName Home { get; }

    public DocumentReplica Replica { get; }

    public EntryTable Entries => Replica.Table;

    public EntryCache Cache { get; }

    /// <summary>The names under which documents are listed.</summary>
    public DocumentIndex Index { get; } = new();

    /// <summary>Encrypts and decrypts the values of entries.</summary>
    public DocumentEncryption Encryption { get; }

    /// <summary>Returns the key under which a name is replicated.</summary>
    /// <exception cref="MeshException">With its owner the name is too long.</exception>
    public DhtKey KeyOf(string label, PeerId? owner, bool isFrozen)
    {
        string hidden = Encryption.Hide(label);
        if (owner is not { } id)
            return DhtKey.Plain(Network, hidden);
        return label.Length <= MaxOwnedLabel
            ? DhtKey.Owned(Network, id, hidden, isFrozen)
            : throw new MeshException(
                MeshErrors.BadKey, $"name of {label.Length} characters exceeds the limit of {MaxOwnedLabel} for an owned document; shorten it");
    }

    /// <summary>Decrypts and reassembles a version; null if none of it is readable here.</summary>
    /// <exception cref="MeshException">It cannot be read from the disk.</exception>
    public OpenedEntry? Open(EntryHead head) => Encryption.Open(Cache.Load(head).Entry, Join);

    /// <summary>Caches the listing metadata of a version. Its parts may still be missing.</summary>
    public void Describe(EntryHead head)
    {
        if (head.HasContent && Cache.Find(head) is { } found)
            head.Description = Encryption.Describe(found.Entry, Join);
    }

    /// <summary>The visible version of a document or item, or else its latest incomplete version, or null.</summary>
    public EntryHead? Shown(ulong place) => ShownOf(Entries.At(place), _arriving.At(place));

    /// <summary>The versions of a document whose parts are still arriving, latest first.</summary>
    public IReadOnlyList<EntryHead> Arriving(ulong place) => _arriving.At(place);

    /// <summary>
    /// The version that a new write must supersede: the latest one, unless its parts have stopped arriving, in which case its writer may have left.
    /// If there is none, a tombstone or null.
    /// </summary>
    public EntryHead? Current(DhtKey key, MonotonicTime now)
    {
        ulong place = EntryHead.PlaceOf(key);
        EntryHead? shown = Shown(place);
        return _arriving.IsProgressing(place, now) && VersionRules.CompareConcurrent(_arriving.At(place)[0], shown) > 0
            ? _arriving.At(place)[0]
            : shown ?? Entries.At(place).FirstOrDefault(head => head.IsDeleted);
    }

    /// <summary>The parts of a version that are here.</summary>
    public IEnumerable<EntryHead> PartsOf(EntryHead document) => document.Parts == 0
        ? []
        : Entries.PlacesOf(document.Name, DocumentKind.Part).SelectMany(Entries.At).Where(part => DocumentParts.Belongs(part, document));

    /// <summary>The incomplete version that a part belongs to, without which no peer accepts the part; null if there is none.</summary>
    public EntryHead? ArrivingWith(EntryHead part) => part.Kind == DocumentKind.Part
        ? _arriving.At(part.DocumentPlaceIn(Network)).FirstOrDefault(document => DocumentParts.Belongs(part, document))
        : null;

    /// <summary>Whether another member's entry may be stored. A part is accepted only while a version of its document refers to it.</summary>
    public bool Wants(EntryHead head)
    {
        if (head.Kind != DocumentKind.Part)
            return !_arriving.At(head.Place).Any(known => known.Id == head.Id);
        ulong place = head.DocumentPlaceIn(Network);
        bool isWanted = Entries.At(place).Concat(_arriving.At(place)).Any(document => DocumentParts.Belongs(head, document));
        if (!isWanted)
            _unwanted.Add(head.Place);
        return isWanted;
    }

    /// <summary>
    /// Loads a version from an earlier run. Parts are kept until <see cref="EndRestore"/>, because another version may refer to them.
    /// </summary>
    /// <returns>Whether it is kept.</returns>
    public bool Restore(EntryHead head)
    {
        _isRestoring = true;
        return Replica.Add(head);
    }

    /// <param name="withParts">The names of the documents that have parts.</param>
    public void EndRestore(IEnumerable<string> withParts)
    {
        _isRestoring = false;
        foreach (string name in withParts)
            DropParts(name);
    }

    /// <summary>Stores another member's version if it is new and there is room. A large document waits for its parts.</summary>
    public RecordVerdict Take(EntryHead head, MonotonicTime now)
    {
        if (Replica.Replaces(head) is not { } replaced)
            return RecordVerdict.Older;
        if (!Replica.HasRoom([head], replaced, _arriving.Bytes))
            return RecordVerdict.Full;
        Describe(head);
        if (PartsOf(head).Count() < head.Parts)
            return Await(head, now) ? RecordVerdict.Accept : RecordVerdict.Older;
        Replica.Add(head);
        if (head.Kind == DocumentKind.Part)
            OnPart(head, now);
        return RecordVerdict.Accept;
    }

    /// <summary>Hides a version whose time to live is over, or shows it again after the clock was set back.</summary>
    public void SetExpired(EntryHead head, bool isExpired)
    {
        EntryHead? before = Shown(head.Place);
        head.IsExpired = isExpired;
        Relist(before, Shown(head.Place));
    }

    /// <summary>Drops the parts that no version refers to.</summary>
    public void DropParts(string name)
    {
        foreach (EntryHead part in Entries.PlacesOf(name, DocumentKind.Part).SelectMany(Entries.At).Where(part => !Wants(part)).ToArray())
            Replica.Drop(part);
    }

    /// <summary>Stops waiting for the parts of some versions, and of those that have been replaced or deleted.</summary>
    public void Abandon(Func<EntryHead, bool> isUnwanted)
    {
        foreach (ulong place in _arriving.Places)
        {
            EntryHead? before = Shown(place);
            string name = _arriving.At(place)[0].Name;
            int count = _arriving.At(place).Count;
            _arriving.Remove(place, head => isUnwanted(head) || Replica.Replaces(head) is null);
            if (_arriving.At(place).Count == count)
                continue;
            Relist(before, Shown(place));
            DropParts(name);
        }
    }

    // A version under a network key that this peer lacks does not hide a concurrent one that it can read.
    private static EntryHead? ShownOf(IReadOnlyList<EntryHead> held, IReadOnlyList<EntryHead> arriving) => VersionRules.Visible(held) switch
    {
        [{ Description.Label: null } winner, _, ..] visible => visible.FirstOrDefault(head => head.Description.Label is not null) ?? winner,
        [var winner, ..] => winner,
        _ => arriving is [var last, ..] ? last : null,
    };

    private bool Await(EntryHead head, MonotonicTime now)
    {
        EntryHead? before = Shown(head.Place);
        if (!_arriving.Add(head, now))
            return false;
        foreach (ulong part in DocumentParts.PlacesOf(head.Entry!.Entry.Key, head.Time, head.Writer, head.Parts))
            _unwanted.Remove(part);
        DropParts(head.Name);
        Index.Replace(before, Shown(head.Place));      // list it, so that users see that it is arriving
        return true;
    }

    private void OnPart(EntryHead part, MonotonicTime now)
    {
        ulong place = part.DocumentPlaceIn(Network);
        _arriving.OnPart(place, now);
        if (ArrivingWith(part) is { } document)
        {
            // Ignore a version whose parts are missing or do not reassemble; the stored version stays.
            if (PartsOf(document).Count() < document.Parts || Open(document) is { IsArriving: true })
                return;
            Describe(document);
            Replica.Add(document);
        }
        else if (Shown(place) is { } held && DocumentParts.Belongs(part, held) && PartsOf(held).Count() == held.Parts)
        {
            DocumentChanged?.Invoke(held, held);      // a part had been lost on the disk
        }
    }

    private void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        EntryHead any = after.Count > 0 ? after[0] : before[0];
        if (any.Kind != DocumentKind.Document)
            return;
        EntryHead? former = ShownOf(before, _arriving.At(any.Place));
        bool wasArriving = former is not null && !before.Contains(former);
        _arriving.Remove(any.Place, head => Replica.Replaces(head) is null);
        if (!_isRestoring)
            DropParts(any.Name);
        Relist(former, Shown(any.Place), wasArriving);
    }

    private void Relist(EntryHead? before, EntryHead? after, bool wasArriving = false)
    {
        if (before == after && !wasArriving)
            return;
        Index.Replace(before, after);
        if (after is null or { IsHeld: true })
            DocumentChanged?.Invoke(before, after);
    }

    private RawJson Join(DocumentEntry entry, RawJson description)
    {
        List<RawJson> parts = [];
        foreach (ulong place in DocumentParts.PlacesOf(entry.Key, entry.Time, entry.Writer, entry.Parts))
        {
            if (Entries.At(place) is not [var part] || Cache.Find(part) is not { } found || Encryption.OpenForMembers(found.Entry) is not { } opened)
                return default;
            parts.Add(opened.Value);
        }

        return DocumentParts.TryJoin(description, parts, out RawJson value) ? value : default;
    }
}
