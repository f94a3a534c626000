using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Reads single documents and pages of the document list for the application.</summary>
internal sealed class DocumentCatalogue(DocumentTable table)
{
    // A page is small, because other calls wait for it, and a slow reader keeps it in memory.
    private const int MaxPageDocuments = 256, MaxPageBytes = 256 * 1024;

    /// <summary>Reads a document; null if it does not exist.</summary>
    /// <exception cref="MeshException">This peer cannot decrypt it, or it is still arriving.</exception>
    public Document? Read(DhtKey key, Action<long>? admit = null) => table.Shown(EntryHead.PlaceOf(key)) is { } head ? Read(head, admit) : null;

    /// <summary>Reads the documents in the first of some places, and stops before one that is gone or unreadable.</summary>
    public List<Document> ReadPage(ReadOnlySpan<ulong> places)
    {
        List<EntryHead> heads = [];
        long bytes = 0;
        foreach (ulong place in places[..Math.Min(places.Length, MaxPageDocuments)])
        {
            if (bytes >= MaxPageBytes || table.Shown(place) is not { Description.IsReadable: true } head)
                break;
            heads.Add(head);
            bytes += head.Description.Number;
        }

        return table.Cache.Scan(heads, () => ReadUntilRefused(heads));
    }

    /// <summary>Returns the document for a visible version; null if this peer cannot read it.</summary>
    public Document? Find(EntryHead head) => VersionOf(head) is { } document ? WithConflicts(document, head) : null;

    /// <summary>Returns the readable documents of all owners that have this label.</summary>
    public IEnumerable<Document> Readable(string label) => table.Index.From(label, after: null).TakeWhile(name => name.Label == label)
        .Select(name => VersionOf(table.Shown(name.Place)!)).OfType<Document>();

    /// <summary>Lists one page of documents without loading their values.</summary>
    public DocumentPage List(DocumentQuery query, DhtKey? after)
    {
        ListedName? previous = after is null ? null : new ListedName(after.Label, after.Name, Place: 0);
        EntryHead[] found = [.. table.Index.From(query.Prefix, previous)
            .Select(name => table.Shown(name.Place)!)
            .Where(head => query.Space is not { } space || DocumentMapper.SpaceOf(head) == space)
            .Where(head => query.Owner is not { } owner || head.Owner?.SameBytes(owner) == true)
            .Take(query.Limit + 1)];
        string? next = found.Length > query.Limit ? found[query.Limit - 1].DisplayName : null;
        return new([.. found.Take(query.Limit).Select(InfoOf)], next)
        {
            Unreadable = table.Index.Unreadable,
            Places = [.. found.Take(query.Limit).Select(head => head.Place)],
        };
    }

    private List<Document> ReadUntilRefused(List<EntryHead> heads)
    {
        List<Document> page = new(heads.Count);
        try
        {
            foreach (EntryHead head in heads)
                page.Add(Read(head, admit: null));
        }
        catch (MeshException)
        {
            // The caller reads that document alone, and gets its error then.
        }

        return page;
    }

    private Document Read(EntryHead head, Action<long>? admit)
    {
        admit?.Invoke(head.Description.Number);
        OpenedEntry? opened = table.Open(head);
        if (opened is not null && LegacyDocument.TryRead(opened.Value, out LegacyDocument? legacy) && legacy.IsEncrypted)
            throw new MeshException(
                MeshErrors.NotReadable, $"document '{opened.Label}' was encrypted by a legacy peer, {head.Writer}, and only that peer can read it");
        if (opened is { IsArriving: true })
            throw new MeshException(
                MeshErrors.Busy,
                $"document '{opened.Label}' is still arriving: {table.PartsOf(head).Count()} of {head.Parts} parts have been received; "
                + "read it again soon");
        if (opened is null)
            throw new MeshException(
                MeshErrors.NotReadable,
                "the document was encrypted with a network key that this peer does not have; restart the peer with the key file that the other "
                + "members use, or rewrite the document if they dropped that key");
        if (opened.Value.IsAbsent)
            throw new MeshException(
                MeshErrors.NotReadable,
                $"document '{DocumentEncryption.DisplayName(table.Cache.Load(head).Entry.Key, opened.Label)}' is private; "
                + $"ask its owner, {head.Writer}, to grant this peer access");
        return WithConflicts(DocumentMapper.Of(table.Home, head, table.Cache.Load(head), opened), head);
    }

    private Document? VersionOf(EntryHead head) => table.Cache.Find(head) is { } entry && table.Open(head) is { Value.IsAbsent: false } opened
        ? DocumentMapper.Of(table.Home, head, entry, opened)
        : null;

    private Document WithConflicts(Document document, EntryHead head)
    {
        Document[] conflicts =
        [
            .. table.Replica.Visible(head.Place).Where(other => other != head && other.Causality?.IsDefault != true && !Repeats(other, head))
                .Select(VersionOf).OfType<Document>(),
        ];
        return conflicts.Length == 0 ? document : document with { Conflicts = [.. conflicts] };
    }

    // Two members that each add 1 write the same value, and still have made two changes.
    private bool Repeats(EntryHead one, EntryHead other) => !(MayBeUpdate(one) && MayBeUpdate(other)) && HaveSameValue(one, other);

    private static bool MayBeUpdate(EntryHead head) =>
        head is { IsOwned: false, Causality: { } causality } && (head.Parent != 0 || causality.IsProvisional);

    private bool HaveSameValue(EntryHead one, EntryHead other)
    {
        if (table.Cache.Find(one) is null || table.Cache.Find(other) is null)
            return false;
        OpenedEntry? left = table.Open(one);
        OpenedEntry? right = table.Open(other);
        return left is { Value.IsAbsent: false } && right is { Value.IsAbsent: false } && CanonicalJson.AreEqual(left.Value, right.Value);
    }

    private DocumentInfo InfoOf(EntryHead head)
    {
        long bytes = head.Description.Number;
        int parts = table.PartsOf(head).Count();
        bool isReadable = head.Description.IsReadable && parts == head.Parts;
        return new(head.DisplayName!, DocumentMapper.SpaceOf(head), head.Writer, head.Time, head.Version, bytes, isReadable)
        {
            // All parts except the last have the same length.
            Arrived = parts < head.Parts ? bytes * parts / head.Parts : bytes,
        };
    }
}
