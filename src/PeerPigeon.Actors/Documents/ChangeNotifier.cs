using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Reports the changes of one bucket to its subscribers.</summary>
internal sealed class ChangeNotifier(StorageContext context, DocumentTable table, DocumentCatalogue catalogue)
{
    /// <summary>Set while entries are loaded, or dropped only from this peer. Neither is a change of a document.</summary>
    public bool IsSuppressed { get; set; } = true;

    private Bucket Bucket => context.Bucket;

    private IEnumerable<IDocumentFeed> Feeds => context.FeedsOf(Bucket.Home).Where(IsForThisBucket);

    /// <inheritdoc cref="DocumentTable.DocumentChanged" />
    public void OnDocumentChanged(EntryHead? before, EntryHead? after)
    {
        EntryHead? named = after?.Description.Label is null ? before : after;
        if (IsSuppressed || named is not { Description.Label: { } label, IsQueued: false })
            return;
        Lazy<DocumentChange> change = new(() => Describe(named.DisplayName!, after));
        foreach (IDocumentFeed feed in Feeds)
            feed.Notify(label, change);
    }

    /// <summary>Reports the change of a place, if it belongs to a map, a set or a counter.</summary>
    public void OnPlaceChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        EntryHead head = after.Count > 0 ? after[0] : before[0];
        DocumentKind kind = head.Kind == DocumentKind.Cleared ? DocumentKind.Counter : head.Kind;
        if (IsSuppressed || kind is not (DocumentKind.Map or DocumentKind.Set or DocumentKind.Counter))
            return;
        bool staysInSet = kind == DocumentKind.Set && VersionRules.Visible(before).Count > 0 && VersionRules.Visible(after).Count > 0;
        if (staysInSet)
            return;
        foreach (IDocumentFeed feed in Feeds)
            feed.Notify(kind, name => table.Encryption.Hide(name) == head.Name, head.Place);
    }

    private DocumentChange Describe(string name, EntryHead? version) =>
        new(name, version is null ? null : catalogue.Find(version), IsDeleted: version is null);

    // A document may arrive before the bucket's name.
    private bool IsForThisBucket(IDocumentFeed feed) => Bucket.Name is { } name
        ? feed.Bucket == name
        : feed.Bucket.IdIn(context.Mesh.Ports.Networks?.Find(Bucket.Home)) == Bucket.Id;
}
